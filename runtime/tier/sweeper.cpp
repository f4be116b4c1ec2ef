#include "runtime/tier/sweeper.hpp"

#include "runtime/tier/history.hpp"
#include "runtime/tier/lending.hpp"

#include <set>

namespace troupe::tier {

namespace {

constexpr std::size_t keys_per_removal = 1'000;
/// More than a partition discards within the pause if it uploads once per interval.
constexpr std::size_t gathered_keys_max = 64;
/// For all partitions of a node together.
constexpr long concurrent_searches_max = 4;

std::size_t hash_of_key(const std::string& key) { return std::hash<std::string>{}(key); }

/// Heads lie in a folder below that.
std::string partition_folder_of_key(const std::string& key) {
  auto folder = folder_of_key(key);
  const auto heads = heads_folder("");
  if (folder.ends_with('/' + heads))
    folder.resize(folder.size() - heads.size());
  return folder;
}

/// Each removal needs a listing, which costs as much as a write. An interval of seconds puts promptness before cost.
std::int64_t removal_pause_ms(const tier_options& options) {
  return options.upload_interval_ms < 60'000 ? 0 : 6 * options.grace_ms();
}

} // namespace

struct sweeper::search {
  metadata::tier_state state;
  std::string head;
  std::vector<std::string> folders;
  manifest_ptr listed;
  struct reference {
    std::size_t hash = 0;    ///< of the key; a collision only spares an orphan
    bool is_missing = false; ///< it is needed, and the listings have yet to show it
  };
  /// What the state leads to, sorted before the listing.
  std::vector<reference> referenced{};
  bool has_successor = false; ///< a later leader has written objects, and may have removed those of this state

