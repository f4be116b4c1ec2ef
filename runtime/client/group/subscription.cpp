#include "runtime/client/group/subscription.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/option_check.hpp"
#include "runtime/metadata/topic_name.hpp"

#include <re2/re2.h>

namespace troupe::client {

bool matches_pattern(const std::string& topic, const std::string& pattern) {
  return RE2::FullMatch(topic, RE2{pattern, RE2::Quiet});
}

std::set<std::string> subscribed_topics(const group_options& options, const metadata::metadata_image& image) {
  std::set<std::string> topics{options.topics.begin(), options.topics.end()};
  if (options.topic_pattern.empty())
    return topics;
  const RE2 pattern{options.topic_pattern, RE2::Quiet};
  image.for_each_topic([&](const metadata::topic& topic) {
    if (!metadata::is_internal_topic(topic.name) && RE2::FullMatch(topic.name, pattern))
      topics.insert(topic.name);
  });
  return topics;
}

result<void> check(const group_options& o) {
  option_check all;
  auto require = [&](bool condition, const std::string& message) {
    if (!condition)
      all.add(fail(errc::invalid_argument, message));
  };
  require(!o.group_id.empty(), "group_id: must not be empty");
  all.add(in_range("length of group_id", o.group_id.size(), 1, INT16_MAX));
  require(!o.topics.empty() || !o.topic_pattern.empty(), "topics: name at least one, or set topic_pattern");
  for (auto& topic : o.topics) {
    auto wrong = metadata::check_topic_name(topic);
    require(wrong.code == errc::none, "topics: " + wrong.detail);
  }
  const RE2 pattern{o.topic_pattern, RE2::Quiet};
  require(pattern.ok(), "topic_pattern: " + pattern.error());
  all.add(in_range("length of group_instance_id", o.group_instance_id.size(), 0, limits::topic_name_max_bytes));
  require(o.protocol <= group_protocol::consumer, "protocol: must be automatic, classic or consumer");
  require(o.protocol != group_protocol::consumer || o.assignors.empty(),
          "assignors: the consumer protocol assigns on the broker; use the classic protocol");
  for (auto& one : o.assignors)
    require(!one.name.empty() && one.assign, "assignors: each needs a name and a function");
  all.add(in_range("session_timeout_ms", o.session_timeout_ms, 2, day_ms));
  all.add(in_range("heartbeat_interval_ms", o.heartbeat_interval_ms, 1, o.session_timeout_ms - 1));
  all.add(in_range("rebalance_timeout_ms", o.rebalance_timeout_ms, 1, 7 * day_ms));
  all.add(in_range("request_timeout_ms", o.request_timeout_ms, 1, day_ms));
  all.add(in_range("commit_timeout_ms", o.commit_timeout_ms, 1, day_ms));
  all.add(in_range("retry_backoff_ms", o.retry_backoff_ms, 1, hour_ms));
  return all.outcome();
}

} // namespace troupe::client
