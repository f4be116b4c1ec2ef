// What the controller does about brokers that are alive but sick. They are not fenced for it: a partition without
// another in-sync replica is still served by them, and their retention still frees space.
#include "runtime/metadata/controller/broker_control.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"

#include <set>

namespace troupe::metadata {

namespace {

sickness sickness_after(const sickness& before, const report_sickness& report) {
  if (report.recovered)
    return before.cause == report.what.cause ? sickness{} : before;
  if (!report.what
      || (before && before.cause != sickness_cause::network && before.cause != sickness_cause::clock
          && report.what.cause == sickness_cause::network))
    return before;
  return {report.what.cause, report.what.detail.substr(0, sickness_detail_max_bytes)};
}

bool is_reason_to_step_aside(const metadata_image& image, const sickness& what) {
  if (what.cause != sickness_cause::slow_disk)
    return static_cast<bool>(what);
  std::size_t serving = 0, healthy = 0;
  image.for_each_broker([&](const broker& b) {
    serving += !b.fenced;
    healthy += !b.fenced && !b.is_sick() && b.directory_sickness.cause != sickness_cause::slow_disk;
  });
  return 2 * healthy >= serving;
}

/// If all disks are slow or full, the other brokers report that before this one repeats its report.
bool awaits_repetition(const broker& before, const sickness& after) {
  return !before.is_sick() && !before.directory_sickness
         && (after.cause == sickness_cause::slow_disk || after.cause == sickness_cause::full_disk);
}

std::vector<record> mark_sick_replicas(const metadata_image& image, const report_sick_directories& report) {
  const std::set listed(report.replicas.begin(), report.replicas.end());
  std::vector<record> records;
  image.for_each_topic([&](const topic& t) {
    for (partition_id id{0}; const auto* p = t.find_partition(id); ++id) {
      auto is_sick = contains(p->replicas, report.node) && listed.contains({t.id, id});
      if (is_sick == contains(p->sick, report.node))
        continue;
      auto sick = without(p->sick, {report.node});
      if (is_sick)
        sick.push_back(report.node);
      records.push_back(sick_replicas_record{t.id, id, std::move(sick)});
    }
  });
  return records;
}

} // namespace

bool steps_aside(const metadata_image& image, const broker& which) {
  return is_reason_to_step_aside(image, which.sickness);
}

bool is_too_sick_to_follow(const metadata_image& image, const broker& which) {
  return which.sickness.cause != sickness_cause::clock && steps_aside(image, which);
}

bool directories_step_aside(const metadata_image& image, const broker& which) {
  return is_reason_to_step_aside(image, which.directory_sickness);
}

// A partition has eligible replicas only below min.insync.replicas.
bool is_too_sick_for_isr(const metadata_image& image, const broker& which, const partition& of) {
  auto is_needed = !of.elr.empty() || !of.last_known_elr.empty();
  return !is_needed
         && (is_too_sick_to_follow(image, which)
             || (contains(of.sick, which.node) && directories_step_aside(image, which)));
}

fencing_reply broker_control::decide(const report_sickness& what) {
  if (auto wrong = check_broker(what.node, what.epoch); wrong != errc::none)
    return {std::move(wrong)};
  auto before = image().find_broker(what.node)->sickness;
  auto after = sickness_after(before, what);
  if (after != before)
    add({broker_sickness_record{what.node, what.epoch, after}});
  if (awaits_repetition(*into().base().find_broker(what.node), after))
    return {};
  broker_standing standing{image()};
  if (standing.is_healthy(what.node))
    return {};
  add_changes(
      {}, standing,
      [&](const partition& p) { return (p.isr.size() > 1 || !p.elr.empty()) && contains(p.isr, what.node); },
      [&](partition_change& change) {
        if (after.cause == sickness_cause::clock)
          change.give_way(what.node);
        else
          change.step_aside(what.node);
        if (after.cause == sickness_cause::network)
          change.yield_to_eligible(what.node);
      });
  return {};
}

fencing_reply broker_control::decide(const report_sick_directories& what) {
  if (auto refusal = check_broker(what.node, what.epoch); refusal != errc::none)
    return {std::move(refusal)};
  const auto& before = *into().base().find_broker(what.node);
  const sickness after{what.what.cause, what.what.detail.substr(0, sickness_detail_max_bytes)};
  auto records = mark_sick_replicas(image(), what);
  if (after != before.directory_sickness)
    records.push_back(directory_sickness_record{what.node, what.epoch, after});
  if (before.is_sick() && before.sickness.cause != sickness_cause::network)
    records.push_back(broker_sickness_record{what.node, what.epoch, {}});
  add(std::move(records));
  const broker_standing standing{image()};
  if (!awaits_repetition(before, after))
    add_changes(
        {}, standing,
        [&](const partition& p) { return contains(p.isr, what.node) && !standing.is_healthy(what.node, p); },
        [&](partition_change& change) { change.step_aside(what.node); });
  return {};
}

} // namespace troupe::metadata
