#include "tests/simulation/links/link_audit.hpp"

#include "runtime/metadata/link_settings.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "tests/simulation/links/link_clients.hpp"
#include "tests/simulation/links/link_workload.hpp"

#include <spdlog/fmt/fmt.h>

namespace troupe::simulation::cluster {

namespace {

/// Each check returns what is wrong, or an empty string.
class link_audit {
public:
  link_audit(driver& runs, link_checker& link, link_phase phase) : driver_(runs), link_(link), phase_(phase) {}

  std::string run() {
    std::vector<metadata::topic_ptr> topics;
    source_->for_each_topic([&](const metadata::topic& topic) {
      if (!topic.name.starts_with("__") && !metadata::name_filter{{unlinked_topics}}.matches(topic.name))
        topics.push_back(source_->share_topic(topic.id));
    });
    if (auto topic = link_.copied_again_unasked(); !topic.empty())
      return "the mirror of " + topic + " was deleted and copied again, and no command said so";
    for (const auto& topic : topics)
      if (auto wrong = check_topic(*topic); !wrong.empty())
        return wrong;
    std::vector<std::string> groups{committing_groups.begin(), committing_groups.end()};
    for (const auto* id : linked_transactional_ids)
      groups.push_back(link_.source.drawn.own(id));
    for (const auto& group : groups)
      if (auto wrong = check_group(group); !wrong.empty())
        return fmt::format("group {} {}", group, wrong);
    for (const auto& [where, end] : phase_ == link_phase::mirroring ? ends_ : decltype(ends_){})
      link_.acknowledged_end[where] = end;
    return {};
  }

  std::uint64_t records_compared = 0;

private:
  std::string check_topic(const metadata::topic& topic) {
    const auto* copy = mirror_->find_topic(topic.name);
    auto is_copied = copy && copy->mirror && copy->mirror->link == link_.name;
    if (phase_ == link_phase::mirroring && is_copied && topic.configs.contains(changing_config)
        && (!copy->configs.contains(changing_config)
            || copy->configs.at(changing_config) != topic.configs.at(changing_config)))
      return topic.name + " does not have the source's " + changing_config;
    for (place where{topic.name, 0}; where.partition < std::ssize(topic.partitions); ++where.partition) {
      const auto* state = is_copied ? copy->find_partition(partition_id{where.partition}) : nullptr;
      auto may_be_missing =
          phase_ == link_phase::failed_over || (phase_ == link_phase::promoted && link_.acknowledged_end[where] == 0);
      if (auto wrong = state ? check_partition(where, *state) : (may_be_missing ? "" : "is not mirrored");
          !wrong.empty())
        return where.to_string() + " " + wrong;
    }
    return {};
  }

  std::string check_partition(const place& where, const metadata::partition& state) {
    auto source = driver_.read_log(link_.source, where);
    if (!source || source->stable < source->end)
      return "cannot be read to its end at the source";
    const auto& configs = source_->find_topic(where.topic)->configs;
    copy_rules rules{configs.contains("cleanup.policy") && configs.at("cleanup.policy").starts_with("compact")};
    if (phase_ != link_phase::mirroring)
      rules.promoted_at = state.mirror->promoted_at.value();
    rules.is_lost_at_source = [&](std::int64_t at) {
      return driver_.world.records.is_gap(link_.source.drawn.name, where, at);
    };
    // A disaster took the record before the topic became a mirror, and the failback has said that it does not return.
    rules.is_lost_at_mirror = [&](std::int64_t at) {
      return driver_.world.records.is_gap(link_.mirror.drawn.name, where, at)
             && std::ranges::any_of(link_.named_gaps[where],
                                    [at](auto gap) { return gap.first <= at && at < gap.second; });
    };
    ends_[where] = std::min(source->end, rules.promoted_at);
    if (auto wrong = check_promotion(where, *source, rules.promoted_at); !wrong.empty())
      return wrong;
    if (auto wrong = find_foreign_record(*source, link_.seen[where], rules);
        !wrong.empty() && !link_.may_diverge(where))
      return "was read earlier: it " + wrong;
    // Only a leader reads from the store.
    for (auto replica : state.tier->is_tiered() ? std::vector{state.leader} : state.replicas) {
      auto mirror = driver_.read_log(link_.mirror, where, replica);
      if (auto wrong = mirror ? check_replica(where, *source, *mirror, rules) : "cannot be read"; !wrong.empty())
        return fmt::format("on node {} {}", replica.value(), wrong);
    }
    return {};
  }

