#include "actors/kafka/handlers/idle_partitions.hpp"

namespace troupe::kafka {

idle_partitions::entry* idle_partitions::find(const topic_partition& partition, const question& asked) {
  auto found = entries_.find(partition);
  return found != entries_.end() && found->second.asked == asked && *found->second.mark ? &found->second : nullptr;
}

bool idle_partitions::is_drained(const topic_partition& partition, const std::string& group) const {
  auto found = shares_.find(partition);
  return found != shares_.end() && found->second.group == group && *found->second.mark;
}

// A fetch that does not wait could be answered before a wake-up that is already in the mailbox.
std::uint64_t idle_partitions::watcher_for(const wire::fetch_request& request) {
  static std::atomic<std::uint64_t> last_watcher{0};
  if (auto wanted = std::tie(request.session_id, request.isolation_level, request.rack_id);
      watcher_ == 0 || watched_for_ != wanted) {
    watched_for_ = wanted;
    watcher_ = ++last_watcher;
  }
  return request.max_wait_ms > 0 && request.min_bytes > 0 ? watcher_ : 0;
}

void idle_partitions::on_view(const metadata::metadata_image& image) {
  watcher_ = 0;
  share_session.reset();
  auto is_deleted = [&](const auto& one) { return !image.find_topic(one.first.topic); };
  std::erase_if(entries_, is_deleted);
  std::erase_if(shares_, is_deleted);
}

partition_news idle_partitions::on_wakeup(const fetch_wakeup& wakeup, fetch_session_cache* sessions) {
  partition_news news{wakeup.partition, wakeup.tag, {}, 0, {}};
  if (share_session && share_session->fetched.contains(wakeup.partition))
    share_session->awake.insert(wakeup.partition);
  auto found = entries_.find(wakeup.partition);
  if (found == entries_.end() || *found->second.mark)
    return news;
  news.waiter = found->second.waiter;
  news.session_id = found->second.session_id;
  if (sessions && found->second.in_session)
    news.resumed = sessions->resume(news.session_id, *found->second.in_session, found->second.watcher);
  entries_.erase(found);
  return news;
}

} // namespace troupe::kafka
