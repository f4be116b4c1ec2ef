#include "cli/topology/changed_inputs.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/topology/record_origins.hpp"

#include <algorithm>
#include <format>
#include <ranges>

namespace troupe::command {

namespace {

using topic_names = std::vector<std::string>;

using actor_map = std::map<std::string, metadata::actor_definition>;

topic_names without(topic_names topics, const topic_names& others) {
  std::erase_if(topics, [&](const std::string& topic) { return std::ranges::contains(others, topic); });
  return topics;
}

actor_map planned_actors(const topology::desired_state& desired, const topology::cluster_state& actual) {
  auto all = desired.actors;
  all.insert(actual.actors.begin(), actual.actors.end());
  return all;
}

/// With another type or other options, an actor may leave some of the records for its outputs to another one.
bool does_same_work(const metadata::actor_definition& stored, const metadata::actor_definition& next,
                    const topology::desired_state& desired) {
  const auto stated = desired.stated_actors.find(next.name);
  return next.type == stored.type
         && (stored.outputs.empty() || next.options == stored.options
             || (stated != desired.stated_actors.end() && stated->second.options == stored.options));
}

bool overlap(const auto& a, const auto& b) { return std::ranges::find_first_of(a, b) != a.end(); }

constexpr std::string_view dependence = "it depends on the change of actor ";
constexpr std::string_view successor_advice = "one new actor can continue where that has stopped, with renamed_from";

std::string drain_advice(const std::string& actor) {
  return std::format("stop the producers, run `troupe actor wait {}`, and let the delays, timers and windows of the "
                     "actors before it end, which that command does not wait for",
                     actor);
}

class input_review {
public:
  input_review(admin_client& admin, const topology::desired_state& desired, const topology::cluster_state& actual)
      : admin_(admin), desired_(desired), actual_(actual), planned_(planned_actors(desired, actual)),
        writers_(desired.actors) {
    for (const auto& [name, stored] : actual.actors) {
      next_versions_[name] = desired.dropped_actors.contains(name) ? nullptr : &stored;
      writers_["stored " + name] = stored;
    }
    for (const auto& [name, actor] : desired.actors)
      if (const auto* stored = stored_version_of(name))
        next_versions_[stored->name] = &actor;
  }

  result<void> review(topology::change& what) {
    const auto& after = desired_.actors.at(what.name);
    const auto* before = stored_version_of(what.name);
    if (before == nullptr && what.discards_data) // the planner has found its former name
      return {};
    for (const auto& topic : before == nullptr ? topic_names{} : without(before->inputs, after.inputs))
      if (auto checked = mark_backlog(*before, topic, what); !checked)
        return checked;
    const auto gained = before == nullptr ? after.inputs : without(after.inputs, before->inputs);
    // A new output gets the actor's backlog, which another actor may already have sent there.
    const auto gains_output = before != nullptr && !without(after.outputs, before->outputs).empty();
    const auto is_new_source = before == nullptr && after.inputs.empty();
    if (gained.empty() && !gains_output && !is_new_source)
      return {};
    const auto destinations = topology::destinations_of(after.name, planned_);
    for (const auto& [name, former] : actual_.actors) {
      if (&former != before && !overlap(topology::destinations_of(name, actual_.actors), destinations))
        continue;
      if (is_new_source && !keeps_its_work(former) && former.inputs.empty() && former.type == after.type)
        what.discard(std::format("it reads again whatever actor {} has read too{}", name,
                                 next_versions_.at(name) == nullptr ? "; " + std::string{successor_advice} : ""));
      const auto repeated = abandoned_inputs(former, destinations).and_then([&](const topic_names& lost) {
        return find_common_origin(former, lost, gains_output && &former != before ? after.inputs : gained);
      });
      if (!repeated)
        return std::unexpected{repeated.error()};
      if (*repeated)
        what.discard(std::format("it may get records of {} that actor {} has already handled; {}", **repeated, name,
                                 gained.empty()
                                     ? "first " + drain_advice(after.name + "` and `troupe actor wait " + name)
                                     : remedy_for(after, name)));
    }
    return {};
  }

private:
  const metadata::actor_definition* stored_version_of(const std::string& name) const {
    const auto is_renamed = !actual_.actors.contains(name) && desired_.former_names.contains(name);
    const auto found = actual_.actors.find(is_renamed ? desired_.former_names.at(name) : name);
    return found == actual_.actors.end() ? nullptr : &found->second;
  }

