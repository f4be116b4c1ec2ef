#include "runtime/coordinator/consumer/topic_regex.hpp"

#include <re2/re2.h>

namespace troupe::coordinator {

result<void> check_topic_regex(const std::string& regex) {
  if (const RE2 compiled{regex, RE2::Quiet}; !compiled.ok())
    return fail(errc::invalid_regular_expression, compiled.error().substr(0, 200));
  return {};
}

std::vector<std::string> matching_topics(const std::string& regex, const cluster_catalog& cluster) {
  const RE2 compiled{regex, RE2::Quiet};
  std::vector<std::string> matches;
  for (auto topic : cluster.topic_names())
    if (RE2::FullMatch({topic.data(), topic.size()}, compiled))
      matches.emplace_back(topic);
  return matches;
}

} // namespace troupe::coordinator
