#include "runtime/topology/discards.hpp"

#include "runtime/topology/builtin_plan.hpp"
#include "runtime/topology/kept_rows.hpp"

#include <algorithm>
#include <array>
#include <format>

namespace troupe::topology {

namespace {

constexpr std::array<std::pair<std::string_view, record_loss>, 4> losses_by_limit{{
    {"retention.ms", record_loss::old_records},
    {"retention.bytes", record_loss::excess_records},
    {"delete.retention.ms", record_loss::old_tombstones},
    {"min.compaction.lag.ms", record_loss::old_overwritten},
}};

bool lowers_limit(const config_transition& change) {
  // As unsigned, -1 (no limit) is the largest. An unknown limit counts as none.
  auto limit = [](const std::string& text) {
    return static_cast<std::uint64_t>(metadata::to_int64(text).value_or(-1));
  };
  return limit(change.to) < limit(change.from);
}

bool includes_policy(const std::string& policies, std::string_view policy) {
  return policies.find(policy) != std::string::npos;
}

bool gains_policy(const config_transition& change, std::string_view policy) {
  return change.key == "cleanup.policy" && includes_policy(change.to, policy) && !includes_policy(change.from, policy);
}

std::string option_value(const metadata::actor_definition& actor, std::string_view key) {
  const auto found = actor.options.find(key);
  return found == actor.options.end() ? "" : found->second;
}

metadata::actor_configs without_tuning(metadata::actor_configs options, const handler_traits& traits) {
  for (const auto key : traits.tuning_options)
    options.erase(std::string{key});
  return options;
}

/// Both versions have the same type, and keep state.
std::vector<std::string> discards_of_options(const actor_transition& change) {
  const auto& before = change.before.definition;
  const auto& after = change.after.definition;
  const auto old_traits = change.before.traits.value_or(handler_traits{});
  const auto& new_traits = *change.after.traits;
  const auto reset = "`troupe actor reset " + after.name + '`';
  std::vector<std::string> losses;
  if (old_traits.takes_timers && !new_traits.takes_timers)
    losses.emplace_back("it no longer has `expired`, so each timer that is still set fails when it is due");
  if (old_traits.writes_files && old_traits.retires && !new_traits.retires)
    losses.push_back("it abandons the lines that are not in a file yet; first stop its input, and wait until `troupe "
                     "actor describe "
                     + after.name + "` shows no open or sealed bytes");
  if (new_traits.reads_files && option_value(before, "path") != option_value(after, "path"))
    losses.emplace_back(
        "it leaves the unread lines of files that only the former path matches, and may read lines again "
        "from files that only the new one matches");
  if (const auto key = new_traits.key_option; !key.empty() && option_value(before, key) != option_value(after, key))
    losses.push_back(
        "its state, timers and dead letters, and the records that it has already read, keep their former keys; " + reset
        + " handles the input again");
  if (new_traits.state_depends_on_options
      && without_tuning(before.options, new_traits) != without_tuning(after.options, new_traits))
    losses.push_back(std::string{old_traits.has_windows ? "its open windows" : "its totals"}
                     + " were computed with other options; " + reset + " computes them again from the input");
  return losses;
}

} // namespace

std::optional<record_loss> discards_of(const config_transition& change) {
  for (const auto& [key, loss] : losses_by_limit)
    if (change.key == key && lowers_limit(change))
      return loss;
  const auto ages_by_timestamp = change.key == "retention.from" && change.from == "write" && change.to != "write";
  if (gains_policy(change, "delete") || ages_by_timestamp)
    return record_loss::beyond_retention;
  if (gains_policy(change, "compact"))
    return record_loss::overwritten_records;
  const auto was_on = metadata::to_flag(change.from);
  const auto is_on = metadata::to_flag(change.to);
  if (change.key == "remote.storage.enable" && was_on && !is_on)
    return record_loss::tiered_records;
  if (change.key == "remote.log.copy.disable" && !was_on && is_on && !change.is_tiered)
    return record_loss::backup;
  return std::nullopt;
}

std::vector<std::string> discards_of(const link_transition& change) {
  if (!change.kept_deleted || change.keeps_deleted)
    return {};
  return {"its mirrors lose the records and group offsets that the source has deleted"};
}

std::optional<std::string> discards_of(const growth_transition& change) {
  for (const auto& [name, actor] : change.actors)
    if (std::ranges::contains(actor.tables, change.topic))
      return std::format("actor {} reads {} as a table, where an old row in a key's former partition can outlive the "
                         "key's deletion; use a new topic instead",
                         name, change.topic);
  for (const auto& [name, actor] : change.actors) {
    if (actor.is_queue() || !std::ranges::contains(actor.inputs, change.topic))
      continue;
    if (const auto own = find_traits(change.traits, name);
        own ? !own->is_keyed() && (writes_rows(*own) || passes_records_on(*own))
            : !change.exists(metadata::changelog_topic(name)))
      return std::format("actor {0} can write the records of a key out of order; first stop the producers of {1}, run "
                         "`troupe actor wait {0}`, and let any delayed records and open calls of the actor end",
                         name, change.topic);
  }
  return std::nullopt;
}

std::vector<std::string> discards_of(const actor_transition& change) {
  const auto& [before, after] = change;
  if (before.traits && before.traits->is_stateless) // its changelog is left from an earlier definition
    return {};
  const auto drain = "first stop its input, run `troupe actor wait " + before.definition.name + '`';
  const auto becomes_stateless = after.traits && after.traits->is_stateless;
  const auto changes_type = before.definition.type != after.definition.type;
  if (changes_type && before.traits && !before.traits->deletion_note.empty())
    return {"the old type cannot clean up; run `troupe actor delete " + before.definition.name
            + " --delete-state` before this change, because then " + std::string{before.traits->deletion_note}};
  if (changes_type)
    return {
        std::string{becomes_stateless ? "the new type keeps no state, so" : "unless the new type reads the same state,"}
        + " it abandons its timers, delayed records, windows, open calls and forwarded records; " + drain
        + ", close its windows, and let its timers and delays end, which that command does not wait for"};
  if (becomes_stateless)
    return {"it no longer keeps state, so it abandons its state, its timers and the records that wait in its "
            "repartition topic, and outputs of a backlog can repeat; "
            + drain};
  return after.traits ? discards_of_options(change) : std::vector<std::string>{};
}

} // namespace troupe::topology
