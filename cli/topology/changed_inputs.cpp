#include "cli/topology/changed_inputs.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "runtime/topology/record_origins.hpp"

#include <algorithm>
#include <format>

namespace troupe::command {

namespace {

using topic_names = std::vector<std::string>;

topic_names inputs_only_of(const metadata::actor_definition& actor, const metadata::actor_definition* other) {
  auto topics = actor.inputs;
  if (other != nullptr)
    std::erase_if(topics, [&](const std::string& topic) { return std::ranges::contains(other->inputs, topic); });
  return topics;
}

/// Two sinks of one type may write to the same place.
bool share_destination(const metadata::actor_definition& a, const metadata::actor_definition& b) {
  if (a.outputs.empty() && b.outputs.empty())
    return a.type == b.type;
  return std::ranges::find_first_of(a.outputs, b.outputs) != a.outputs.end();
}

class input_review {
public:
  input_review(admin_client& admin, const topology::desired_state& desired, const topology::cluster_state& actual)
      : admin_(admin), desired_(desired), actual_(actual), writers_(actual.actors) {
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
    for (const auto& [name, next] : next_versions_) {
      const auto& former = actual_.actors.at(name);
      if (&former != before && !share_destination(former, after))
        continue;
      if (before == nullptr && next == nullptr && former.type == after.type && former.inputs.empty()
          && after.inputs.empty())
        what.discard(std::format("it reads again whatever actor {} has read too; renamed_from continues where that "
                                 "one has stopped",
                                 name));
      const auto repeated = find_common_origin(inputs_only_of(former, next), inputs_only_of(after, before));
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
    const auto drain =
        std::format("to continue where that has stopped, stop the producers, run `troupe actor wait {}`", former);
    const auto skip = std::format("`troupe group reset-offsets {} -t NEW_INPUT --to end`", actor.name);
    if (stored_version_of(actor.name) != nullptr)
      return std::format("{}, pause {}, apply, and once the actors before it have caught up, run {}", drain, actor.name,
                         skip);
    if (next_versions_.at(former) == nullptr)
      return "renamed_from continues at its offsets";
    return std::format("{}, create {} with an empty topic as its input, pause it, apply, and run {}", drain, actor.name,
                       skip);
  }

  /// A topic that has had records, and from which both sets of topics get theirs.
  result<std::optional<std::string>> find_common_origin(const topic_names& lost, const topic_names& gained) {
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
    const auto remedy = std::format("first stop the producers, and run `troupe actor wait {}`", actor.name);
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
