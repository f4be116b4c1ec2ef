#include "actors/operations/discards.hpp"

#include "actors/admin_client/start_point.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/number_text.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/clock.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/metadata/configs/config_option.hpp"
#include "runtime/topology/discards.hpp"

#include <algorithm>

namespace troupe::operations {

namespace {

using config_list = std::vector<admin_client::config_entry>;

admin_client counting_client(const admin_client& admin) {
  return admin_client{admin.access(), {.timeout_ms = 1'500, .retry_backoff_ms = 1'500}};
}

admin_client::config_entry entry_named(const config_list& configs, const std::string& name) {
  auto found = std::ranges::find(configs, name, &admin_client::config_entry::name);
  return found == configs.end() ? admin_client::config_entry{} : *found;
}

/// `limit` is the config's new value, if that is a number.
std::string describe_loss(topology::record_loss loss, std::int64_t limit) {
  using enum topology::record_loss;
  switch (loss) {
  case old_records:
    return "records older than " + config::format_duration(limit);
  case excess_records:
    return "the oldest records of a partition beyond " + config::format_size(limit);
  case old_tombstones:
    return "tombstones older than " + config::format_duration(limit);
  case old_overwritten:
    return "overwritten records older than " + config::format_duration(limit);
  case beyond_retention:
    return "records beyond the retention limits, even the last one of a key";
  case overwritten_records:
    return "all records but the last one of each key";
  case tiered_records:
    return "the records that are only in the object store";
  case backup:
    return "the objects of the topic's backup";
  }
  return "records";
}

/// What a config discards with the value `after`, and keeps so far; empty if nothing.
std::string discarded_by(const std::string& name, const std::string& after, const config_list& configs) {
  auto before = entry_named(configs, name).value.value_or("");
  std::string_view key = name;
  for (std::string_view prefix : {"log.", "cleaner."}) // a broker's default for its topics
    if (key.starts_with(prefix))
      key.remove_prefix(prefix.size());
  const auto is_tiered = metadata::to_flag(entry_named(configs, "remote.storage.enable").value.value_or(""));
  const auto loss = topology::discards_of(topology::config_transition{key, before, after, is_tiered});
  return loss ? describe_loss(*loss, metadata::to_int64(after).value_or(0)) : std::string{};
}

/// The cluster lists only its overrides, so a broker supplies the other values. What follows a reset stays unknown.
result<config_list> configs_in_effect(admin_client& admin, const admin_client::resource& of) {
  auto configs = admin.describe_configs(of);
  if (!configs || !of.name.empty())
    return configs;
  for (auto& entry : *configs)
    entry.inherited.reset();
  if (auto brokers = admin.live_brokers(); brokers && !brokers->empty())
    for (auto& entry : admin.describe_configs({of.type, std::to_string(brokers->front())}).value_or(config_list{})) {
      if (entry.source == admin_client::config_source::broker)
        entry.value = entry.inherited;
      entry.inherited = entry.value;
      configs->push_back(std::move(entry));
    }
  return configs;
}

/// A refused lookup means that the change is refused too.
discard_list uncounted(const std::string& topic, const error& why) {
  if (why == errc::not_found || why == errc::topic_authorization_failed || why == errc::permission_denied
      || why == errc::invalid_topic)
    return {};
  return {"Topic '" + topic + "' may lose records, which cannot be counted: " + why.detail};
}

discard_list discards_before(admin_client& admin, const std::string& name, const admin_requests::start_point& where) {
  auto topic = admin.describe_topic(name);
  auto before = topic.and_then([&](const auto& found) { return admin_requests::resolve_start(admin, found, where); });
  return before ? record_discards(admin, *topic, *before) : uncounted(name, before.error());
}

/// Of the partitions that upload to the object store.
std::vector<admin_requests::tier_partition> uploading_partitions(admin_client& admin, const std::string& topic) {
  auto partitions = admin_requests::describe_tiers(admin, std::vector{topic})
                        .value_or(admin_requests::tier_overview{})
                        .topics[topic]
                        .partitions;
  std::erase_if(partitions,
                [](const admin_requests::tier_partition& one) { return one.state.kind == 0 && !one.has_report; });
  return partitions;
}

/// The records that the topic's retention.ms no longer covers after the changes.
discard_list expired_by(admin_client& admin, const std::string& topic, const admin_client::config_changes& changes,
                        const config_list& before) {
  auto after = [&](const std::string& name) {
    auto entry = entry_named(before, name);
    auto change = std::ranges::find(changes, name, &admin_client::config_changes::value_type::first);
    return (change == changes.end() ? entry.value : change->second ? change->second : entry.inherited).value_or("");
  };
  auto retention_ms = metadata::to_int64(after("retention.ms")).value_or(-1);
  auto now_ms = system_clock{}.wall().value();
  if (retention_ms < 0 || retention_ms > now_ms || after("cleanup.policy").find("delete") == std::string::npos
      || (discarded_by("retention.ms", after("retention.ms"), before).empty()
          && discarded_by("cleanup.policy", after("cleanup.policy"), before).empty()))
    return {};
  return discards_before(admin, topic, {admin_requests::start_point::kind::at_time, now_ms - retention_ms});
}

} // namespace

discard_list discard_warnings(const admin_client::config_changes& changes, const config_list& before) {
  discard_list warnings;
  for (const auto& [name, value] : changes) {
    auto entry = entry_named(before, name);
    auto after = value ? value : entry.inherited;
    auto worst = name.ends_with("policy") ? "compact,delete" : "0";
    auto lost = discarded_by(name, after.value_or(worst), before);
    if (!lost.empty() && after)
      warnings.push_back(name + "=" + *after + " discards " + lost + ". They cannot be restored.");
    else if (!lost.empty() && entry.source <= admin_client::config_source::cluster) // it has an override to remove
      warnings.push_back("Resetting " + name
                         + " discards records if the default keeps fewer. They cannot be restored.");
  }
  return warnings;
}

discard_list new_topic_warnings(const admin_client::config_changes& configs) {
  auto usual = [](const char* name, std::string value) {
    admin_client::config_entry entry;
    entry.name = name;
    entry.value = std::move(value);
    return entry;
  };
  return discard_warnings(configs,
                          {usual("retention.ms", "60000"), usual("retention.bytes", std::to_string(limits::mib)),
                           usual("cleanup.policy", "compact,delete")});
}

discard_list config_discards(const admin_client& admin, const admin_client::resource& of,
                             const admin_client::config_changes& changes) {
  auto client = counting_client(admin);
  auto before = configs_in_effect(client, of);
  if (!before && !admin_requests::is_unavailable(before.error()))
    return {};
  auto warnings = discard_warnings(changes, before.value_or(config_list{})); // unknown limits count as unlimited
  if (before && of.type == admin_client::resource_type::topic)
    std::ranges::move(expired_by(client, of.name, changes, *before), std::back_inserter(warnings));
  return warnings;
}

discard_list valid_config_discards(admin_client& admin, const admin_client::resource& of,
                                   const admin_client::config_changes& changes) {
  auto warnings = changes.empty() ? discard_list{} : config_discards(admin, of, changes);
  if (warnings.empty())
    return warnings;
  auto valid = admin.alter_configs(of, changes, true).and_then(&admin_client::outcome::to_result);
  return valid || admin_requests::is_unavailable(valid.error()) ? warnings : discard_list{};
}

discard_list topic_discards(const admin_client& admin, const std::string& topic) {
  auto client = counting_client(admin);
  return discards_before(client, topic, {admin_requests::start_point::kind::at_offset, no_offset.value()});
}

discard_list record_discards(const admin_client& admin, const admin_client::topic_info& topic,
                             const admin_client::partition_offsets& before) {
  auto client = counting_client(admin);
  auto starts = client.list_offsets(topic, admin_client::earliest);
  auto ends = starts ? client.list_offsets(topic, admin_client::latest) : starts;
  if (!ends)
    return uncounted(topic.name, ends.error());
  auto count_from = [&](partition_id partition, offset from) -> std::int64_t {
    auto cut = before.find(partition);
    if (cut == before.end() || cut->second > (*ends)[partition]) // the broker refuses an offset beyond the end
      return 0;
    auto until = cut->second == no_offset ? (*ends)[partition] : cut->second;
    return std::max<std::int64_t>(until - std::max(from, (*starts)[partition]), 0);
  };
  std::int64_t records = 0;
  std::int64_t partitions = 0;
  for (const auto& [partition, start] : *starts) {
    records += count_from(partition, start);
    partitions += count_from(partition, start) > 0;
  }
  if (records == 0)
    return {};
  auto text = "Topic '" + topic.name + "' loses " + counted(records, "record") + " in "
              + counted(partitions, "partition") + '.';
  std::int64_t pending = 0;
  for (const auto& one : uploading_partitions(client, topic.name))
    pending += count_from(partition_id{one.partition_index}, offset{one.state.end_offset});
  if (pending > 0)
    text += " Not yet uploaded to the object store, and so in no backup: " + counted(pending, "record") + '.';
  return {text};
}

} // namespace troupe::operations
