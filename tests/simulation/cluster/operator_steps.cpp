#include "tests/simulation/cluster/operator_steps.hpp"
#include "runtime/metadata/image.hpp"

#include "actors/admin_client/placement_admin.hpp"
#include "actors/operations/refill.hpp"
#include "actors/operations/replica_logs.hpp"
#include "config/node/data_directories.hpp"
#include "runtime/storage/directories/set_aside.hpp"
#include "tests/simulation/disasters/store_commands.hpp"

namespace troupe::simulation::cluster {

void operator_steps::step() {
  const auto& drawn = cluster().drawn;
  auto is_live = [](const topic_facts& one) { return one.state != topic_state::asked_for; };
  if (driver_.failed() || !std::ranges::all_of(cluster().known.topics(), is_live))
    return;
  auto choice = driver_.draw(20);
  if (choice < 2 && drawn.brokers() - std::ssize(drawn.spares) > 3)
    drained_ ? finish() : drain();
  else if (choice == 2)
    change_config();
  else if (choice == 3)
    delete_group();
  else if (choice < 6 && choice > 3 && cluster().known.is_live(doomed_topic))
    delete_topic();
  else if (choice == 6 && drawn.tiering)
    copy_topic();
  else if (choice > 6 && choice < 11 && !drawn.rot) // the replica may have the last intact copy of a batch
    refill();
  else
    return;
  driver_.check_copies("after a step of the operator");
}

void operator_steps::drain() {
  drained_ = node_id{static_cast<std::int32_t>(1 + driver_.draw(4))};
  driver_.await_admin(cluster(), "a drain", [this](admin_client& admin) {
    return admin_requests::set_drained(admin, {drained_->value()}, true);
  });
}

void operator_steps::finish() {
  if (auto broker = std::exchange(drained_, std::nullopt))
    driver_.await_admin(cluster(), "the end of a drain", [&](admin_client& admin) {
      return admin_requests::set_drained(admin, {broker->value()}, false);
    });
}

void operator_steps::change_config() {
  const auto& topics = cluster().drawn.topics;
  const auto& topic = topics[driver_.world.random.below(topics.size())].name;
  driver_.note("operator: changes the segments of " + topic);
  driver_.with_admin(cluster(), [&](admin_client& admin) {
    static_cast<void>(
        admin.alter_configs({.name = topic}, {{"segment.ms", std::to_string(300 + driver_.draw(3'000))}}));
  });
}

void operator_steps::refill() {
  const auto& drawn = cluster().drawn;
  const auto* topic = cluster().image().find_topic(drawn.topics[driver_.world.random.below(drawn.topics.size())].name);
  if (!topic || !cluster().faults.is_whole())
    return;
  const topic_partition name{topic->id,
                             partition_id{static_cast<std::int32_t>(driver_.draw(std::ssize(topic->partitions)))}};
  const auto replicas = topic->find_partition(name.partition)->replicas;
  if (std::ssize(replicas) < (drawn.wipes || drawn.caching ? 3 : 2)) // another replica may lose its disk or cache
    return;
  auto& node = **std::ranges::find(cluster().nodes, replicas[driver_.world.random.below(replicas.size())], &member::id);
  const operations::refill_target target{topic->name, name.partition, node.id().value()};
  auto has_old_log = [&] {
    const auto disk = node.disk().durable_copy();
    return std::ranges::any_of(config::data_directories_of(node.options()), [&](const std::string& directory) {
      return std::ranges::any_of(storage::list_aside(*disk, directory).value(),
                                 [&](const auto& one) { return one.refill && one.refill->first == name; });
    });
  };
  result<leader_epoch> emptied = fail(errc::busy, "it was not sent");
  std::optional<offset> old_end; // of a log that must be set aside
  driver_.operate(cluster(), fmt::format("refill {}-{} on {}", target.topic, name.partition.value(), target.broker),
                  [&](admin_client& admin) {
                    emptied = operations::check_refill(admin, target).and_then([&](const auto& found) {
                      auto logs = operations::describe_replica_logs(admin, {{target.topic, {name.partition}}});
                      const auto& log = logs[{target.topic, name.partition, target.broker}];
                      if (log.start < log.end && !drawn.removes_records()
                          && std::ranges::count(found.partitions.front().in_sync, target.broker) > 0)
                        old_end = offset{log.end};
                      return operations::begin_refill(admin, target);
                    });
                    return emptied.transform([](leader_epoch) {});
                  });
  // Between the description and the refill, tiering may have released all those records, or a request deleted them.
  const auto* after = cluster().image().find_partition(name);
  const auto had_records =
      old_end && (after == nullptr || after->local_start < *old_end)
      && driver_.world.records.requested_start({target.topic, name.partition.value()}) < old_end->value();
  if (!emptied || (!had_records && !has_old_log()))
    return;
  auto was_in_sync = false;
  auto is_over = [&] {
    const auto* state = cluster().image().find_partition(name);
    was_in_sync |= state && state->leader_epoch > *emptied && std::ranges::count(state->isr, node.id()) > 0;
    return was_in_sync || !state || std::ranges::count(state->replicas, node.id()) == 0;
  };
  driver_.await("the copy of a refill", [&] {
    if (!is_over() && !has_old_log() && !drawn.wipes && !drawn.full_disks)
      driver_.world.report.fail(outcome::correctness, "refill: the old log is gone before the replica is in sync");
    return driver_.run_until(is_over, 200) ? "" : "it is not in sync";
  });
  driver_.await("the end of a refill", [&] {
    const auto* state = cluster().image().find_partition(name);
    const auto is_kept =
        !state || std::ranges::count(state->replicas, node.id()) == 0 || state->unclean_epoch > *emptied;
    return is_kept || !has_old_log() ? "" : "the old log is still there";
  });
}

// The other groups share its partition of __consumer_offsets, and their checkers go on.
void operator_steps::delete_group() {
  auto group = "deleted-" + std::to_string(++count_);
  const admin_client::topic_offsets offsets{{cluster().drawn.topics.front().name, {{partition_id{0}, offset{0}}}}};
  driver_.await_admin(cluster(), "a commit of " + group,
                      [&](admin_client& admin) { return admin.commit_offsets(group, offsets); });
  driver_.await_admin(cluster(), "the deletion of " + group, [&](admin_client& admin) {
    auto deleted = admin.delete_group(group);
    return admin.committed_offsets(group).and_then([&](const auto& left) {
      return left.empty() ? result<void>{} : deleted ? fail(errc::busy, "it has offsets") : deleted;
    });
  });
}

void operator_steps::delete_topic() {
  auto& records = driver_.world.records;
  const auto& drawn = cluster().drawn;
  auto& topic = *cluster().known.find(doomed_topic);
  auto is_undone = drawn.tiering && driver_.draw(3) > 0 && is_in_a_snapshot(driver_, topic.id);
  driver_.check_copies("before the deletion of a topic");
  census stored;
  if (is_undone)
    driver_.copies.add_heads(stored);
  auto is_doomed = [](const place& where, std::int64_t) { return where.topic == doomed_topic; };
  records.discard(drawn.name, is_doomed, std::nullopt, stored);
  census committed; // a restore does not take what only a clone has uploaded
  driver_.copies.add_commits(drawn.name, cluster().image(), committed);
  records.discard(drawn.name, is_doomed, std::nullopt, committed);

  topic.state = topic_state::leaving;
  driver_.await("the deletion of a topic", [this] {
    return cluster().known.find(doomed_topic)->state == topic_state::gone ? "" : "it is not deleted";
  });
  if (std::ranges::none_of(stored, [](const holding& one) { return one.where.topic == doomed_topic; }))
    return;
  driver_.run_for(driver_.draw(5'000));
  driver_.await(
      "the restore of a deleted topic",
      [this] {
        return restore_topic(driver_, cluster(), doomed_topic, std::string{doomed_topic} + ".restored").problem;
      },
      outcome::correctness);
}

void operator_steps::copy_topic() {
  const auto& original = cluster().drawn.topics.front().name;
  auto copy = original + "." + std::to_string(++count_) + ".copy";
  if (!restore_topic(driver_, cluster(), original, copy).problem.empty())
    driver_.run_for(10'000); // a broker repeats the request for that long, and could create the topic again
  else
    driver_.run_for(driver_.draw(15'000)); // the original goes on dropping objects
  driver_.await_admin(cluster(), "the deletion of " + copy, [&](admin_client& admin) {
    auto deleted = admin.delete_topic(copy);
    return deleted || cluster().image().find_topic(copy) ? deleted : result<void>{};
  });
}

} // namespace troupe::simulation::cluster
