// The file is a batch of metadata records: one topic_record without a name for each topic, and a cluster_record with
// the boot and mount in which the spool is complete. Version 0.3.0 ignores that record and writes none, so its file
// voids the spool.
#include "actors/partition/features/caching/cached_topics.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/metadata/records.hpp"

#include <algorithm>

namespace troupe {

namespace {

constexpr std::size_t cached_topics_file_max_bytes = 64 * limits::mib;
/// What a message to the controller can list.
constexpr std::size_t listed_topics_max = 65'535;

/// In place of a boot id: the spool was synced.
constexpr auto every_boot = "synced";
/// Likewise: it is not complete, or the boot is unknown.
constexpr auto no_boot = "none";

} // namespace

result<std::shared_ptr<cached_topics>> cached_topics::open(storage::file_system& files, const std::string& directory,
                                                           const storage::spool_options& options) {
  auto made = std::make_shared<cached_topics>(files, directory, options);
  auto file = storage::read_file(files, made->path(), cached_topics_file_max_bytes);
  if (!file && file.error() != errc::not_found)
    return fail(std::move(file));
  if (auto recovered = file ? made->recover(*file) : files.remove_all(made->spool_path()); !recovered)
    return fail(std::move(recovered));
  return made;
}

result<void> cached_topics::recover(std::string_view file) {
  std::set<topic_id> topics;
  std::optional<std::string> boot;
  for (const auto& one : metadata::decode(file).value_or(std::vector<metadata::record>{}))
    if (const auto* topic = std::get_if<metadata::topic_record>(&one))
      topics.insert(topic->id);
    else if (const auto* named = std::get_if<metadata::cluster_record>(&one))
      boot = named->cluster_id;
  is_file_current_ = false;
  auto is_whole = boot ? spool_.recover() : files_.remove_all(spool_path()).transform([] { return false; });
  if (!is_whole)
    return fail(std::move(is_whole));
  for (const auto& name : spool_.partitions())
    holders_[name] = nullptr;
  auto is_same_boot = boot == every_boot || boot == files_.mount_id(directory_);
  if (is_same_boot && *is_whole)
    return {};
  left_unsynced_.emplace(); // empty stands for every topic
  if (topics.size() <= listed_topics_max)
    left_unsynced_->assign(topics.begin(), topics.end());
  // The next start would not see the damage, and the controller may not have heard of it by then.
  return is_same_boot ? write(topics, no_boot) : result<void>{};
}

bool cached_topics::was_left_unsynced(const topic_id& topic) const {
  return left_unsynced_ && (left_unsynced_->empty() || std::ranges::binary_search(*left_unsynced_, topic));
}

result<void> cached_topics::store(std::set<topic_id> wanted) {
  spool_.allow_growth();
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [name, holder] : holders_)
      wanted.insert(name.topic);
    if (is_file_current_ && wanted == permitted_)
      return {};
    is_file_current_ = false;
    std::erase_if(permitted_, [&wanted](const topic_id& topic) { return !wanted.contains(topic); });
  }
  auto boot = files_.mount_id(directory_);
  if (auto written = write(wanted, boot.empty() ? no_boot : boot); !written)
    return written;
  const std::lock_guard lock{mutex_};
  permitted_ = std::move(wanted);
  is_file_current_ = true;
  return {};
}

result<void> cached_topics::write(const std::set<topic_id>& topics, const std::string& boot) {
  if (topics.empty()) {
    spool_.trim();
    auto removed = files_.remove(path());
    return !removed && removed.error() != errc::not_found ? removed : files_.sync_directory(directory_);
  }
  std::vector<metadata::record> records{metadata::cluster_record{boot}};
  for (const auto& topic : topics)
    records.emplace_back(metadata::topic_record{{}, topic});
  return files_.make_directory(spool_path()).and_then([&] {
    return storage::write_file_atomically(files_, path(), metadata::encode(records).view());
  });
}

result<void> cached_topics::seal() {
  std::set<topic_id> topics;
  for (const auto& name : spool_.partitions())
    topics.insert(name.topic);
  if (!topics.empty()) {
    spool_.trim();
    return spool_.sync().and_then([&] { return write(topics, every_boot); });
  }
  drop_abandoned([](const topic_partition&) { return true; });
  static_cast<void>(store({})); // a file that stays only makes a start in another boot cautious
  return {};
}

// Its running replicas abandon their records when they end.
void cached_topics::forget(const topic_id& topic) {
  {
    const std::lock_guard lock{mutex_};
    is_file_current_ &= permitted_.erase(topic) == 0;
  }
  drop_abandoned([&topic](const topic_partition& name) { return name.topic == topic; });
}

void cached_topics::drop_abandoned(const std::function<bool(const topic_partition&)>& is_gone) {
  std::vector<topic_partition> gone;
  {
    const std::lock_guard lock{mutex_};
    for (const auto& [name, holder] : holders_)
      if (!holder && is_gone(name))
        gone.push_back(name);
    std::erase_if(waiting_, [&](const auto& one) { return is_gone(one.first); });
  }
  for (const auto& name : gone) {
    spool_.release(name, offset{INT64_MAX});
    release(name);
  }
}

std::vector<storage::tail_batch> cached_topics::resume(const topic_partition& name, const caf::actor_addr& holder,
                                                       storage::log_position log) {
  auto batches = spool_.resume(name, log);
  const std::lock_guard lock{mutex_};
  if (batches.empty())
    holders_.erase(name);
  else
    holders_[name] = holder;
  return batches;
}

caf::actor_addr cached_topics::holder_of(const topic_partition& name) const {
  const std::lock_guard lock{mutex_};
  auto found = holders_.find(name);
  return found == holders_.end() ? nullptr : found->second;
}

void cached_topics::note_log(const topic_partition& name, waiting_log log) {
  const std::lock_guard lock{mutex_};
  waiting_[name] = log;
}

std::optional<cached_topics::waiting_log> cached_topics::noted_log(const topic_partition& name) const {
  const std::lock_guard lock{mutex_};
  auto found = waiting_.find(name);
  return found == waiting_.end() ? std::nullopt : std::optional{found->second};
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
