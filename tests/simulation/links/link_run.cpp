#include "tests/simulation/links/link_run.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/wire/elect_leaders.hpp"
#include "tests/simulation/applications/applications.hpp"
#include "tests/simulation/cluster/admin.hpp"
#include "tests/simulation/links/link_audit.hpp"
#include "tests/simulation/links/link_operator.hpp"
#include "tests/simulation/links/link_workload.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t rate_limited_max_ms = 30'000;

/// Lets the cluster's clients use every partition that its metadata have of the plan's and the link's topics.
void learn_topics(site& at, const metadata::metadata_image& image, bool is_standby) {
  image.for_each_topic([&](const metadata::topic& topic) {
    auto wish = std::ranges::find(at.drawn.topics, topic.name, &topic_wish::name);
    auto user = wish == at.drawn.topics.end() ? workload::link : wish->used_by;
    auto* facts = at.known.find(topic.name);
    if (!facts && (wish == at.drawn.topics.end() ? topic.name.starts_with("late") : is_standby))
      facts = &at.known.topics().emplace_back(topic_facts{topic.name, topic.id, 0, topic_state::live, user});
    if (facts)
      facts->partitions = static_cast<std::int32_t>(topic.partitions.size());
  });
  if (is_standby)
    for (auto& topic : at.known.topics())
      topic.state = image.find_topic(topic.name) ? topic_state::live : topic_state::gone;
}

} // namespace

/// One link between two clusters, until its promotion or a disaster.
class link_life {
public:
  link_life(driver& runs, std::string name, site& source, site& mirror, std::int64_t& producer_ids)
      : link(std::move(name), source, mirror, runs.world.report), driver_(runs), workload_(runs, link, producer_ids) {}

  link_operator& commands() { return operator_; }
  link_workload& clients() { return workload_; }

  void start_source() {
    workload_.start_writer();
    workload_.start_committer();
  }

  void start_mirror() {
    workload_.start_mirror_writer();
    workload_.start_mirror_readers();
  }

  /// Nothing reads the mirror before the audit: a replica may serve its own tail until it learns of the failback.
  void begin_failback(link_life& forward) {
    link.deleted_until = forward.link.deleted_until;
    link.follows_disaster = forward.link.follows_disaster;
    driver_.resume_faults();
    start_admins();
    start_source();
    workload_.start_transactions();
    operator_.create();
    operator_.fail_back(forward.link);
    if (driver_.draw(2) == 0)
      forward.operator_.remove();
  }

  void step() {
    workload_.change_source();
    if (auto choice = driver_.draw(8); choice == 0 && driver_.drawn.link->pauses_link)
      operator_.pause();
    else if (choice < 4)
      operator_.tend();
    else
      operator_.check_status();
  }

