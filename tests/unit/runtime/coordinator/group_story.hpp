// A shard and its log, for stories: commands in words, time that is told, and a failover at any moment.
#pragma once

#include "runtime/coordinator/group_shard.hpp"
#include "tests/unit/runtime/coordinator/test_catalog.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::coordinator {

class group_story {
public:
  explicit group_story(group_settings settings = {}, std::uint64_t seed = 1);

  /// Everything that is asked has a number; its answer may come later.
  ticket ask(group_command what, const std::string& group = "g");
  /// Nothing: it waits.
  const given_answer* answer(ticket to) const;
  /// "none", "unknown_member" or "waits".
  std::string code(ticket to) const;
  template <class Reply>
  const Reply& reply(ticket to) const {
    return std::get<Reply>(answers_.at(to).what);
  }

  /// The same, for what is answered at once.
  std::string ask_code(group_command what, const std::string& group = "g") { return code(ask(std::move(what), group)); }

  // --- commands in short ---
  struct joiner {
    std::string id = {};
    std::optional<std::string> instance = {};
    std::vector<std::string> protocols = {"range"};
    std::vector<std::string> topics = {"t"};
    bool knows_ids = false; ///< JoinGroup 4 and later
    bool can_skip = false;
    std::int32_t session_ms = 10'000;
    std::int32_t rebalance_ms = 60'000;
    std::string type = "consumer";
  };
  static join_group to_join(const joiner& who);
  /// The first heartbeat of a member that subscribes to "t".
  static consumer_heartbeat first_heartbeat(member_name who);
  ticket join(const joiner& who) { return ask(to_join(who)); }
  /// Joins alone or beside others that wait already, and lets the first wait of a group pass.
  std::string join_and_wait(const joiner& who);
  ticket sync(const std::string& id, std::int32_t generation,
              const std::vector<std::pair<std::string, std::string>>& assigned = {},
              std::optional<std::string> instance = {});
  std::string beat(const std::string& id, std::int32_t generation, std::optional<std::string> instance = {});
  std::string leave(const std::string& id);
  ticket commit(const std::string& id, std::int32_t generation, std::int64_t at, const std::string& topic = "t");
  std::int64_t committed(const std::string& topic = "t");
  std::string state();
  /// A group of members with these assignments, stable; their ids, the leader's first.
  std::vector<std::string> stable(std::size_t members);

  // --- time and the log ---
  void pass(std::int64_t ms);
  /// Records wait for commit() from now on, or are committed at once again.
  void hold(bool holds);
  /// The fate of the oldest write that waits.
  void settle(errc code = errc::none);
  /// Another node takes over, with what is committed and the oldest `kept` of the writes that wait.
  void fail_over(std::size_t kept = 0);
  /// Drops the records that a later one with the same key replaces.
  void compact();
  test_catalog& cluster() { return *cluster_; }
  void forget(const std::function<bool(const std::string&, const topic_id&)>& is_gone) {
    take(shard_->forget(is_gone));
  }
  std::size_t waiting_writes() const { return held_.size(); }
  const std::vector<group_record>& log() const { return log_; }
  /// A line for each deletion of offsets that the shard has announced.
  const std::string& deletions() const { return deletions_; }
  group_shard& shard() { return *shard_; }
  moment now() const { return now_; }

private:
  void take(shard_output out);
  void settle(write_id write, errc code);

  group_settings settings_;
  std::uint64_t seed_;
  std::shared_ptr<test_catalog> cluster_ = std::make_shared<test_catalog>();
  std::unique_ptr<group_shard> shard_;
  std::vector<group_record> log_;
  std::vector<write_id> held_;
  std::string deletions_;
  bool holds_ = false;
  ticket next_ = 1;
  std::map<ticket, given_answer> answers_;
  moment now_{1'000'000, timestamp_ms{1'700'000'000'000}};
};

} // namespace troupe::coordinator
