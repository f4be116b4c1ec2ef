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

struct record_tally {
  std::int64_t records = 0;
  std::int64_t partitions = 0;
  std::int64_t not_uploaded = 0;

  std::string amount() const { return counted(records, "record") + " in " + counted(partitions, "partition"); }
  std::string backup_note() const {
    if (not_uploaded == 0)
      return {};
    return " Not yet uploaded to the object store, and so in no backup: " + counted(not_uploaded, "record") + '.';
  }
};

/// The records before the offsets `before`, where no_offset is the end of the log.
result<record_tally> tally_records(admin_client& client, const admin_client::topic_info& topic,
                                   const admin_client::partition_offsets& before) {
  auto starts = client.list_offsets(topic, admin_client::earliest);
  auto ends = starts ? client.list_offsets(topic, admin_client::latest) : starts;
  if (!ends)
    return fail(std::move(ends));
  auto count_from = [&](partition_id partition, offset from) -> std::int64_t {
    auto cut = before.find(partition);
    if (cut == before.end() || cut->second > (*ends)[partition]) // the broker refuses an offset beyond the end
      return 0;
    auto until = cut->second == no_offset ? (*ends)[partition] : cut->second;
    return std::max<std::int64_t>(until - std::max(from, (*starts)[partition]), 0);
  };
  record_tally tally;
  for (const auto& [partition, start] : *starts) {
    tally.records += count_from(partition, start);
    tally.partitions += count_from(partition, start) > 0;
  }
  if (tally.records > 0)
    for (const auto& one : uploading_partitions(client, topic.name))
      tally.not_uploaded += count_from(partition_id{one.partition_index}, offset{one.state.end_offset});
  return tally;
}

/// Retention deletes whole segments, whose bounds a client cannot see. So only a partition without a newer record is
/// known to lose its records at once. A segment spans at most `segment_ms`, which bounds the wait of the others.
result<discard_list> describe_expiry(admin_client& admin, const admin_client::topic_info& topic, timestamp_ms cutoff,
                                     std::optional<std::int64_t> segment_ms) {
  auto first_kept = admin.list_offsets(topic, cutoff);
  if (!first_kept)
    return fail(std::move(first_kept));
  auto without_newer = *first_kept;
  std::erase_if(without_newer, [](const auto& one) { return one.second != no_offset; });
  std::erase_if(*first_kept, [](const auto& one) { return one.second == no_offset; });
  const auto at_once = tally_records(admin, topic, without_newer);
  const auto later = at_once ? tally_records(admin, topic, *first_kept) : at_once;
  if (!later)
    return std::unexpected{later.error()};
  discard_list warnings;
  if (at_once->records > 0)
    warnings.push_back("Topic '" + topic.name + "' loses " + at_once->amount() + " at the next retention check."
                       + at_once->backup_note());
  if (later->records > 0)
    warnings.push_back(
        "Topic '" + topic.name + "' has " + later->amount()
        + " past that age, followed by newer ones. They stay until the newest record of their segment "
          "has expired too"
        + (segment_ms ? ", which takes up to " + config::format_duration(*segment_ms) + " (segment.ms)." : ".")
        + later->backup_note());
  return warnings;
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
  const auto segment_ms = metadata::to_int64(entry_named(before, "segment.ms").value.value_or(""));
  const auto warnings = admin.describe_topic(topic).and_then([&](const auto& found) {
    return describe_expiry(admin, found, timestamp_ms{now_ms - retention_ms}, segment_ms);
  });
  return warnings ? *warnings : uncounted(topic, warnings.error());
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
  const auto lost = tally_records(client, topic, before);
  if (!lost)
    return uncounted(topic.name, lost.error());
  if (lost->records == 0)
    return {};
  return {"Topic '" + topic.name + "' loses " + lost->amount() + '.' + lost->backup_note()};
}

} // namespace troupe::operations
