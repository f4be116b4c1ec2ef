// The file is a batch of metadata records, one topic_record without a name for each topic.
#include "actors/partition/features/caching/cached_topics.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/metadata/records.hpp"

#include <algorithm>

namespace troupe {

namespace {

constexpr std::size_t cached_topics_file_max_bytes = 64 * limits::mib;
/// What a message to the controller can list.
constexpr std::size_t listed_topics_max = 65'535;

/// Ascending, as they were written. Empty, which stands for every topic, if the file is damaged or lists too many.
std::vector<topic_id> topics_in(std::string_view file) {
  std::vector<topic_id> topics;
  if (auto records = metadata::decode(file); records && records->size() <= listed_topics_max)
    for (const auto& one : *records)
      if (const auto* topic = std::get_if<metadata::topic_record>(&one))
        topics.push_back(topic->id);
  return topics;
}

} // namespace

result<std::shared_ptr<cached_topics>> cached_topics::open(storage::file_system& files, const std::string& directory) {
  auto made = std::make_shared<cached_topics>(files, directory);
  auto file = storage::read_file(files, made->path(), cached_topics_file_max_bytes);
  if (!file && file.error() != errc::not_found)
    return fail(std::move(file));
  if (file) {
    made->left_unsynced_ = topics_in(*file);
    made->is_file_current_ = false;
  }
  return made;
}

bool cached_topics::was_left_unsynced(const topic_id& topic) const {
  return left_unsynced_ && (left_unsynced_->empty() || std::ranges::binary_search(*left_unsynced_, topic));
}

result<void> cached_topics::store(std::set<topic_id> wanted) {
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [name, holder] : holders_)
      wanted.insert(name.topic);
    if (is_file_current_ && wanted == permitted_)
      return {};
    is_file_current_ = false;
    std::erase_if(permitted_, [&wanted](const topic_id& topic) { return !wanted.contains(topic); });
  }
  if (auto written = write(wanted); !written)
    return written;
  const std::lock_guard lock{mutex_};
  permitted_ = std::move(wanted);
  is_file_current_ = true;
  return {};
}

result<void> cached_topics::write(const std::set<topic_id>& topics) {
  if (topics.empty()) {
    auto removed = files_.remove(path());
    return !removed && removed.error() != errc::not_found ? removed : files_.sync_directory(directory_);
  }
  std::vector<metadata::record> records;
  records.reserve(topics.size());
  for (const auto& topic : topics)
    records.emplace_back(metadata::topic_record{{}, topic});
  return storage::write_file_atomically(files_, path(), metadata::encode(records).view());
}

void cached_topics::forget(const topic_id& topic) {
  const std::lock_guard lock{mutex_};
  if (permitted_.erase(topic) == 0)
    return;
  is_file_current_ = false;
  auto first = holders_.lower_bound({topic, partition_id{0}});
  holders_.erase(first, std::find_if(first, holders_.end(), [&](const auto& one) { return one.first.topic != topic; }));
}

bool cached_topics::acquire(const topic_partition& name, const caf::actor_addr& holder) {
  const std::lock_guard lock{mutex_};
  if (is_closed_ || !permitted_.contains(name.topic))
    return false;
  holders_[name] = holder;
  return true;
}

void cached_topics::release(const topic_partition& name) {
  const std::lock_guard lock{mutex_};
  holders_.erase(name);
}

void cached_topics::abandon(const topic_partition& name) {
  const std::lock_guard lock{mutex_};
  if (auto found = holders_.find(name); found != holders_.end())
    found->second = nullptr;
}

bool cached_topics::is_held(const topic_partition& name) const {
  const std::lock_guard lock{mutex_};
  return holders_.contains(name);
}

std::vector<caf::actor_addr> cached_topics::close() {
  const std::lock_guard lock{mutex_};
  is_closed_ = true;
  std::vector<caf::actor_addr> running;
  for (const auto& [name, holder] : holders_)
    if (holder)
      running.push_back(holder);
  return running;
}

bool cached_topics::has_running_holders() const {
  const std::lock_guard lock{mutex_};
  return std::ranges::any_of(holders_, [](const auto& one) { return static_cast<bool>(one.second); });
}

} // namespace troupe
