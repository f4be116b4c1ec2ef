#include "tests/unit/runtime/coordinator/group_story.hpp"

#include "runtime/base/cursor.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::coordinator {

namespace {

bytes subscription_to(const std::vector<std::string>& topics) {
  std::vector<char> out;
  write_cursor to{out};
  to.number(std::int16_t{0});
  to.number(static_cast<std::int32_t>(topics.size()));
  for (auto& topic : topics) {
    to.number(static_cast<std::int16_t>(topic.size()));
    to.put(topic);
  }
  to.number(std::int32_t{-1});
  return bytes::copy_of({out.data(), out.size()});
}

/// Through the bytes that are stored.
group_record stored_and_read(const group_record& what) {
  auto [key, value] = encode(what);
  auto read = decode({key.data(), key.size()},
                     value ? std::optional{std::string_view{value->data(), value->size()}} : std::nullopt);
  CHECK(read.has_value() && read->has_value(), "what is written can be read");
  CHECK(**read == what, "and it is the same");
  return **read;
}

} // namespace

group_story::group_story(group_settings settings, std::uint64_t seed)
    : settings_(settings), seed_(seed), shard_(std::make_unique<group_shard>(settings_, seed_)) {
  shard_->set_catalog(cluster_);
  shard_->loaded(now_);
}

ticket group_story::ask(group_command what, const std::string& group) {
  auto mine = next_++;
  take(shard_->ask(mine, group, what, now_));
  return mine;
}

const given_answer* group_story::answer(ticket to) const {
  auto found = answers_.find(to);
  return found == answers_.end() ? nullptr : &found->second;
}

std::string group_story::code(ticket to) const {
  auto* found = answer(to);
  return found ? std::string{name(found->code)} : "waits";
}

void group_story::take(shard_output out) {
  for (const auto& one : out.deletions)
    deletions_ += one.group + ", " + std::to_string(one.partitions) + ": " + std::string{one.cause} + "\n";
  for (auto write : out.writes)
    if (holds_)
      held_.push_back(write);
    else
      settle(write, errc::none);
  for (auto& answer : out.answers) {
    auto is_first = answers_.try_emplace(answer.to, answer).second;
    CHECK(is_first, "a request is answered once");
  }
}

void group_story::settle(write_id write, errc code) {
  if (code == errc::none)
    for (auto& record : shard_->records_of(write))
      log_.push_back(stored_and_read(record));
  take(shard_->written(write, code, now_));
}

void group_story::settle(errc code) {
  CHECK(!held_.empty(), "a write waits");
  auto write = held_.front();
  held_.erase(held_.begin());
  settle(write, code);
}

void group_story::hold(bool holds) {
  holds_ = holds;
  while (!holds_ && !held_.empty())
    settle();
}

void group_story::fail_over(std::size_t kept) {
  for (std::size_t i = 0; i < std::min(kept, held_.size()); ++i)
    for (auto& record : shard_->records_of(held_[i]))
      log_.push_back(stored_and_read(record));
  held_.clear();
  shard_ = std::make_unique<group_shard>(settings_, ++seed_);
  shard_->set_catalog(cluster_);
  for (auto& record : log_)
    shard_->replay(record);
  shard_->loaded(now_);
}

void group_story::compact() {
  std::set<std::vector<char>> keys;
  std::vector<group_record> kept;
  for (auto record = log_.rbegin(); record != log_.rend(); ++record)
    if (keys.insert(encode(*record).key).second)
      kept.push_back(*record);
  log_.assign(kept.rbegin(), kept.rend());
}

consumer_heartbeat group_story::first_heartbeat(member_name who) {
  consumer_heartbeat what;
  what.who = std::move(who);
  what.rebalance_timeout_ms = 60'000;
  what.topics = std::vector<std::string>{"t"};
  what.owned.emplace();
  return what;
}

void group_story::pass(std::int64_t ms) {
  for (auto end_ms = now_.ms + ms; now_.ms < end_ms;) {
    auto step_ms = std::clamp<std::int64_t>(shard_->due_ms() - now_.ms, 1, end_ms - now_.ms);
    now_ = {now_.ms + step_ms, now_.wall + step_ms};
    take(shard_->tick(now_));
  }
}

join_group group_story::to_join(const joiner& who) {
  join_group what;
  what.who = {who.id, who.instance};
  what.client_id = "client";
  what.client_host = "/127.0.0.1";
  what.protocol_type = who.type;
  for (auto& protocol : who.protocols)
    what.protocols.push_back({protocol, subscription_to(who.topics)});
  what.session_timeout_ms = who.session_ms;
  what.rebalance_timeout_ms = who.rebalance_ms;
  what.can_rejoin_with_id = who.knows_ids;
  what.can_skip_assignment = who.can_skip;
  return what;
}

std::string group_story::join_and_wait(const joiner& who) {
  auto mine = join(who);
  pass(settings_.initial_rebalance_delay_ms);
  return code(mine) == "none" ? reply<join_group_reply>(mine).member : code(mine);
}

ticket group_story::sync(const std::string& id, std::int32_t generation,
                         const std::vector<std::pair<std::string, std::string>>& assigned,
                         std::optional<std::string> instance) {
  sync_group what;
  what.who = {id, std::move(instance)};
  what.generation = generation;
  for (auto& [member, partitions] : assigned)
    what.assignments.push_back({member, bytes::copy_of(partitions)});
  return ask(std::move(what));
}

std::string group_story::beat(const std::string& id, std::int32_t generation, std::optional<std::string> instance) {
  return ask_code(heartbeat{{id, std::move(instance)}, generation});
}

std::string group_story::leave(const std::string& id) {
  auto mine = ask(leave_group{{{id, {}}}});
  return std::string{name(reply<leave_group_reply>(mine).members.at(0))};
}

ticket group_story::commit(const std::string& id, std::int32_t generation, std::int64_t at, const std::string& topic) {
  commit_offsets what;
  what.who.member = id;
  what.generation = generation;
  what.offsets.push_back({{topic, 0}, offset{at}, leader_epoch{1}, "m", {}});
  return ask(std::move(what));
}

std::int64_t group_story::committed(const std::string& topic) {
  auto mine = ask(fetch_offsets{std::vector<partition_name>{{topic, 0}}});
  return reply<fetch_offsets_reply>(mine).offsets.at(0).at.value();
}

std::string group_story::state() {
  auto mine = ask(describe_group{});
  return code(mine) == "none" ? std::string{name(reply<describe_group_reply>(mine).state)} : code(mine);
}

std::vector<std::string> group_story::stable(std::size_t members) {
  std::vector<ticket> asked;
  for (std::size_t i = 0; i < members; ++i)
    asked.push_back(join({}));
  pass(settings_.initial_rebalance_delay_ms * 2);
  std::vector<std::string> ids;
  std::vector<std::pair<std::string, std::string>> assigned;
  std::int32_t generation = 0;
  for (auto one : asked) {
    auto& joined = reply<join_group_reply>(one);
    generation = joined.generation;
    assigned.emplace_back(joined.member, "p" + std::to_string(assigned.size()));
    ids.insert(joined.member == joined.leader ? ids.begin() : ids.end(), joined.member);
  }
  for (auto& id : ids)
    sync(id, generation, id == ids.front() ? assigned : decltype(assigned){});
  return ids;
}

} // namespace troupe::coordinator
