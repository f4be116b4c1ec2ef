#include "actors/operations/tier/borrowed_objects.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/operations/tier/backup.hpp"
#include "runtime/tier/borrower.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t copy_poll_min_ms = 50;
constexpr std::int64_t copy_poll_max_ms = 1'000;

std::string lost_offsets_text(const admin_requests::tier_partition& one) {
  std::vector<std::pair<offset, offset>> ranges;
  for (std::size_t i = 0; i + 1 < one.lost_at_source.size(); i += 2)
    ranges.emplace_back(offset{one.lost_at_source[i]}, offset{one.lost_at_source[i + 1]});
  return tier::offset_ranges_text(ranges);
}

std::string copy_delay(const std::string& topic, const admin_requests::tier_partition& one) {
  const auto label = partition_label(topic, static_cast<std::size_t>(one.partition_index));
  if (!one.problem.empty())
    return label + " cannot use the object store: " + one.problem;
  return label + (one.has_report ? " makes no progress" : " has no leader that responds");
}

class copy_watch {
public:
  /// Returns whether anything has advanced since the last call.
  bool review(const admin_requests::tier_overview& overview, const std::set<std::string>& topics) {
    outcome = {.is_detached = overview.is_detached};
    uncopied_bytes = 0;
    if (outcome.is_detached)
      return false;
    std::map<std::pair<std::string, std::int32_t>, std::int64_t> left;
    for (const auto& name : topics) {
      const auto found = overview.topics.find(name);
      if (found == overview.topics.end() || found->second.error_code != 0) {
        outcome.stalled[name] = "the brokers do not describe it";
        continue;
      }
      for (const auto& one : found->second.partitions)
        if (is_pending(name, one))
          left[{name, one.partition_index}] = one.uncopied_bytes;
    }
    for (auto& topic : borrowing_topics(overview))
      if (!topic.is_copying)
        outcome.not_copying.push_back(std::move(topic));
    return note_progress(left);
  }

  copy_outcome outcome;
  std::int64_t uncopied_bytes = 0;

private:
  bool is_pending(const std::string& topic, const admin_requests::tier_partition& one) {
    if (!one.is_copying)
      return false;
    if (!one.lost_at_source.empty()) {
      outcome.lost[topic][static_cast<std::size_t>(one.partition_index)] = lost_offsets_text(one);
      return false;
    }
    uncopied_bytes += one.uncopied_bytes;
    if (!outcome.stalled.contains(topic) || !one.problem.empty())
      outcome.stalled[topic] = copy_delay(topic, one);
    return true;
  }

  // The count starts higher again under a new leader, so any change is progress.
  bool note_progress(std::map<std::pair<std::string, std::int32_t>, std::int64_t>& left) {
    const auto has_changed = left != left_;
    left_.swap(left);
    return has_changed;
  }

  std::map<std::pair<std::string, std::int32_t>, std::int64_t> left_; ///< the bytes of each partition that is copying
};

} // namespace

std::vector<borrowing_topic> borrowing_topics(const admin_requests::tier_overview& overview) {
  std::vector<borrowing_topic> found;
  for (const auto& [name, topic] : overview.topics) {
    if (std::ranges::none_of(topic.partitions, &admin_requests::tier_partition::is_borrowing))
      continue;
    auto& sum = found.emplace_back(borrowing_topic{name});
    for (const auto& one : topic.partitions) {
      if (!one.is_borrowing)
        continue;
      sum.is_copying = sum.is_copying && one.is_copying;
      sum.uncopied_bytes += one.uncopied_bytes;
      sum.remote_bytes += one.state.size_bytes;
    }
  }
  return found;
}

std::string borrowing_text(const borrowing_topic& topic) {
  if (!topic.is_copying)
    return "topic '" + topic.name + "' borrows objects from the topic that it was restored from; once the upgrade to "
           + "0.9.0 is finalized, `troupe tier copy --topic " + topic.name + "` makes it independent of that";
  auto text = "topic '" + topic.name + "' is still copying the objects of the topic that it was restored from";
  if (topic.uncopied_bytes > 0) // a leader that has not begun cannot tell
    text += "; up to " + bytes_for_people(static_cast<double>(topic.uncopied_bytes)) + " are left";
  return text;
}

result<void> request_copy(admin_client& admin, const std::string& topic) {
  wire::restore_topic_request request{topic};
  request.copies_borrowed = true;
  return admin_requests::restore_topic(admin, std::move(request));
}

copy_outcome await_copies(admin_client& admin, const std::set<std::string>& topics, std::int64_t stall_timeout_ms,
                          progress_sink& shown) {
  copy_watch watch;
  poll_timer stalled{&admin, stall_timeout_ms};
  for (auto pause_ms = copy_poll_min_ms; !topics.empty();
       pause_ms = std::min(pause_ms + copy_poll_min_ms, copy_poll_max_ms)) {
    const auto overview = admin_requests::describe_tiers(admin, std::vector<std::string>{topics.begin(), topics.end()});
    if (!overview) {
      for (const auto& name : topics)
        watch.outcome.stalled[name] = sentence_of(overview.error());
    } else if (watch.review(*overview, topics)) {
      stalled.restart();
    }
    if (watch.outcome.stalled.empty() || stalled.has_expired())
      break;
    shown.show([&] {
      return "copying the objects of " + counted(watch.outcome.stalled.size(), "topic") + ": up to "
             + bytes_for_people(static_cast<double>(watch.uncopied_bytes)) + " left";
    });
    stalled.pause(pause_ms);
  }
  return std::move(watch.outcome);
}

std::string lost_at_source_text(const std::string& topic, std::size_t partition, const std::string& offsets) {
  return "offsets " + offsets + " of " + partition_label(topic, partition)
         + " could not be copied, because the source's objects are missing or damaged: put them back, or give those "
           "records up with `troupe tier repair --topic "
         + topic + '`';
}

std::string stalled_copy_text(const std::string& topic, const std::string& reason) {
  return "topic '" + topic + "' has not copied all its objects from its source yet, and goes on trying: " + reason;
}

} // namespace troupe::operations
