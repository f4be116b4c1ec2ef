// The commands that concern topics. The checks and their order are Kafka's; what is wrong with one topic does
// not touch the others of its request.
#pragma once

#include "runtime/metadata/controller/draft.hpp"

namespace troupe::metadata {

class topic_control : public subject_control {
public:
  using subject_control::subject_control;

  create_topics_reply decide(const create_topics& what);
  delete_topics_reply decide(const delete_topics& what);
  create_partitions_reply decide(const create_partitions& what);

  created_topic create_one(const new_topic& wanted, bool repeated = false);
  /// The only way in which a topic is deleted. `cause` completes "deleted topic T ...".
  error delete_one(const topic& t, const std::string& cause);
  error extend_one(const more_partitions& wanted);
};

} // namespace troupe::metadata
