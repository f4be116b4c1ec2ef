#include "runtime/metadata/controller/cluster_control.hpp"
#include "runtime/base/cluster_lineage.hpp"

namespace troupe::metadata {

form_cluster_reply cluster_control::decide(const form_cluster& what) {
  if (image().cluster_id().empty()) {
    add({cluster_record{what.cluster_id.empty() ? new_cluster_id(config().cluster_id_prefix, random_topic_id())
                                                : what.cluster_id}});
    add(features_.bootstrap(image()));
  }
  return {image().lineage()};
}

update_features_reply cluster_control::decide(const update_features& what) {
  auto records = features_.update(image(), what.updates);
  if (!records)
    return {records.error()};
  add(std::move(*records));
  return {};
}

allocate_producer_ids_reply cluster_control::decide(const allocate_producer_ids&) {
  auto first = image().next_producer_id();
  if (first.value() > INT64_MAX - producer_ids_block_size)
    return {{errc::too_large, "producer ids are exhausted"}, {}, 0};
  add({producer_ids_record{first + producer_ids_block_size}});
  return {{}, first, producer_ids_block_size};
}

/// As a quorum of one sees itself: where there are others, whoever drives the quorum answers instead.
describe_quorum_reply cluster_control::decide(const describe_quorum&) {
  auto end = static_cast<std::int64_t>(committed_.version().value()) + 1;
  describe_quorum_reply answer;
  answer.leader = config().self;
  answer.high_watermark = end;
  answer.members.push_back({config().self, true, end, -1, -1});
  return answer;
}

/// The same: a quorum of one, that nobody follows.
change_quorum_reply cluster_control::decide(const change_quorum& what) {
  auto itself = what.node == config().self;
  auto name = "node " + std::to_string(what.node.value());
  if (what.adds)
    return itself ? change_quorum_reply{{errc::already_exists, name + " is already a voter"}}
                  : change_quorum_reply{{errc::timed_out, name + " is not replicating the metadata log"}};
  return itself ? change_quorum_reply{{errc::invalid_argument, name + " is the only voter"}}
                : change_quorum_reply{{errc::not_found, name + " is not a voter"}};
}

} // namespace troupe::metadata