  void copy_for(std::int64_t time_ms) {
    driver_.resume_faults();
    for (auto end_ms = clock().ms() + time_ms; clock().ms() < end_ms && !driver_.failed();) {
      driver_.run_for(driver_.draw(1'200));
      step();
    }
  }

  void audit(link_phase phase) {
    workload_.come_to_rest();
    driver_.await(
        "the audit of link " + link.name,
        [this, phase, begin_ms = driver_.world.clock.ms()] {
          if (phase == link_phase::mirroring) {
            operator_.tend();
            // At the lowest rate limits, a backlog takes longer to copy than the audit waits.
            if (driver_.world.clock.ms() - begin_ms > rate_limited_max_ms)
              operator_.lift_rate_limit();
          }
          auto wrong = audit_link(driver_, link, phase, records);
          return wrong.empty() ? wrong : wrong + "; " + operator_.summary();
        },
        outcome::correctness);
  }

  /// The audits check that the other groups keep their offsets.
  void delete_group_at_source() {
    const std::string group = "retired";
    auto await_copy = [&](bool exists) {
      driver_.await_admin(link.mirror, "the link to follow group " + group, [&](admin_client& admin) {
        return admin.committed_offsets(group).and_then([&](const auto& offsets) -> result<void> {
          if (offsets.empty() == exists)
            return fail(errc::invalid_request, exists ? "it has no offsets" : "it still has offsets");
          return {};
        });
      });
    };
    operator_.resume();
    driver_.await_admin(link.source, "a commit of group " + group, [&](admin_client& admin) {
      return admin.commit_offsets(group, {{linked_topic, {{partition_id{0}, offset{0}}}}});
    });
    await_copy(true);
    driver_.await_admin(link.source, "the deletion of group " + group, [&](admin_client& admin) {
      auto deleted = admin.delete_group(group);
      return !deleted && deleted.error() == errc::not_found ? result<void>{} : deleted;
    });
    driver_.run_for(3 * driver_.drawn.link->sync_interval_ms);
    await_copy(driver_.drawn.link->keeps_deleted);
  }

  void restart_clients() {
    start_admins();
    start_source();
    workload_.start_transactions();
    start_mirror();
    copy_for(std::min<std::int64_t>(link.source.drawn.fault_time_ms / 4, 10'000));
  }

  /// The source's clients go on during a failover, unless the source is lost.
  void end(link_ending ending, const promotion_crash& crash) {
    auto is_planned = ending == link_ending::promotion || ending == link_ending::repair_and_promotion;
    if (ending != link_ending::failover)
      workload_.stop_source();
    auto nodes = link.source.present_nodes();
    for (auto* node : ending == link_ending::source_lost ? nodes : decltype(nodes){})
      link.source.faults.take_away(node->number(), true);
    driver_.between_clusters->arm(link, crash);
    if (is_planned)
      operator_.promote();
    else
      operator_.fail_over();
    driver_.await("writes to the promoted topics", [this] {
      return link.own_records.size() < 2 || driver_.between_clusters->is_armed() ? "too few are acknowledged" : "";
    });
    for (auto* node : nodes)
      link.source.faults.bring_in(node->number());
    audit(is_planned ? link_phase::promoted : link_phase::failed_over);
    driver_.check_copies("after a promotion");
    if (!is_planned)
      name_losses_of_failover();
  }

  /// The mirror copies records that only the source's leader has; then the source's other replica is elected.
  void lose_records_at_source() {
    const place where{fragile_topic, 0};
    auto& source = link.source;
    auto state = [&] { return *find_place(source, where); };
    const auto before = state();
    const auto leader = place_of_node(source, before.leader);
    const auto heir = place_of_node(source, before.replicas.at(before.replicas[0] == before.leader ? 1 : 0));
    const auto committed_end = link.acknowledged_end[where];
    source.faults.take_away(heir, true);
    source.nodes.at(static_cast<std::size_t>(leader))->store().refuses_puts = true; // or the store would have them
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
    driver_.world.records.discard(
        source.drawn.name, [&](const place& of, std::int64_t at) { return of == where && at >= committed_end; },
        loss::replicas);
    if (state().tier->is_tiered())
      operator_.pause();
    source.faults.take_away(leader, true);
    source.nodes.at(static_cast<std::size_t>(leader))->store().refuses_puts = false;
    source.faults.bring_in(heir);
    elect_uncleanly(where, source.nodes.at(static_cast<std::size_t>(heir))->id());
    source.faults.bring_in(leader);
  }

  /// The records that took the lost offsets are only in the store, which is down when the link comes back.
  void hide_divergence_in_store() {
    auto& source = link.source;
    auto& is_down = driver_.world.store.bucket().faults.is_down;
    driver_.run_for(source.drawn.tiering->local_ms + 3 * source.drawn.nodes.front().remote_upload_interval_ms + 4'000);
    is_down = true;
    source.faults.blackout();
    operator_.resume();
    driver_.run_for(8'000);
    is_down = false;
  }

  void repair() {
    auto is_paused = link.mirror.image().find_link(link.name)->is_paused;
    if (is_paused || driver_.draw(2) == 0)
      workload_.start_writer();
    if (is_paused)
      hide_divergence_in_store();
    const auto copy = link.mirror.image().find_topic(fragile_topic)->id;
    driver_.await("the mirror to report the divergence", [&] {
      auto is_copied_again = !link.mirror.image().find_topic(copy);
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

  /// The command has named what the source has beyond the promotion offsets, and that it aborts open transactions.
  void name_losses_of_failover() {
    std::set<std::pair<place, std::int64_t>> aborted;
    for (const auto& where : link.mirror.known.live_places(std::nullopt))
      if (auto log = driver_.read_log(link.mirror, where))
        for (const auto& [at, entry] : log->uncommitted)
          if (!entry.is_marker()
              && log->decided_at(at, entry) >= find_place(link.mirror, where)->mirror->promoted_at.value())
            aborted.emplace(where, at);
    driver_.world.records.survive(link.source.drawn.name, driver_.take_census(),
                                  [](const place&) { return operator_choice{operator_choice::history::mirror}; });
    driver_.world.records.listed(link.source.drawn.name, [&](const place& where, std::int64_t at) {
      const auto* state = find_place(link.mirror, where);
      return state && (at >= state->mirror->promoted_at.value() || aborted.contains({where, at}));
    });
  }

  void start_admins() {
    link.source.add_client<admin>();
    link.mirror.add_client<admin>();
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

  driver& driver_;
  link_workload workload_;
  link_operator operator_{driver_, link};
};

linked_clusters::linked_clusters(driver& runs) : driver_(runs) {
  forward_ = &add_life("forward", runs.first(), runs.second());
  forward_->start_source();
  runs.second().add_client<admin>();
  create_at_ms_ = runs.world.clock.ms() + runs.draw(runs.first().drawn.fault_time_ms / 3 + 1);
  if (runs.drawn.link->keeps_deleted)
    runs.world.records.keep_deleted_in(runs.second().drawn.name);
}

linked_clusters::~linked_clusters() = default;

link_life& linked_clusters::add_life(std::string name, site& source, site& mirror) {
  auto& life =
      *lives_.emplace_back(std::make_unique<link_life>(driver_, std::move(name), source, mirror, producer_ids_));
  source.on_image = [&source](const metadata::image_ptr& image) { learn_topics(source, *image, false); };
  mirror.on_image = [&mirror, &life, is_standby = &mirror == &driver_.second()](const metadata::image_ptr& image) {
    learn_topics(mirror, *image, is_standby);
    life.link.learn(*image);
  };
  return life;
}

void linked_clusters::step() {
  if (create_at_ms_ && driver_.world.clock.ms() < *create_at_ms_)
    return forward_->clients().change_source();
  ensure_created();
  if (!driver_.failed())
    forward_->step();
}

void linked_clusters::ensure_created() {
  if (!std::exchange(create_at_ms_, std::nullopt))
    return;
  forward_->commands().create();
  forward_->start_mirror();
}

void linked_clusters::ensure_started() {
  if (!driver_.failed() && driver_.second().image().topic_count() == 0)
    forward_->commands().resume();
}

void linked_clusters::stop_clients() {
  forward_->clients().stop_source();
  forward_->clients().stop_mirror();
}

void linked_clusters::expect_disaster() {
  stop_clients();
  forward_->link.follows_disaster = true;
  forward_->link.allow_discards();
}

void linked_clusters::go_on_after(const disaster_plan& disaster) {
  const auto& before = forward_->link;
  forward_ = &add_life(before.name, driver_.first(), driver_.second());
  auto& link = forward_->link;
  auto is_restored = disaster.kind == disaster::lost_disks || disaster.kind == disaster::lagging_store;
  link.follows_disaster = true;
  link.is_moving = driver_.drawn.link->moves_group;
  link.has_moved = before.has_moved && !is_restored && !disaster.strikes_standby;
  link.allow_discards();
  for (auto* one : {&link.source, &link.mirror})
    one->on_image(one->faults.newest());
  // The mirrors of a restored source cannot go on, and a restored standby has ordinary topics in their place.
  if (is_restored) {
    forward_->commands().remove();
    const auto image = link.mirror.faults.newest();
    image->for_each_topic([&](const metadata::topic& topic) {
      if (!topic.name.starts_with("__"))
        forward_->commands().delete_mirror(topic.name);
    });
    link.forget_mirrors();
  }
  forward_->commands().create();
  forward_->start_source();
  forward_->start_mirror();
}

void linked_clusters::finish() {
  const auto& drawn = *driver_.drawn.link;
  auto& forward = *forward_;
  std::vector<std::function<void()>> steps{[&] { forward.audit(link_phase::mirroring); }};
  steps.emplace_back([&] { forward.delete_group_at_source(); });
  if (driver_.first().drawn.has(feature::actor))
    steps.emplace_back([&] {
      driver_.await_admin(driver_.first(), "the pause of the actor", [](admin_client& admin) {
        return admin_requests::control_actor(admin, actor_name, admin_requests::actor_control::pause);
      });
    });
  if (drawn.ending == link_ending::repair_and_promotion) {
    steps.emplace_back([&] { forward.lose_records_at_source(); });
    steps.emplace_back([&] { forward.repair(); });
  }
  steps.emplace_back([&] { forward.restart_clients(); });
  steps.emplace_back([&] { forward.end(drawn.ending, drawn.crash); });
  if (drawn.fails_back)
    steps.emplace_back([this] { fail_back(); });
  for (const auto& step : steps)
    if (!driver_.failed())
      step();
}

void linked_clusters::fail_back() {
  const place where{linked_topic, 0};
  const std::string late_group = "late"; // the standby never hears of it
  auto& primary = driver_.first();
  auto cut = find_place(driver_.second(), where) ? find_place(driver_.second(), where)->mirror->promoted_at : offset{0};
  driver_.await_admin(primary, "a commit at the old primary", [&](admin_client& admin) {
    return admin.list_offsets(where.topic, admin_client::latest).and_then([&](const auto& ends) {
      return admin.commit_offsets(late_group, {{where.topic, ends}});
    });
  });
  driver_.world.records.keep_deleted_in(std::nullopt);
  auto& back = add_life("back", driver_.second(), primary);
  const std::function<void()> steps[] = {
      [&] { back.begin_failback(*forward_); },
      [&] { back.copy_for(std::min<std::int64_t>(primary.drawn.fault_time_ms / 2, 10'000)); },
      [&] { back.audit(link_phase::mirroring); }, [&] { back.restart_clients(); },
      [&] { back.end(link_ending::promotion, driver_.drawn.link->second_crash); }};
  for (const auto& step : steps)
    if (!driver_.failed())
      step();
  driver_.await_admin(primary, "the offset of a group that was beyond the failback's cut", [&](admin_client& admin) {
    return admin.committed_offsets(late_group).and_then([&](auto offsets) -> result<void> {
      if (auto at = offsets[where.topic][partition_id{0}]; at > cut)
        return fail(errc::invalid_request, fmt::format("it is {}, so the group skips the standby's records from {} on",
                                                       at.value(), cut.value()));
      return {};
    });
  });
}

std::uint64_t linked_clusters::records_compared() const {
  std::uint64_t sum = 0;
  for (const auto& life : lives_)
    sum += life->records;
  return sum;
}

} // namespace troupe::simulation::cluster