  std::string check_promotion(const place& where, const log_copy& source, std::int64_t promoted_at) {
    if (phase_ != link_phase::mirroring && (promoted_at < 0 || promoted_at > source.end))
      return fmt::format("was promoted at {}, and the source ends at {}", promoted_at, source.end);
    if (phase_ != link_phase::promoted)
      return {};
    auto acknowledged_end = link_.acknowledged_end[where];
    if (promoted_at < acknowledged_end)
      return fmt::format("was promoted at {}, but the source had acknowledged {}", promoted_at, acknowledged_end);
    for (const auto& [at, entry] : source.committed)
      if (at < acknowledged_end && source.decided_at(at, entry) >= promoted_at)
        return fmt::format("was promoted at {}, before the commit of offset {}", promoted_at, at);
    return {};
  }

  std::string check_replica(const place& where, const log_copy& source, const log_copy& mirror,
                            const copy_rules& rules) {
    auto is_mirroring = phase_ == link_phase::mirroring;
    if (is_mirroring ? mirror.end != source.end : mirror.end < rules.promoted_at)
      return fmt::format("ends at {} instead of {}", mirror.end, ends_[where]);
    if (mirror.stable < mirror.end)
      return fmt::format("has its last stable offset at {}, below its end at {}", mirror.stable, mirror.end);
    if ((mirror.start > link_.deleted_until[where] && !link_.may_start_anywhere(where.topic))
        || (is_mirroring && !driver_.drawn.link->keeps_deleted && mirror.start < source.start))
      return fmt::format("starts at {}, and the source at {}", mirror.start, source.start);
    records_compared += mirror.uncommitted.size();
    for (auto find : {find_foreign_record, find_missing_record})
      if (auto wrong = find(source, mirror, rules); !wrong.empty())
        return wrong;
    return check_own_records(where, mirror, rules);
  }

  std::string check_own_records(const place& where, const log_copy& mirror, const copy_rules& rules) {
    for (const auto& [at, entry] : link_.own_records[where]) {
      if (where.topic == expiring_topic && at < mirror.start)
        continue;
      auto found = mirror.committed.find(at);
      if (at < rules.promoted_at
          || (found != mirror.committed.end() ? found->second.value != entry.value
                                              : !mirror.delivers(at, entry.key, rules.is_compacted)))
        return fmt::format("has lost {} at {}, which was written after the promotion", entry.to_string(), at);
    }
    auto is_own = [this](const log_entry& entry) {
      return entry.what == log_entry::kind::abort || entry.value.value_or("").starts_with(link_.mirror.drawn.name)
             || entry.key.find("__troupe_highest_id") != std::string::npos; // the registry skips ids
    };
    for (auto one = mirror.uncommitted.lower_bound(rules.promoted_at); one != mirror.uncommitted.end(); ++one)
      if (const auto& entry = one->second; !is_own(entry))
        return fmt::format("has the source's {} at {}, after its promotion", entry.to_string(), one->first);
    return {};
  }

  std::optional<group_offsets> read_group(site& at, const std::string& group) {
    auto response = driver_.client_at(at).ask<wire::offset_fetch_response>(
        {blocking_client::coordinator_of(metadata::offsets_topic_name, group), offsets_version, offsets_version},
        offsets_request(group), first_error);
    return response ? std::optional{offsets_in(*response)} : std::nullopt;
  }

  std::string check_group(const std::string& group) {
    auto source = read_group(link_.source, group);
    auto mirror = read_group(link_.mirror, group);
    if (!source || !mirror)
      return "cannot be read";
    if (group == moving_group && link_.is_moving)
      return link_.has_moved && (*mirror)[{linked_topic, 0}].note != moved_note ? "has lost its own commit" : "";
    for (const auto& [where, end] : ends_) {
      const auto& original = (*source)[where];
      const auto& copy = (*mirror)[where];
      auto is_equal = copy.at == std::min(original.at, end) && copy.note == original.note;
      // A commit that was never acknowledged may have arrived after the promotion.
      auto is_recent = !copy.note.empty() && std::atoll(copy.note.c_str()) >= link_.last_commits[group];
      auto is_good = phase_ == link_phase::failed_over
                         ? copy.at <= end
                         : is_equal || (phase_ == link_phase::promoted && is_recent && copy.at <= end);
      if (!is_good && original.at >= 0)
        return fmt::format("has offset {} ('{}') for {}, which ends at {}; the source has {} ('{}')", copy.at,
                           copy.note, where.to_string(), end, original.at, original.note);
    }
    return {};
  }

  driver& driver_;
  link_checker& link_;
  link_phase phase_;
  metadata::image_ptr source_ = link_.source.faults.newest();
  metadata::image_ptr mirror_ = link_.mirror.faults.newest();
  std::int64_t give_up_at_ms_ = driver_.world.clock.ms() + 30'000;
  std::map<place, std::int64_t> ends_; ///< of what was copied
};

} // namespace

std::string audit_link(driver& runs, link_checker& link, link_phase phase, std::uint64_t& records_compared) {
  link_audit audit{runs, link, phase};
  auto wrong = audit.run();
  if (wrong.empty()) {
    records_compared += audit.records_compared;
    link.seen.clear();
  }
  return wrong;
}

} // namespace troupe::simulation::cluster