  bool keeps_its_work(const metadata::actor_definition& stored) const {
    const auto* next = next_versions_.at(stored.name);
    return next != nullptr && does_same_work(stored, *next, desired_);
  }

  /// Whether an output that the actor loses has led to one of these destinations.
  bool gives_up_way(const metadata::actor_definition& stored, const std::set<std::string>& destinations) const {
    const auto lost = without(stored.outputs, next_versions_.at(stored.name)->outputs);
    if (lost.empty())
      return false;
    auto actors = actual_.actors;
    actors.at(stored.name).outputs = lost;
    return overlap(topology::destinations_of(stored.name, actors), destinations);
  }

  /// The present and former inputs whose records this actor will no longer take to all of these destinations.
  result<topic_names> abandoned_inputs(const metadata::actor_definition& actor,
                                       const std::set<std::string>& destinations) {
    const auto keys = [](const auto& offsets) { return topic_names{std::from_range, offsets | std::views::keys}; };
    auto topics = actor.is_queue() ? admin_.share_offsets(actor.name).transform(keys)
                                   : admin_.committed_offsets(actor.name).transform(keys);
    if (!topics && topics.error() == errc::permission_denied) // it is another user's, whose former inputs are hidden
      topics = actor.inputs;
    if (!topics)
      return topics;
    const auto* next = next_versions_.at(actor.name);
    const auto keeps_outputs = keeps_its_work(actor) && !gives_up_way(actor, destinations);
    std::erase_if(*topics, [&](const std::string& topic) {
      const auto is_own = [&](metadata::topic_role role) { return topic == metadata::owned_topic(actor.name, role); };
      return (keeps_outputs && std::ranges::contains(next->inputs, topic)) || topic == actor.dead_letter_topic
             || std::ranges::any_of(metadata::topic_roles, is_own);
    });
    return topics;
  }

  /// How the actor can continue where `former` has stopped.
  std::string remedy_for(const metadata::actor_definition& actor, const std::string& former) const {
    const auto* stored = stored_version_of(actor.name);
    const auto& earlier = actual_.actors.at(former);
    if (stored == nullptr && next_versions_.at(former) == nullptr && earlier.inputs == actor.inputs
        && earlier.mode == actor.mode)
      return actor.is_queue() ? "keep the name " + former : std::string{successor_advice};
    return std::format(
        "to continue where that has stopped: {}. Then {}, and apply. Once the earlier records have all "
        "reached the new input, run `troupe group reset-offsets {} -t NEW_INPUT --to end`, and resume it",
        drain_advice(former),
        stored != nullptr ? "pause " + stored->name
                          : "create " + actor.name + " with an empty topic as its input, pause it",
        actor.name);
  }

  /// Whether a rename may have copied the one topic to the other.
  bool is_renamed_topic(const std::string& lost, const std::string& gained) const {
    return std::ranges::any_of(metadata::topic_roles, [&](metadata::topic_role role) {
      const auto former = lost.substr(0, lost.rfind('-'));
      const auto current = gained.substr(0, gained.rfind('-'));
      return lost == metadata::owned_topic(former, role) && gained == metadata::owned_topic(current, role)
             && !actual_.actors.contains(former) && actual_.actors.contains(current);
    });
  }

  /// From which both a lost input that has had records and a gained one get theirs.
  result<std::optional<std::string>> find_common_origin(const metadata::actor_definition& former,
                                                        const topic_names& lost, const topic_names& gained) {
    if (lost.empty())
      return std::nullopt;
    auto writers = writers_;
    if (const auto* next = next_versions_.at(former.name)) // it continues at its offsets, so it repeats nothing itself
      writers.erase(next->name);
    const auto origins = topology::origins_of(gained, writers);
    for (const auto& topic : lost) {
      const auto handled = topology::origins_of({topic}, actual_.actors);
      const auto common = std::ranges::find_first_of(handled, origins);
      const auto is_copied = [&](const std::string& current) { return is_renamed_topic(topic, current); };
      if (!actual_.topics.contains(topic) || (common == handled.end() && std::ranges::none_of(gained, is_copied)))
        continue;
      const auto ends = admin_.list_offsets(topic, admin_client::latest);
      if (!ends)
        return std::unexpected{ends.error()};
      if (std::ranges::any_of(*ends, [](const auto& end) { return end.second > offset{0}; }))
        return common == handled.end() ? "topic " + topic : *common;
    }
    return std::nullopt;
  }

