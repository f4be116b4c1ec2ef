// What producers still send to the leader of before: it passes their batches on to the one of now. A change of leaders
// costs them one retry then, and not the time until they have found out who leads: librdkafka asks only 250 ms after it
// was refused, and each further refusal doubles that.
#pragma once

#include "actors/partition/partition_context.hpp"

#include <map>
#include <optional>

namespace troupe {

class append_forwarder {
public:
  explicit append_forwarder(const partition_context& context) : context_(context) {}

  void leadership_ended() { led_until_ms_ = context_.now_ms(); }
  /// Only while this replica follows a leader.
  bool may_pass_on(const append_request& request) const;
  void pass_on(append_request& request);
  void on_response(const replication::late_appended& answer);
  void on_timeout(late_append_overdue message);
  /// Answers every append in flight with errc::timed_out.
  void give_up();

private:
  /// A batch that the leader of now has been asked to append.
  struct passed_append {
    partition_client reply_to;
    request_tag tag;
  };

  void answer_late(std::uint64_t round, append_reply reply);

  const partition_context& context_;
  std::optional<std::int64_t> led_until_ms_; ///< of the latest leadership of this life that has ended
  std::map<std::uint64_t, passed_append> passed_;
  std::uint64_t last_passed_ = 0;
};

} // namespace troupe
