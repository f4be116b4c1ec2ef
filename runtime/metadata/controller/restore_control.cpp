#include "runtime/metadata/controller/restore_control.hpp"

#include "runtime/metadata/link_queries.hpp"
#include "runtime/metadata/restore_holds.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/metadata/topic_traits.hpp"

namespace troupe::metadata {

namespace {

error check_held_entry(std::string_view entry) {
  if (entry == held_cluster_entry)
    return {};
  if (entry.starts_with(held_actor_prefix))
    return check_topic_name(entry.substr(held_actor_prefix.size()));
  if (!entry.starts_with(held_topic_prefix))
    return {errc::invalid_request, "a restore can hold only 'topic NAME', 'actor NAME' or 'cluster'"};
  const auto name = entry.substr(held_topic_prefix.size());
  if (!traits_of(name).is_restorable)
    return {errc::invalid_request, "a restore cannot hold the internal topic " + std::string{name}};
  return check_topic_name(name);
}

} // namespace

fencing_reply restore_control::decide(const alter_restore_holds& what) {
  if (image().level() < metadata_level::recorded_restores)
    return {{errc::unsupported_version,
             "recording a restore requires metadata.version 16: " + std::string{finalize_upgrade_hint}}};
  if (!what.held.empty() && (what.command.empty() || what.command.size() > restore_command_max_bytes))
    return {{errc::invalid_request,
             "the command of a restore must have 1 to " + std::to_string(restore_command_max_bytes) + " bytes"}};
  const auto& holds = image().restore_holds();
  const std::set<std::string> held{what.held.begin(), what.held.end()};
  std::vector<record> records;
  auto count = holds.size();
  for (const auto& entry : held) {
    if (auto wrong = check_held_entry(entry); wrong != errc::none)
      return {std::move(wrong)};
    const auto* known = holds.find(entry);
    if (known != nullptr && known->command == what.command)
      continue;
    // A restore that takes an entry over keeps its reports, because the topic has refused writes all the time.
    auto hold = known != nullptr ? *known : restore_hold{.token = into().random().next()};
    hold.command = what.command;
    count += known == nullptr ? 1 : 0;
    records.emplace_back(restore_hold_record{entry, std::move(hold)});
  }
  if (count > restore_holds_max)
    return {{errc::policy_violation,
             "restores can hold at most " + std::to_string(restore_holds_max) + " topics and actors at a time"}};
  for (const auto& entry : std::set<std::string>{what.released.begin(), what.released.end()})
    if (holds.find(entry) != nullptr && !held.contains(entry))
      records.emplace_back(restore_hold_record{entry, std::nullopt});
  add(std::move(records));
  return {};
}

fencing_reply restore_control::decide(const report_empty_partitions& what) {
  const auto* topic = image().find_topic(what.topic);
  const auto* known = topic != nullptr ? find_topic_hold(image(), topic->name) : nullptr;
  if (known == nullptr || known->token != what.token)
    return {{errc::invalid_request, "the topic was deleted, or its restore has ended"}};
  if (topic->is_mirror()) // a hold does not stop its link
    return {read_only_error(topic->name, topic->mirror->link)};
  std::set<partition_id> empty;
  if (known->checked_topic == topic->id)
    empty.insert(known->empty_partitions.begin(), known->empty_partitions.end());
  for (const auto& [id, epoch] : what.partitions) {
    const auto* state = topic->find_partition(id);
    if (state == nullptr || state->leader != what.node || state->leader_epoch != epoch)
      return {{errc::fenced_leader_epoch, "partition " + std::to_string(id.value()) + " has another leader now"}};
    if (state->tier->end > offset{0})
      return {{errc::policy_violation, "partition " + std::to_string(id.value()) + " has had records"}};
    empty.insert(id);
  }
  auto hold = *known;
  hold.checked_topic = topic->id;
  hold.empty_partitions.assign(empty.begin(), empty.end());
  if (hold != *known)
    add({restore_hold_record{held_topic_entry(topic->name), std::move(hold)}});
  return {};
}

void restore_control::remove_unused(const std::string& name) {
  const auto* unused = image().find_topic(name);
  if (unused != nullptr && is_replaceable(image(), *unused) && !unused->is_mirror()
      && !config().defaults.is_registry_topic(unused->name))
    add({remove_topic_record{unused->id}});
}

} // namespace troupe::metadata
