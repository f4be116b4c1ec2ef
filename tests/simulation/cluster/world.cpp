#include "tests/simulation/cluster/world.hpp"

#include "tests/simulation/cluster/healing/healing_run.hpp"
#include "tests/simulation/disasters/copy_lineage.hpp"
#include "tests/simulation/disasters/disasters.hpp"
#include "tests/simulation/disasters/store_commands.hpp"
#include "tests/simulation/restores/live_restore.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t census_interval_ms = 10'000;
constexpr std::int64_t step_interval_max_ms = 1'200;

} // namespace

world::world(run_plan drawn, bool verbose, bool messages) : driver_(std::move(drawn), verbose, messages) {
  ask_for_topics(driver_.first());
  workloads_.emplace_back(driver_, driver_.first(), false);
  if (driver_.drawn.link)
    link_.emplace(driver_);
}

void world::live(std::int64_t time_ms) {
  const auto& clock = driver_.world.clock;
  for (auto end_ms = clock.ms() + time_ms; clock.ms() < end_ms && !driver_.failed();) {
    driver_.resume_faults();
    driver_.run_for(driver_.draw(step_interval_max_ms));
    if (link_)
      link_->step();
    if (driver_.first().drawn.is_operated)
      operator_.step();
    if (clock.ms() >= census_at_ms_) {
      census_at_ms_ = clock.ms() + census_interval_ms;
      driver_.check_copies("without a disaster");
    }
  }
}

void world::live_through(const disaster_plan& disaster, std::int64_t time_ms) {
  auto& victim = disaster.strikes_standby ? driver_.second() : driver_.first();
  auto before_copy_ms = time_ms / 4 + driver_.draw(time_ms / 2 + 1);
  live(before_copy_ms);
  if (link_)
    link_->ensure_created();
  if (link_ && disaster.strikes_standby)
    link_->ensure_started();
  driver_.await("the first topics", [&] { return victim.image().topic_count() > 0 ? "" : "there is none"; });
  if (driver_.failed())
    return;
  disaster_course course{driver_, victim, disaster.kind};
  live(time_ms - before_copy_ms);
  if (driver_.failed())
    return;
  if (disaster.kind == disaster::clone) {
    clone_ = &course.start_clone();
    return;
  }
  if (link_)
    link_->expect_disaster();
  auto outcome = course.strike();
  if (driver_.failed())
    return;
  if (!disaster.strikes_standby)
    workloads_.emplace_back(driver_, driver_.first(), outcome.has_restored_actor);
  if (link_)
    link_->go_on_after(disaster);
}

void world::live_through_lasting_faults() {
  operator_.finish();
  if (link_)
    link_->ensure_created();
  if (!driver_.failed())
    run_lasting_faults(driver_, driver_.first());
  driver_.check_copies("after a lasting fault");
}

void world::dismiss_clone() {
  if (!clone_ || driver_.failed())
    return;
  driver_.check_copies("beside a clone");
  end_clone(driver_, *std::exchange(clone_, nullptr));
}

void world::audit_conservation() {
  if (driver_.failed() || driver_.first().drawn.standalone)
    return;
  driver_.check_copies("in the end");
  census read;
  for (auto* one : driver_.world.sites()) {
    driver_.read_everything(*one, read);
    name_late_uploads(driver_, *one);
  }
  if (!driver_.failed())
    driver_.world.records.check_readable(read);
  if (!driver_.failed() && !read.empty())
    lose_and_repair_object(driver_, driver_.first(), read);
}

run_result world::run() {
  const auto& drawn = driver_.drawn;
  auto share_ms = drawn.first.fault_time_ms / (std::ssize(drawn.disasters) + 1);
  for (const auto& disaster : drawn.disasters)
    if (!driver_.failed())
      live_through(disaster, share_ms);
  if (drawn.first.lasting_faults.empty() || clone_)
    live(share_ms);
  dismiss_clone();
  if (!drawn.first.lasting_faults.empty())
    live_through_lasting_faults();
  operator_.finish();
  if (link_) {
    link_->ensure_created();
    link_->stop_clients();
  }
  workloads_.back().finish();
  if (link_ && !driver_.failed())
    link_->finish();
  audit_conservation();
  if (auto& last = driver_.first();
      !driver_.failed() && last.drawn.tiering && last.drawn.is_operated && driver_.draw(2) == 0)
    live_through_copies(driver_, last);
  if (!driver_.failed() && drawn.ends_with_restore)
    live_through_restore(driver_);
  auto records = link_ ? link_->records_compared() : 0;
  for (const auto& one : workloads_)
    records += one.records_seen();
  return driver_.world.sum_up(records);
}

} // namespace troupe::simulation::cluster
