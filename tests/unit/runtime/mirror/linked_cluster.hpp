// A controller with one broker and the link "old".
#pragma once

#include "tests/unit/runtime/metadata/helpers.hpp"

namespace troupe::mirror {

inline topic_id source_id(std::uint8_t number) {
  topic_id id;
  id.bytes[0] = number;
  return id;
}

struct linked_cluster : metadata::controller_fixture {
  using action = metadata::link_action;
  using configs = std::vector<std::pair<std::string, std::string>>;

  linked_cluster() {
    run<metadata::form_cluster_reply>(metadata::form_cluster{"here"});
    add_broker(1);
    CHECK(change({action::create, "old", {"127.0.0.1:1"}, {"there"}}) == errc::none);
  }

  error change(const metadata::alter_link& what) { return run<metadata::link_reply>(what).what; }
  error act(action what, std::vector<std::string> topics = {}) {
    return change({what, "old", {}, {}, std::move(topics)});
  }

  metadata::link_reply sync(metadata::sync_link what) {
    what.node = node_id{1};
    what.name = "old";
    what.source_cluster_id = "there";
    return run<metadata::link_reply>(what);
  }
  void mirror(const std::string& name, int partitions = 1, configs set = {}) {
    CHECK(sync({.topics = {{name, source_id(1), partitions, std::move(set)}}}).topics.empty());
  }

  /// As the leader of partition 0. Returns whether it applied.
  bool report(const std::string& name, metadata::mirror_progress progress, int epoch_shift = 0) {
    progress.sequence = first(name).mirror->sequence + 1;
    run<metadata::link_reply>(metadata::commit_mirrors{
        node_id{1}, {{topic(name).id, partition_id{0}, first(name).leader_epoch + epoch_shift, std::move(progress)}}});
    return !last.empty();
  }

  void finish_promotion(const std::string& name, std::int64_t at) {
    report(name, {.promoted_at = offset{at}, .is_closed = true});
    sync({.promoted = {topic(name).id}});
  }

  const metadata::topic& topic(std::string_view name) const { return *image().find_topic(name); }
};

} // namespace troupe::mirror