  result<void> mark_backlog(const metadata::actor_definition& actor, const std::string& topic, topology::change& what) {
    if (!actual_.topics.contains(topic))
      return {};
    const auto remedy = "first " + drain_advice(actor.name);
    for (const auto& [name, writer] : actual_.actors)
      if (std::ranges::contains(writer.outputs, topic)) {
        what.discard(std::format("it misses what actor {} still writes to topic {}, such as delayed records; {}", name,
                                 topic, remedy));
        return {};
      }
    return has_backlog(actor, topic).transform([&](bool is_behind) {
      if (is_behind)
        what.discard(std::format("it leaves records of topic {} unhandled; {}", topic, remedy));
    });
  }

  result<bool> has_backlog(const metadata::actor_definition& actor, const std::string& topic) {
    auto starts = admin_.list_offsets(topic, admin_client::earliest);
    auto ends = starts ? admin_.list_offsets(topic, admin_client::latest) : starts;
    if (!ends)
      return fail(std::move(ends));
    const auto is_behind = [&](const auto& next_of) {
      return std::ranges::any_of(
          *ends, [&](const auto& end) { return std::max(next_of(end.first), (*starts)[end.first]) < end.second; });
    };
    if (actor.is_queue())
      return admin_.share_offsets(actor.name).transform([&](admin_client::share_positions all) {
        return is_behind([&](partition_id id) { return all[topic][id].lag == 0 ? (*ends)[id] : all[topic][id].start; });
      });
    return admin_.committed_offsets(actor.name).transform([&](admin_client::topic_offsets all) {
      return is_behind([&](partition_id id) { return all[topic][id]; });
    });
  }

  admin_client& admin_;
  const topology::desired_state& desired_;
  const topology::cluster_state& actual_;
  actor_map planned_;
  actor_map writers_; ///< both versions of each, because it may have a backlog
  /// By the name of a stored actor. Null for one that the file drops.
  std::map<std::string, const metadata::actor_definition*> next_versions_;
};

} // namespace

void hold_partial_edits(const topology::desired_state& desired, const topology::cluster_state& actual,
                        topology::plan_scope scope, topology::plan& planned) {
  std::vector<std::string> left_out;
  std::map<std::string, topology::change*> steps;
  for (auto& [what, how] : planned.changes) {
    if (!std::holds_alternative<topology::configure_actor>(how) || !desired.actors.contains(what.name))
      continue;
    if (what.discards_data)
      left_out.push_back(what.name);
    else
      steps[what.name] = &what;
  }
  for (const auto& [name, stored] : actual.actors)
    if (const auto next = desired.actors.find(name);
        scope == topology::plan_scope::missing && next != desired.actors.end()
        && (next->second.inputs != stored.inputs || next->second.outputs != stored.outputs
            || !does_same_work(stored, next->second, desired)))
      left_out.push_back(name);
  const auto planned_versions = planned_actors(desired, actual);
  const auto reach_of = [&](const std::string& name) {
    auto reached = topology::destinations_of(name, planned_versions);
    if (actual.actors.contains(name))
      reached.merge(topology::destinations_of(name, actual.actors));
    std::erase_if(reached, topology::is_type_of_sink);
    return reached;
  };
  while (!left_out.empty() && !steps.empty()) {
    const auto other = std::move(left_out.back());
    left_out.pop_back();
    const auto reached = reach_of(other);
    std::erase_if(steps, [&](const auto& step) {
      if (!overlap(reach_of(step.first), reached))
        return false;
      step.second->discard(std::string{dependence} + other);
      left_out.push_back(step.first);
      return true;
    });
  }
}

bool depends_on_other_step(const topology::change& what) {
  return !what.details.empty() && what.details.back().starts_with(dependence);
}

result<void> review_changed_inputs(admin_client& admin, const topology::desired_state& desired,
                                   const topology::cluster_state& actual, topology::plan& planned) {
  input_review inputs{admin, desired, actual};
  for (auto& [what, how] : planned.changes) {
    if (!std::holds_alternative<topology::configure_actor>(how) || !desired.actors.contains(what.name))
      continue;
    const auto checked = inputs.review(what);
    if (!checked && admin_requests::is_unavailable(checked.error()))
      return checked;
    if (!checked)
      what.discard("records may be left unhandled or be handled twice, which cannot be checked: "
                   + checked.error().detail);
  }
  return {};
}

} // namespace troupe::command