  void add(const std::string& key, offset end) {
    referenced.push_back({hash_of_key(key), state.has_records() && end > state.start && key.starts_with(folders[0])});
  }
};

template <class T, class Next>
objects::completion<T> sweeper::search_step(Next next) {
  return [this, finish = pacer_.then<T>(std::move(next))](result<T> outcome) {
    if (!outcome)
      search_permit_.reset();
    finish(std::move(outcome));
  };
}

// Another topic of this cluster removes its own objects, and after its deletion the topic_purge does.
bool sweeper::may_remove_from(const std::string& key) const {
  const auto is_of_source = !owned_source_.empty() && key.starts_with(owned_source_);
  return key.starts_with(folder_) || (is_of_source && !key.starts_with(cluster_folder_of_key(folder_)));
}

void sweeper::discard(std::string key) {
  if (may_remove_from(key))
    garbage_.push_back({std::move(key), ports_.now_ms() + ports_.options.grace_ms()});
}

void sweeper::search_soon() {
  is_search_requested_ = true;
  search_at_ms_ = std::min(search_at_ms_, ports_.now_ms() + ports_.options.grace_ms());
}

void sweeper::search_now() {
  is_search_requested_ = true;
  search_at_ms_ = 0;
}

void sweeper::start_over() {
  garbage_.clear();
  missing_objects_ = 0;
  is_search_outdated_ = true;
  search_soon();
}

void sweeper::set_owned_source(const std::string& folder) {
  if (folder == owned_source_)
    return;
  owned_source_ = folder;
  search_soon();
  std::erase_if(garbage_, [this](const garbage& one) { return !one.key.starts_with(folder_); });
}

void sweeper::set_may_remove(bool may_remove) {
  may_remove_ = may_remove;
  if (may_remove && std::exchange(has_spared_orphans_, false))
    search_now();
}

std::string sweeper::problem() const {
  if (missing_objects_ == 0 || !pacer_.problem().empty())
    return pacer_.problem();
  return "the store has lost " + std::to_string(missing_objects_) + " of the objects in " + folder_
         + ": `troupe tier verify` names them; put them back, or run `troupe tier repair`";
}

// Removals are gathered for a while, since one request takes many keys.
std::int64_t sweeper::removal_ms() const {
  if (garbage_.empty() || !may_remove_)
    return INT64_MAX;
  auto pause_ms = removal_pause_ms(ports_.options);
  if (failed_removals_ > 0) // a locked bucket refuses them for years
    pause_ms = std::min(pause_ms, std::int64_t{1'000} << std::min(failed_removals_, 12));
  else if (garbage_.size() > gathered_keys_max)
    pause_ms = 0;
  return std::max(garbage_.front().due_ms + ports_.options.grace_ms() / 4,
                  removed_at_ms_ ? *removed_at_ms_ + pause_ms : 0);
}

// While removals fail, a search would only find the same objects again.
std::int64_t sweeper::due_ms() const {
  if (failed_removals_ > 0 && !garbage_.empty())
    return pacer_.earliest_ms(removal_ms());
  return pacer_.earliest_ms(std::min(std::max(owes_search_ ? 0 : search_at_ms_, permit_retry_ms_), removal_ms()));
}

void sweeper::advance(const metadata::tier_state& state, const std::string& head, const manifest_ptr& listed) {
  if (state.sequence >= awaited_sequence_ && std::exchange(awaited_sequence_, 0) > 0)
    search_soon();
  watch_lent_folders();
  auto now_ms = ports_.now_ms();
  if (now_ms < due_ms())
    return;
  if (may_remove_ && !garbage_.empty() && garbage_.front().due_ms <= now_ms) {
    spare_lent_folders(); // which may save the listing
    if (!garbage_.empty())
      others_.refresh(pacer_.then<void>([this] { remove_due(); }));
    return;
  }
  if (puts_off_search(state))
    return;
  search_permit_ = ports_.board.take_search_permit(concurrent_searches_max);
  if (!search_permit_) { // the pause differs by partition, so that those that started together spread out
    auto pause_ms = static_cast<std::size_t>(ports_.options.grace_ms() / 64);
    permit_retry_ms_ = now_ms + static_cast<std::int64_t>(pause_ms + hash_of_key(folder_) % pause_ms);
    return;
  }
  owes_search_ = true;
  is_search_outdated_ = has_idle_turn_ = false;
  searched_manifest_ = state.manifest;
  if (now_ms >= search_at_ms_) {
    is_search_requested_ = false;
    search_at_ms_ = now_ms + ports_.options.sweep_interval_ms();
  }
  auto current = std::make_shared<search>(search{state, head, {folder_}, listed});
  current->add(state.manifest, state.end);
  for (const auto& folder : listed->folders)
    if (folder != folder_ && may_remove_from(folder))
      current->folders.push_back(folder);
  load_references(current, 0);
}

// Every topic has a backup, so those that do not change must not cost requests of their own. The node's idle backups
// take turns, which still finds a rule of the bucket that removes their objects.
bool sweeper::puts_off_search(const metadata::tier_state& state) {
  const auto is_idle = state.kind == metadata::tier_kind::backup && state.manifest == searched_manifest_;
  if (!is_idle || is_search_requested_ || owes_search_ || has_idle_turn_)
    return false;
  const auto now_ms = ports_.now_ms();
  if (state.manifest.empty()) { // it has no objects to lose
    search_at_ms_ = now_ms + ports_.options.sweep_interval_ms();
    return true;
  }
  has_idle_turn_ = true;
  search_at_ms_ = ports_.board.take_idle_search_ms(now_ms, ports_.options.grace_ms());
  return search_at_ms_ > now_ms;
}

/// Goes through the manifest's parts from `index` on, with one page in memory at a time.
void sweeper::load_references(const std::shared_ptr<search>& current, std::size_t index) {
  const auto& listed = *current->listed;
  for (; index < listed.parts.size(); ++index) {
    current->add(listed.key_of(listed.parts[index]), listed.parts[index].end);
    if (!listed.parts[index].is_page)
      continue;
    auto take = search_step<part_list>([this, current, index](const part_list& page) {
      for (const auto& one : page)
        current->add(current->listed->key_of(one), one.end);
      load_references(current, index + 1);
    });
    return load_page(ports_.store, listed, listed.parts[index], std::move(take));
  }
  std::ranges::sort(current->referenced, {}, &search::reference::hash);
  list_folder(current, 0);
}

// What this topic borrows itself is in its manifest, and so is no garbage.
void sweeper::spare_lent_folders() {
  const lending current{ports_.board};
  std::erase_if(garbage_, [&](const garbage& one) {
    auto folder = partition_folder_of_key(one.key);
    if (current.may_remove_from(folder, name_.topic))
      return false;
    lent_folders_.insert(std::move(folder));
    return true;
  });
}

// The search starts the grace period again, for the readers of the copy that has just stopped borrowing.
void sweeper::watch_lent_folders() {
  if (lent_folders_.empty())
    return;
  const lending current{ports_.board};
  auto is_free = [&](const std::string& folder) { return current.may_remove_from(folder, name_.topic); };
  if (std::erase_if(lent_folders_, is_free) > 0)
    search_now();
}

void sweeper::remove_due() {
  std::erase_if(garbage_, [this](const garbage& one) { return others_.need(one.key); });
  spare_lent_folders();
  std::vector<std::string> keys;
  for (const auto& one : garbage_) {
    if (one.due_ms > ports_.now_ms() || keys.size() == keys_per_removal)
      break;
    keys.push_back(one.key);
  }
  if (keys.empty())
    return pacer_.clear();
  const std::set<std::string> removed{keys.begin(), keys.end()};
  removed_at_ms_ = ports_.now_ms();
  ++failed_removals_; // until it succeeds
  ports_.store.remove(std::move(keys), pacer_.then<void>([this, removed] {
    failed_removals_ = 0;
    std::erase_if(garbage_, [&](const garbage& one) { return removed.contains(one.key); });
    ports_.board.removed_objects.add(removed.size());
    pacer_.clear();
  }));
}

void sweeper::list_folder(const std::shared_ptr<search>& current, std::size_t index) {
  if (index == current->folders.size()) {
    if (!is_search_outdated_ && !current->has_successor)
      missing_objects_ = std::ranges::count(current->referenced, true, &search::reference::is_missing);
    if (missing_objects_ > 0) {
      ports_.board.damaged_reads.add();
      search_soon();
    }
    owes_search_ = false;
    search_permit_.reset();
    pacer_.clear();
    return;
  }
  auto is_unreferenced = [current](const std::string& key) {
    auto matches = std::ranges::equal_range(current->referenced, hash_of_key(key), {}, &search::reference::hash);
    for (auto& one : matches)
      one.is_missing = false;
    return matches.empty();
  };
  auto take = search_step<listing>([this, current, index](const listing& found) {
    current->has_successor |= std::ranges::any_of(found, [&](const objects::listed_object& one) {
      auto id = id_of(folder_, one.key);
      return id && id->epoch > epoch_ && !is_unknown(folder_, current->state, current->state.history.writer(), one.key);
    });
    for (const auto& one : found)
      if (!may_remove_)
        has_spared_orphans_ = true;
      else if (!is_search_outdated_ && is_orphan(*current, current->folders[index], one.key))
        discard(one.key);
      else
        note_uncommitted(current->state, one.key);
    list_folder(current, index + 1);
  });
  ports_.store.list_matching(current->folders[index], is_unreferenced, std::move(take));
}

/// For a key that the state does not lead to.
bool sweeper::is_orphan(const search& current, const std::string& folder, const std::string& key) const {
  const auto& state = current.state;
  if (auto head = head_name_of(folder, key))
    return folder != folder_ || (is_own(state, *head) && key < current.head);
  auto id = id_of(folder, key);
  return id && !others_.need(key) && (folder != folder_ || is_own(state, *id));
}

// Most such objects are a deposed leader's, but `troupe tier repair` may be about to commit them.
void sweeper::note_uncommitted(const metadata::tier_state& state, const std::string& key) {
  auto id = id_of(folder_, key);
  auto writer = state.history.writer();
  if (id && writer != no_writer && writer_of(*id) == writer && id->epoch < epoch_ && id->sequence > state.sequence)
    awaited_sequence_ = std::max(awaited_sequence_, id->sequence);
}

} // namespace troupe::tier
