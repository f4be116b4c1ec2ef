// Tells an actor's changelog or repartition topic from a user's topic of the same name, by the first records of its
// partitions or by its configs. That also works after the actor's commits have expired.
#pragma once

#include <troupe/admin.hpp>

namespace troupe::application_support {

enum class topic_content : std::uint8_t {
  empty,
  of_actor, ///< at least one of the records has the form that an actor writes
  of_user,
};

/// An actor's keys start with the name of a store. No instance can restore any other record.
result<topic_content> changelog_content(admin_client& admin, const std::string& topic);
/// An actor's records have a header with their origin, or with their input if they are replayed dead letters.
result<topic_content> repartition_content(admin_client& admin, const std::string& topic);
/// Whether the topic has the configs with which every release creates a repartition topic.
result<bool> has_repartition_configs(admin_client& admin, const std::string& topic);

} // namespace troupe::application_support
