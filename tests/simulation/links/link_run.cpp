#include "tests/simulation/links/link_run.hpp"

#include "runtime/metadata/topic_name.hpp"
#include "runtime/wire/elect_leaders.hpp"
#include "tests/simulation/links/link_audit.hpp"
#include "tests/simulation/links/link_operator.hpp"
#include "tests/simulation/links/link_workload.hpp"

namespace troupe::simulation::cluster {

namespace {

/// Lets the cluster's clients use every partition that its metadata have.
void learn_topics(ledger& known, const metadata::metadata_image& image) {
  image.for_each_topic([&known](const metadata::topic& topic) {
    if (metadata::is_internal_topic(topic.name))
      return;
    auto* facts = known.find(topic.name);
    if (!facts)
      facts = &known.topics().emplace_back(topic_facts{topic.name, topic.id, 0, topic_state::live});
    facts->partitions = static_cast<std::int32_t>(topic.partitions.size());
  });
}

/// One link, from its creation to its promotion.
class link_life {
public:
  link_life(link_driver& driver, std::string name, site& source, site& mirror, std::int64_t& producer_ids)
      : link(std::move(name), source, mirror, driver.world.report), driver_(driver),
        workload_(driver, link, producer_ids) {}

  void begin_forward() {
    workload_.start_admin(link.source);
    workload_.start_producer();
    start_source();
    driver_.await("the source's topics", [this] { return link.source.known.is_live(fragile_topic) ? "" : "missing"; });
    for (auto changes = driver_.draw(4); changes > 0; --changes) {
      driver_.run_for(driver_.draw(1'500));
      workload_.change_source();
    }
    operator_.create();
    driver_.await("the first mirror", [this] { return link.mirror.known.find(transaction_topic) ? "" : "missing"; });
    workload_.start_admin(link.mirror);
    workload_.start_mirror_readers();
  }

  /// Nothing reads the mirror before the audit: a replica may serve its own tail until it learns of the failback.
  void begin_failback(link_life& forward) {
    link.deleted_until = forward.link.deleted_until;
    driver_.resume_faults();
    workload_.start_admin(link.source);
    workload_.start_admin(link.mirror);
    start_source();
    operator_.create();
    operator_.fail_back(forward.link);
    if (driver_.draw(2) == 0)
      forward.operator_.remove();
  }

  void copy_for(std::int64_t time_ms) {
    driver_.resume_faults();
    for (auto end_ms = clock().ms() + time_ms; clock().ms() < end_ms && !driver_.failed();) {
      driver_.run_for(driver_.draw(1'200));
      workload_.change_source();
      if (auto choice = driver_.draw(8); choice == 0 && driver_.drawn.pauses_link)
        operator_.pause();
      else if (choice < 4)
        operator_.tend();
      else
        operator_.check_status();
    }
  }

  void audit(link_phase phase) {
    workload_.come_to_rest();
    driver_.await(
        "the audit of link " + link.name,
        [this, phase] {
          if (phase == link_phase::mirroring)
            operator_.tend();
          return audit_link(driver_, link, phase, records);
        },
        outcome::correctness);
  }

  void restart_clients() {
    workload_.start_admin(link.source);
    workload_.start_admin(link.mirror);
    start_source();
    workload_.start_mirror_readers();
  }

  void start_mirror_writer() { workload_.start_mirror_writer(); }

  /// The source's clients go on during a failover, unless the source is lost.
  void end(link_ending ending, const promotion_crash& crash) {
    auto is_planned = ending == link_ending::promotion || ending == link_ending::repair_and_promotion;
    if (ending != link_ending::failover)
      workload_.stop_source();
    if (ending == link_ending::source_lost)
      for (auto& node : link.source.nodes)
        link.source.faults.take_away(node->number(), true);
    driver_.faults.arm(link, crash);
    if (is_planned)
      operator_.promote();
    else
      operator_.fail_over();
    driver_.await("writes to the promoted topics", [this] {
      return link.own_records.size() < 2 || driver_.faults.is_armed() ? "too few are acknowledged" : "";
    });
    for (auto& node : link.source.nodes)
      link.source.faults.bring_in(node->number());
    audit(is_planned ? link_phase::promoted : link_phase::failed_over);
  }

  /// The mirror copies records that only the source's leader has; then the source's other replica is elected.
  void lose_records_at_source() {
    const place where{fragile_topic, 0};
    auto& source = link.source;
    auto state = [&] { return *find_place(source, where); };
    const auto before = state();
    const auto leader = place_of_node(source, before.leader);
    const auto heir = place_of_node(source, before.replicas.at(before.replicas[0] == before.leader ? 1 : 0));
    source.faults.take_away(heir, true);
    driver_.await("a single in-sync replica", [&] { return state().isr.size() == 1 ? "" : "there are two"; });
    workload_.start_writer();
    driver_.await("records to lose", [&, end = link.acknowledged_end[where]] {
      const auto& copy = *find_place(link.mirror, where);
      auto last = link.acknowledged_end[where] - 1;
      auto is_copied =
          last >= end && copy.leader != metadata::no_leader && link.mirror.disks.holds(copy.leader, where, last);
      return is_copied ? "" : "they are not copied yet";
    });
    workload_.stop_source();
    link.acknowledged_end.erase(where);
    link.diverged = where;
    link.allow_discards();
    expect_discards(source, driver_.world.report);
    source.faults.take_away(leader, true);
    source.faults.bring_in(heir);
    elect_uncleanly(where, source.nodes.at(static_cast<std::size_t>(heir))->id());
    source.faults.bring_in(leader);
  }

  void repair() {
    if (driver_.draw(2) == 0)
      workload_.start_writer();
    const auto copy = link.mirror.faults.newest()->find_topic(fragile_topic)->id;
    driver_.await("the mirror to report the divergence", [&] {
      auto is_copied_again = !link.mirror.faults.newest()->find_topic(copy);
      return is_copied_again || find_place(link.mirror, *link.diverged)->mirror->failure ? "" : "it reports nothing";
    });
    driver_.resume_faults();
    operator_.tend();
    driver_.run_for(driver_.draw(3'000));
    audit(link_phase::mirroring);
  }

  link_checker link;
  std::uint64_t records = 0; ///< that audits have compared

private:
  const virtual_clock& clock() const { return driver_.world.clock; }

  void start_source() {
    workload_.start_writer();
    workload_.start_transactions_and_groups();
  }

  void elect_uncleanly(const place& where, node_id heir) {
    wire::elect_leaders_request request{1, {{{where.topic, {where.partition}}}}, 2'000};
    driver_.await("an unclean election", [&] {
      if (find_place(link.source, where)->leader == heir)
        return "";
      driver_.client_at(link.source).ask<wire::elect_leaders_response>({.leader_of = {}, .least = 1}, request);
      return "the other replica does not lead";
    });
  }

  link_driver& driver_;
  link_workload workload_;
  link_operator operator_{driver_, link};
};

} // namespace

run_result run_linked_clusters(const link_plan& drawn, bool verbose, bool messages) {
  std::int64_t producer_ids = 900'000;
  std::optional<link_life> forward; // these outlive the driver, whose clients and callbacks refer to them
  std::optional<link_life> back;
  link_driver driver{drawn, verbose, messages};
  forward.emplace(driver, "forward", driver.first, driver.second, producer_ids);
  back.emplace(driver, "back", driver.second, driver.first, producer_ids);
  for (auto* life : {&*forward, &*back})
    life->link.mirror.on_image = [&link = life->link](const metadata::image_ptr& image) {
      learn_topics(link.mirror.known, *image);
      link.learn(*image);
    };
  std::vector<std::function<void()>> steps;
  auto add_copying = [&steps](link_life& life, std::int64_t time_ms) {
    steps.emplace_back([&life, time_ms] {
      life.start_mirror_writer();
      life.copy_for(time_ms);
    });
  };
  auto add_restart = [&](link_life& life) {
    steps.emplace_back([&life] { life.restart_clients(); });
    add_copying(life, drawn.first.fault_time_ms / 4);
  };
  steps.emplace_back([&] { forward->begin_forward(); });
  add_copying(*forward, drawn.first.fault_time_ms);
  if (drawn.ending == link_ending::repair_and_promotion) {
    steps.emplace_back([&] { forward->audit(link_phase::mirroring); });
    steps.emplace_back([&] { forward->lose_records_at_source(); });
    steps.emplace_back([&] { forward->repair(); });
    add_restart(*forward);
  }
  steps.emplace_back([&] { forward->end(drawn.ending, drawn.crash); });
  if (drawn.fails_back) {
    steps.emplace_back([&] { back->begin_failback(*forward); });
    steps.emplace_back([&] { back->copy_for(drawn.first.fault_time_ms / 2); });
    steps.emplace_back([&] { back->audit(link_phase::mirroring); });
    add_restart(*back);
    steps.emplace_back([&] { back->end(link_ending::promotion, drawn.second_crash); });
  }
  for (const auto& step : steps)
    if (!driver.failed())
      step();
  return driver.world.sum_up(forward->records + back->records);
}

} // namespace troupe::simulation::cluster
