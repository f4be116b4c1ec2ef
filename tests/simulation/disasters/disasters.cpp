#include "tests/simulation/disasters/disasters.hpp"

#include "actors/admin_client/placement_admin.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/tier/layout.hpp"
#include "tests/simulation/applications/applications.hpp"
#include "tests/simulation/cluster/admin.hpp"
#include "tests/simulation/cluster/producer.hpp"
#include "tests/simulation/cluster/workloads.hpp"
#include "tests/simulation/disasters/recovery.hpp"
#include "tests/simulation/disasters/store_commands.hpp"
#include "tests/simulation/disasters/survivors.hpp"

namespace troupe::simulation::cluster {

namespace {

bool has_store(const site& one) { return !one.drawn.nodes.front().object_store.empty(); }

std::int64_t marked_schema_id(driver& runs, const site& of) {
  std::int32_t highest = 0;
  for (const auto& [key, content] : runs.world.store.bucket().objects())
    highest = std::max(highest, tier::schema_id_of(cluster_id_of(of), key).value_or(0));
  return highest;
}

std::string name_of(disaster kind) { return disaster_names.at(static_cast<std::size_t>(kind)); }

constexpr std::int64_t survivor_stop_ms = 3'000;

/// Half of the majorities are lost while the survivor is stopped, and so in no ISR. Null for the others.
member* stopped_survivor(const site& victim, disaster kind) {
  const auto seed = victim.drawn.seed;
  auto& node = *victim.nodes[seed / 2 % victim.nodes.size()];
  return kind == disaster::lost_majority && seed % 2 == 0 && node.options().is_controller() ? &node : nullptr;
}

/// The offsets that the restore lists in other histories.
conservation::selection left_in_other_histories(const operations::restore_plan& plan, bool is_above_end) {
  std::map<place, std::pair<std::int64_t, std::int64_t>> named;
  for (const auto& topic : plan.topics)
    for (std::int32_t number = 0; const auto& one : topic.partitions) {
      for (const auto& [writer, end] : one.other_histories) {
        auto& range = named[{topic.name, number}];
        range = {is_above_end ? one.state.end.value() : 0, std::max(range.second, end.value())};
      }
      ++number;
    }
  return [named](const place& where, std::int64_t offset) {
    auto found = named.find(where);
    return found != named.end() && offset >= found->second.first && offset < found->second.second;
  };
}

/// The offsets above the end at which the restore says that a damaged partition comes back.
conservation::selection left_behind_damage(const operations::restore_plan& plan) {
  std::map<place, std::int64_t> ends;
  for (const auto& topic : plan.topics)
    for (std::size_t i = 0; i < topic.partitions.size(); ++i)
      for (const auto& note : plan.notes)
        if (note.starts_with(operations::partition_label(topic.name, i) + " is damaged and comes back"))
          ends[{original_of(topic.name), static_cast<std::int32_t>(i)}] = topic.partitions[i].state.end.value();
  return [ends](const place& where, std::int64_t offset) { return ends.contains(where) && offset >= ends.at(where); };
}

void delete_advised_group(driver& runs, site& at, const operations::restore_plan& plan) {
  if (strings::join(plan.notes, " ").find("`troupe group delete " + std::string{actor_name}) != std::string::npos)
    runs.await_admin(at, "the deletion of the actor's group", [](admin_client& admin) {
      auto deleted = admin.delete_group(actor_name);
      return !deleted && deleted.error() == errc::not_found ? result<void>{} : deleted;
    });
}

} // namespace

disaster_course::disaster_course(driver& runs, site& victim, disaster kind)
    : driver_(runs), victim_(victim), kind_(kind) {
  copy_disks();
}

void disaster_course::copy_disks() {
  driver_.note("disaster: the disks are copied");
  older_.clear();
  for (const auto& node : victim_.nodes)
    older_.push_back(node->disk().durable_copy());
  older_image_ = victim_.faults.newest();
  first_deletion_ = driver_.world.records.next_deletion();
}

disaster_course::aftermath disaster_course::strike() {
  if (auto* survivor = stopped_survivor(victim_, kind_)) {
    victim_.faults.hit(survivor->number());
    driver_.run_until([survivor] { return !survivor->is_up(); }, survivor_stop_ms);
    victim_.faults.take_away(survivor->number(), false);
    driver_.run_for(driver_.draw(survivor_stop_ms));
  }
  driver_.check_copies("before a disaster");
  driver_.note("disaster: " + victim_.drawn.name + name_of(kind_));
  driver_.world.features.struck(kind_);
  auto& next = driver_.replace(victim_);
  if (kind_ == disaster::lost_majority || kind_ == disaster::older_node)
    recover(next);
  else if (kind_ == disaster::older_cluster)
    start_older_copy(next);
  else
    restore(next);
  if (!driver_.failed())
    start_afresh(next);
  return result_;
}

void disaster_course::settle(site& next, census left, const metadata::metadata_image& image, bool keeps_store) {
  add_surviving_commits(driver_, victim_, image, left);
  chosen_history chosen;
  if (has_store(next))
    chosen = choose_history(driver_, next,
                            keeps_store ? operations::kept_history::store : operations::kept_history::disks, image);
  driver_.world.records.survive(next.drawn.name, left, [&](const place& where) {
    using enum operator_choice::history;
    return operator_choice{keeps_store && !chosen.kept_on_disks.contains(where.topic) ? store : disks,
                           elected_early_.contains(where)};
  });
  for (const auto& plan : chosen.plans)
    check_listed_losses(driver_, next, plan);
  await_service(driver_, next);
  if (kind_ == disaster::older_node && has_store(next)) // its metadata may lack a deletion that the logs have made
    close_tier_gaps(driver_, next);
}

// One voter is left, as it was or as an older copy. Each node that does not vote is left or not.
void disaster_course::recover(site& next) {
  std::vector<member*> left;
  std::optional<recovery::recovery_plan> planned;
  const auto* stopped = stopped_survivor(victim_, kind_);
  const auto first = stopped ? static_cast<std::size_t>(stopped->number()) : driver_.world.random.below(older_.size());
  for (std::size_t i = 0; i < older_.size(); ++i) {
    auto place = (first + i) % older_.size();
    auto& node = *next.nodes[place];
    if (node.options().is_controller() ? planned.has_value() : driver_.draw(2) == 0)
      continue;
    node.wipe(kind_ == disaster::older_node ? std::move(older_[place]) : victim_.nodes[place]->disk().durable_copy());
    if (!node.options().is_controller()) {
      left.push_back(&node);
    } else if (auto done = recover_quorum(node)) {
      planned = std::move(*done);
      left.insert(left.begin(), &node);
    } else { // its disk had just been replaced
      node.wipe();
    }
  }
  if (!planned)
    return driver_.world.report.fail(outcome::correctness, "recover: it fails on every voter");
  std::erase_if(left, [&](member* node) {
    auto is_empty = node != left.front() && !rejoin_quorum(*node, planned->lineage);
    if (is_empty)
      node->wipe();
    return is_empty;
  });
  auto survivors = survivors_with_disks(driver_, victim_, left, *planned->image);
  census survived;
  driver_.copies.add_disks(next.drawn.name, left, *planned->image, survived);
  start_in_any_order(next, left);
  if (has_store(next) && driver_.draw(2) == 0) // as the node does without `recover --keep`
    attach_tiers(driver_, next, operations::kept_history::additions);
  settle(next, std::move(survivors), *planned->image, has_store(next) && driver_.draw(2) == 1);
  auto kept = driver_.take_census();
  driver_.copies.add_set_aside(next.drawn.name, next.present_nodes(), kept);
  driver_.world.records.check_kept(next.drawn.name, survived, kept);
}

/// The operator may accept the losses before all nodes are back.
void disaster_course::start_in_any_order(site& next, const std::vector<member*>& left) {
  auto others = next.present_nodes();
  std::erase(others, left.front());
  for (auto* node : others)
    next.faults.take_away(node->number(), false);
  driver_.heal();
  driver_.run_for(driver_.draw(3'000));
  while (!others.empty()) {
    if (driver_.draw(6) == 0)
      elected_early_.merge(elect_early(driver_, next, left));
    auto chosen = others.begin() + driver_.draw(std::ssize(others));
    next.faults.bring_in((*chosen)->number());
    others.erase(chosen);
  }
  await_leaders(driver_, next);
}

void disaster_course::start_older_copy(site& next) {
  for (auto& node : next.nodes)
    node->wipe(std::move(older_.at(static_cast<std::size_t>(node->number()))));
  auto left = survivors_with_disks(driver_, victim_, next.present_nodes(), *older_image_);
  auto& records = driver_.world.records;
  // Nothing is left that knows the higher ones: see docs/design/data-safety.md.
  records.forget_ids(next.drawn.name, schema_id_kind, marked_schema_id(driver_, victim_));
  const auto keeps_store = driver_.draw(2) == 1 && has_store(next);
  if (!keeps_store)
    records.undo_deletions(next.drawn.name, first_deletion_, left);
  driver_.heal();
  await_leaders(driver_, next);
  settle(next, std::move(left), *older_image_, keeps_store);
}

// A replica of a bucket gets the objects late, and in any order.
void disaster_course::drop_recent_objects(std::int64_t struck_ms) {
  auto since_ms = struck_ms - driver_.draw(3 * victim_.drawn.nodes.front().remote_upload_interval_ms);
  auto& bucket = driver_.world.store.bucket();
  for (const auto& [key, at_ms] : driver_.world.put_at_ms)
    if (at_ms >= since_ms && key.starts_with(cluster_id_of(victim_)) && bucket.objects().contains(key)
        && driver_.draw(3) == 0) {
      driver_.note("disaster: the store lacks " + key);
      bucket.drop(key);
    }
}

void disaster_course::restore(site& next) {
  auto struck_ms = driver_.world.clock.ms();
  driver_.heal();
  await_service(driver_, next);
  driver_.run_for(late_put_max_ms);
  if (kind_ == disaster::lagging_store)
    drop_recent_objects(struck_ms);
  auto& records = driver_.world.records;
  records.survive(next.drawn.name, survivors_in_store(driver_, victim_),
                  [](const place&) { return operator_choice{operator_choice::history::store}; });
  auto source_id = cluster_id_of(victim_);
  const auto& objects = driver_.world.store.bucket().objects();
  auto snapshot = objects.lower_bound(tier::snapshots_folder(source_id));
  operations::restore_plan plan;
  if (snapshot != objects.end() && snapshot->first.starts_with(tier::snapshots_folder(source_id)))
    driver_.await(
        "the restore",
        [&] {
          auto done = restore_cluster(driver_, next, source_id);
          plan = done.plan;
          return done.problem;
        },
        outcome::correctness);
  if (driver_.failed())
    return;
  const auto& topics = plan.topics;
  const auto notes = strings::join(plan.notes, ",") + ',';
  victim_.image().for_each_topic([&](const metadata::topic& topic) { // without a snapshot, the command refuses
    if (!plan.snapshot.image || notes.find(tier::topic_folder(source_id, topic.id) + ',') != std::string::npos)
      records.listed(next.drawn.name,
                     [&](const place& where, std::int64_t) { return where.topic == original_of(topic.name); });
  });
  records.listed(next.drawn.name, left_behind_damage(plan));
  records.listed(next.drawn.name, left_in_other_histories(plan, true));
  records.listed(next.drawn.name, left_in_other_histories(plan, false), loss::late_upload);
  for (const auto& one : topics) // so the snapshot has the link
    if (const auto* was = victim_.image().find_topic(one.name);
        was && was->is_mirror() && notes.find(was->mirror->link) == std::string::npos)
      driver_.world.report.fail(outcome::correctness, "the restore says nothing of link " + was->mirror->link);
  if (topics.empty())
    for (const auto* kind : {schema_id_kind, "producer id"})
      records.forget_ids(next.drawn.name, kind);
  result_.has_restored_actor =
      std::ranges::any_of(plan.actors, [](const auto& one) { return !one.is_paused_by_restore; });
  await_service(driver_, next);
  delete_advised_group(driver_, next, plan);
}

void disaster_course::start_afresh(site& next) {
  driver_.await_admin(next, "the end of all drains", [&](admin_client& admin) {
    return admin.live_brokers().and_then(
        [&](const auto& brokers) { return admin_requests::set_drained(admin, brokers, false); });
  });
  if (&next != &driver_.first()) {
    driver_.check_copies("after a disaster");
    next.add_client<admin>();
    return next.start_checks();
  }
  ask_for_topics(next);
  driver_.await("the topics", [&] { return next.unfinished(); });
  if (next.drawn.has(feature::actor) && !result_.has_restored_actor) {
    abort_hanging_transactions(driver_, next); // one may hold the actor's offsets
    reset_placed_actor(driver_, next);
  }
  abort_hanging_transactions(driver_, next);
  census read;
  driver_.read_everything(next, read);
  driver_.check_copies("after a disaster");
  driver_.world.records.check_readable(read, next.drawn.name);
  for (const auto& where : next.known.live_places(std::nullopt))
    driver_.await_admin(next, "the end of " + where.to_string(), [&](admin_client& admin) {
      return admin.list_offsets(where.topic, admin_client::latest).transform([&](auto ends) {
        auto& facts = next.known.facts(where);
        facts.first_offset = ends[partition_id{where.partition}].value();
        facts.may_lack.emplace_back(0, facts.first_offset);
        facts.is_deleted_from = facts.first_offset > 0;
      });
    });
  next.start_checks();
}

site& disaster_course::start_clone() {
  driver_.check_copies("before a clone");
  driver_.note("disaster: " + name_of(kind_));
  driver_.world.features.struck(kind_);
  victim_.store_checks.reset(); // two writers share the folders
  if (driver_.draw(2) == 0)     // a fresh clone may win the store
    copy_disks();
  driver_.on_delay = [&runs = driver_] { attach_tiers(runs, runs.first(), operations::kept_history::disks); };
  auto drawn = victim_.drawn;
  drawn.name = "clone ";
  drawn.is_clone = true;
  drawn.seed = driver_.world.random.next();
  auto& clone = driver_.add(std::move(drawn));
  clone.known.share_records_with(victim_.known);
  for (auto& node : clone.nodes)
    node->wipe(std::move(older_.at(static_cast<std::size_t>(node->number()))));
  clone.faults.heal();
  if (const auto* topic = victim_.known.find(victim_.drawn.topics.front().name);
      older_image_->find_topic(topic->name) && driver_.draw(2) == 0) {
    clone.known.topics().push_back(*topic);
    clone.add_client<producer>(first_producer(clone.drawn) + 50'000);
  }
  if (driver_.draw(2) == 0) {
    driver_.run_for(driver_.draw(3'000));
    driver_.note("clone: deletes a topic");
    driver_.with_admin(
        clone, [&](admin_client& admin) { static_cast<void>(admin.delete_topic(victim_.drawn.topics.back().name)); });
  }
  return clone;
}

void end_clone(driver& runs, site& clone) {
  runs.world.retire(clone);
  runs.heal();
  runs.run_for(late_put_max_ms);
  runs.on_delay = nullptr;
  runs.await("`tier attach`",
             [&] { return attach_tiers(runs, runs.first(), operations::kept_history::disks).problem; });
  runs.first().has_had_clone = true;
  runs.first().start_store_checks();
}

} // namespace troupe::simulation::cluster
