// What the controller does about brokers that are alive but sick. They are not fenced for it: a partition without
// another in-sync replica is still served by them, and their retention still frees space.
#include "runtime/metadata/controller/broker_control.hpp"
#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"

namespace troupe::metadata {

namespace {

sickness sickness_after(const sickness& before, const report_sickness& report) {
  if (report.recovered)
    return before.cause == report.what.cause ? sickness{} : before;
  if (!report.what
      || (before && before.cause != sickness_cause::network && report.what.cause == sickness_cause::network))
    return before;
  return {report.what.cause, report.what.detail.substr(0, sickness_detail_max_bytes)};
}

} // namespace

bool steps_aside(const metadata_image& image, const broker& which) {
  if (which.sickness.cause != sickness_cause::slow_disk)
    return which.is_sick();
  std::size_t serving = 0, healthy = 0;
  image.for_each_broker([&](const broker& b) {
    serving += !b.fenced;
    healthy += !b.fenced && !b.is_sick();
  });
  return 2 * healthy >= serving;
}

// A partition has eligible replicas only below min.insync.replicas. report_room would remove the broker again.
bool is_too_sick_for_isr(const metadata_image& image, const broker& which, const partition& of) {
  auto is_needed = (!of.elr.empty() || !of.last_known_elr.empty()) && image.level() >= metadata_level::release_0_3;
  return !is_needed && steps_aside(image, which);
}

fencing_reply broker_control::decide(const report_sickness& what) {
  auto wrong = check_broker(what.node, what.epoch);
  if (wrong.code == errc::none && image().level() < metadata_level::release_0_3)
    wrong = {errc::unsupported_version, "reporting a sick broker needs metadata.version 9"};
  if (wrong.code != errc::none)
    return {std::move(wrong)};
  auto before = image().find_broker(what.node)->sickness;
  auto after = sickness_after(before, what);
  if (after != before)
    add({broker_sickness_record{what.node, what.epoch, after}});
  // If all disks are slow or full, the other brokers report that before this one repeats its report.
  if (!before && (after.cause == sickness_cause::slow_disk || after.cause == sickness_cause::full_disk))
    return {};
  broker_standing standing{image()};
  if (standing.is_healthy(what.node))
    return {};
  add_changes(
      {}, standing,
      [&](const partition& p) { return (p.isr.size() > 1 || !p.elr.empty()) && contains(p.isr, what.node); },
      [&](partition_change& change) {
        change.step_aside(what.node);
        if (after.cause == sickness_cause::network)
          change.yield_to_eligible(what.node);
      });
  return {};
}

} // namespace troupe::metadata
