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

topic_names inputs_only_of(const metadata::actor_definition& actor, const metadata::actor_definition* other) {
  auto topics = actor.inputs;
  if (other != nullptr)
    std::erase_if(topics, [&](const std::string& topic) { return std::ranges::contains(other->inputs, topic); });
  return topics;
}

std::string drain_advice(const std::string& actor) {
  return std::format("stop the producers, run `troupe actor wait {}`, and let the delays, timers and windows of the "
                     "actors before it end, which that command does not wait for",
                     actor);
}

class input_review {
public:
  input_review(admin_client& admin, const topology::desired_state& desired, const topology::cluster_state& actual)
      : admin_(admin), desired_(desired), actual_(actual), writers_(actual.actors), planned_(desired.actors) {
    planned_.insert(actual.actors.begin(), actual.actors.end());
    // A new actor reads from the beginning, whereas an existing one sends no earlier records to a new output.
    for (const auto& [name, actor] : desired.actors)
      if (const auto* stored = stored_version_of(name))
        next_versions_[stored->name] = &actor;
      else
        writers_[name] = actor;
    for (const auto& name : desired.dropped_actors)
      if (actual.actors.contains(name))
        next_versions_.try_emplace(name, nullptr);
  }

  result<void> review(topology::change& what) {
    const auto& after = desired_.actors.at(what.name);
    const auto* before = stored_version_of(what.name);
    if (before == nullptr && what.discards_data) // the planner has found its former name
      return {};
    for (const auto& topic : before == nullptr ? topic_names{} : inputs_only_of(*before, &after))
      if (auto checked = mark_backlog(*before, topic, what); !checked)
        return checked;
    const auto gained = inputs_only_of(after, before);
    const auto is_new_source = before == nullptr && after.inputs.empty();
    if (gained.empty() && !is_new_source)
      return {};
    const auto destinations = topology::destinations_of(after.name, planned_);
    for (const auto& [name, next] : next_versions_) {
      const auto& former = actual_.actors.at(name);
      const auto lost = inputs_only_of(former, next);
      const auto is_replaced_source =
          is_new_source && next == nullptr && former.inputs.empty() && former.type == after.type;
      if (lost.empty() && !is_replaced_source)
        continue;
      const auto reached = topology::destinations_of(name, actual_.actors);
      if (&former != before && std::ranges::find_first_of(reached, destinations) == reached.end())
        continue;
      if (is_replaced_source)
        what.discard(std::format("it reads again whatever actor {} has read too; renamed_from continues where that "
                                 "one has stopped",
                                 name));
      const auto repeated = find_common_origin(lost, gained);
      if (!repeated)
        return std::unexpected{repeated.error()};
      if (*repeated)
        what.discard(std::format("it gets the records of topic {} that actor {} has already handled; {}", **repeated,
                                 name, remedy_for(after, name)));
    }
    return {};
  }

private:
  const metadata::actor_definition* stored_version_of(const std::string& name) const {
    const auto is_renamed = !actual_.actors.contains(name) && desired_.former_names.contains(name);
    const auto found = actual_.actors.find(is_renamed ? desired_.former_names.at(name) : name);
    return found == actual_.actors.end() ? nullptr : &found->second;
  }

  /// How the actor can continue where `former` has stopped.
  std::string remedy_for(const metadata::actor_definition& actor, const std::string& former) const {
    const auto* stored = stored_version_of(actor.name);
    if (stored == nullptr && next_versions_.at(former) == nullptr && actual_.actors.at(former).inputs == actor.inputs)
      return "renamed_from continues at its offsets";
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

  /// A topic that has had records, and from which both sets of topics get theirs.
  result<std::optional<std::string>> find_common_origin(const topic_names& lost, const topic_names& gained) {
    for (const auto& [former, current] : std::views::cartesian_product(lost, gained))
      if (is_renamed_topic(former, current))
        return former;
    const auto handled = topology::origins_of(lost, actual_.actors);
    for (const auto& topic : topology::origins_of(gained, writers_)) {
      if (!handled.contains(topic) || !actual_.topics.contains(topic))
        continue;
      const auto ends = admin_.list_offsets(topic, admin_client::latest);
      if (!ends)
        return std::unexpected{ends.error()};
      if (std::ranges::any_of(*ends, [](const auto& end) { return end.second > offset{0}; }))
        return topic;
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
  std::map<std::string, metadata::actor_definition> writers_;
  std::map<std::string, metadata::actor_definition> planned_;
  /// By the name of a stored actor that the file declares. Null for one that it drops.
  std::map<std::string, const metadata::actor_definition*> next_versions_;
};

} // namespace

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
