#include "runtime/tier/borrowing_survey.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/tier/due_time.hpp"

namespace troupe::tier {

namespace {

constexpr std::size_t findings_per_commit = 2'048;
constexpr std::int64_t findings_resend_ms = 1'000;
constexpr std::int64_t findings_poll_ms = 100;
/// The leader of a new copy needs a moment to start and to read its manifest.
constexpr std::int64_t unknown_borrowing_patience_ms = 30'000;

/// For a key below the folder of a topic.
std::optional<partition_id> partition_of_key(const std::string& of_topic, std::string_view key) {
  key.remove_prefix(of_topic.size());
  const auto number = strings::to_number<std::int32_t>(key.substr(0, key.find('/')));
  return number ? std::optional{partition_id{*number}} : std::nullopt;
}

} // namespace

const metadata::borrowing_table& borrowing_survey::table() const {
  return records_borrowings(*image_) ? image_->borrowings() : own_table_;
}

std::string borrowing_survey::folder_of(const topic_partition& name) const {
  return partition_folder(image_->cluster_id(), name);
}

// --- changes of the metadata ---

void borrowing_survey::update(metadata::image_ptr image, const metadata::metadata_delta& delta) {
  const auto before = std::exchange(image_, std::move(image));
  if (records_borrowings(*before) != records_borrowings(*image_)
      || before->store_ownership().era() != image_->store_ownership().era())
    abandon();
  if (records_borrowings(*image_))
    forget_recorded();
  else
    note_new_copies(delta);
}

void borrowing_survey::note_new_copies(const metadata::metadata_delta& delta) {
  auto has_changed = false;
  if (delta.everything) { // any number of copies may have come and gone
    round_.reset();
    own_table_.set_surveyed_era(std::nullopt);
    has_changed = true;
  }
  for (const auto& change : delta.topics) {
    const auto* topic = change.created ? image_->find_topic(change.id) : nullptr;
    for (partition_id id{0}; topic != nullptr && topic->find_partition(id) != nullptr; ++id) {
      const topic_partition name{topic->id, id};
      if (!may_borrow(*topic->find_partition(id)->tier, folder_of(name)))
        continue;
      own_table_.set(name, {.is_known = false, .keeps_foreign = true});
      round_at_ms_ = 0;
      has_changed = true;
    }
  }
  if (has_changed)
    publish();
}

void borrowing_survey::forget_recorded() {
  std::erase_if(unrecorded_, [this](const findings::value_type& one) {
    const auto& [name, found] = one;
    const auto* recorded = table().find(name);
    if (recorded == nullptr)
      return found.is_ended();
    // The controller keeps what it has for a partition that exists.
    return image_->find_partition(name) != nullptr || (recorded->is_known && recorded->folders == found.folders);
  });
  if (unrecorded_era_ == table().surveyed_era())
    unrecorded_era_.reset();
}

void borrowing_survey::abandon() {
  round_.reset();
  unrecorded_.clear();
  unrecorded_era_.reset();
  pacer_.clear();
}

// --- rounds ---

void borrowing_survey::advance(bool is_in_charge) {
  is_in_charge_ = is_in_charge;
  if (!table().first_unknown())
    unknown_since_ms_.reset();
  else if (!unknown_since_ms_)
    unknown_since_ms_ = ports_.now_ms();
  if (!is_active()) {
    abandon();
    return;
  }
  if (!round_ && !awaits_record() && (needs_full_round() || ports_.now_ms() >= round_at_ms_))
    begin_round();
  while (round_ && pacer_.may_begin()) {
    if (round_->must_list_topics)
      list_topics(round_);
    else if (!round_->heads.empty())
      read_head(round_);
    else if (!round_->absent.empty())
      list_heads(round_);
    else if (!round_->live.empty())
      read_live(round_);
    else
      finish_round();
  }
}

std::int64_t borrowing_survey::due_ms() const {
  if (!is_active())
    return never_due_ms;
  if (awaits_record()) // the commit may have to wait for a reply of the controller
    return std::max(send_at_ms_, ports_.now_ms() + findings_poll_ms);
  return pacer_.earliest_ms(round_ || needs_full_round() ? 0 : round_at_ms_);
}

void borrowing_survey::begin_round() {
  round_at_ms_ = ports_.now_ms() + ports_.options.grace_ms();
  round_ = std::make_shared<round>();
  add_borrowers(*round_);
  if (!needs_full_round())
    return;
  round_->era = image_->store_ownership().era();
  round_->must_list_topics = true;
  image_->for_each_topic([&](const metadata::topic& topic) {
    for (partition_id id{0}; const auto* one = topic.find_partition(id); ++id) {
      const topic_partition name{topic.id, id};
      if (one->tier && table().find(name) == nullptr && may_borrow(*one->tier, folder_of(name)))
        round_->live.push_back(name);
    }
  });
}

void borrowing_survey::add_borrowers(round& next) const {
  table().for_each([&](const topic_partition& name, const metadata::borrowing&) {
    const auto* live = image_->find_partition(name);
    if (live == nullptr) {
      next.found[name] = {}; // unless a head shows otherwise
      if (next.absent.empty() || next.absent.back() != name.topic)
        next.absent.push_back(name.topic);
      return;
    }
    if (records_borrowings(*image_)) // its leader keeps the entry current
      return;
    const auto read = read_states_.find(name);
    if (read == read_states_.end() || read->second != std::pair{live->tier->manifest, live->tier->start})
      next.live.push_back(name);
  });
}

void borrowing_survey::list_topics(const round_ptr& work) {
  auto take = pacer_.then<std::vector<std::string>>([this, work](const std::vector<std::string>& folders) {
    std::set<topic_id> absent{work->absent.begin(), work->absent.end()};
    for (const auto& folder : folders)
      if (const auto id = topic_id::parse(folder); id && image_->find_topic(*id) == nullptr)
        absent.insert(*id);
    work->absent.assign(absent.begin(), absent.end());
    work->must_list_topics = false;
  });
  ports_.store.list_folders(cluster_folder(image_->cluster_id()), std::move(take));
}

void borrowing_survey::list_heads(const round_ptr& work) {
  const auto topic = work->absent.back();
  const auto folder = topic_folder(image_->cluster_id(), topic);
  auto take = pacer_.then<listing>([this, work, topic, folder](const listing& heads) {
    for (const auto& one : heads) { // in the order of their commits
      const auto partition = partition_of_key(folder, one.key);
      if (!partition)
        continue;
      const topic_partition name{topic, *partition};
      if (image_->find_partition(name) == nullptr && head_name_of(folder_of(name), one.key))
        work->heads[name] = one.key;
    }
    work->absent.pop_back();
  });
  auto is_head = [](const std::string& key) { return folder_of_key(key).ends_with(heads_folder("/")); };
  ports_.store.list_matching(folder, is_head, std::move(take));
}

// No restore gets past a damaged head or manifest, so such a partition needs nothing any longer.
void borrowing_survey::read_head(const round_ptr& work) {
  const auto name = work->heads.begin()->first;
  auto take = pacer_.then<folder_set>([work, name](const folder_set& folders) {
    work->found[name] = {.folders = {folders.begin(), folders.end()}, .keeps_foreign = true};
    work->heads.erase(name);
  });
  auto forgive_damage = [take](result<folder_set> folders) {
    take(!folders && is_damage(folders.error()) ? folder_set{} : std::move(folders));
  };
  load_state(ports_.store, work->heads.begin()->second,
             [this, folder = folder_of(name), forgive_damage](result<metadata::tier_state> head) {
               if (!head)
                 forgive_damage(fail(std::move(head)));
               else if (may_borrow(*head, folder))
                 load_borrowed_folders(ports_.store, *head, folder, forgive_damage);
               else
                 forgive_damage(folder_set{});
             });
}

void borrowing_survey::read_live(const round_ptr& work) {
  const auto name = work->live.back();
  const auto* live = image_->find_partition(name);
  if (live == nullptr) { // deleted meanwhile
    work->live.pop_back();
    if (std::ranges::count(work->absent, name.topic) == 0)
      work->absent.push_back(name.topic);
    return;
  }
  // An attachment may have replaced the state since this node has read it, so only a first era can rely on that.
  const auto is_known_original = work->era == 0 && ports_.board.is_original(name);
  if (is_known_original || !may_borrow(*live->tier, folder_of(name))) {
    work->live.pop_back();
    work->found[name] = {};
    return;
  }
  auto take = pacer_.then<std::optional<folder_set>>(
      [this, work, name, state = live->tier](const std::optional<folder_set>& folders) {
        const auto* current = image_->find_partition(name);
        if (!folders && (current == nullptr || current->tier->manifest != state->manifest))
          return; // the manifest has been replaced meanwhile, so the step is repeated
        work->live.pop_back();
        auto& found = work->found[name];
        found = {.is_known = folders.has_value(), .keeps_foreign = true};
        if (!folders)
          return;
        found.folders.assign(folders->begin(), folders->end());
        if (folders->empty())
          ports_.board.add_original(name);
        else
          work->read_states[name] = {state->manifest, state->start};
      });
  load_borrowed_folders(ports_.store, *live->tier, folder_of(name), [take](result<folder_set> folders) {
    if (folders)
      take(std::optional{std::move(*folders)});
    else if (is_damage(folders.error()))
      take(std::optional<folder_set>{});
    else
      take(fail(std::move(folders)));
  });
}

void borrowing_survey::finish_round() {
  const auto ended = std::exchange(round_, nullptr);
  pacer_.clear();
  if (records_borrowings(*image_)) {
    unrecorded_ = std::move(ended->found);
    unrecorded_era_ = ended->era;
    send_at_ms_ = 0;
    forget_recorded();
    return;
  }
  for (auto& [name, found] : ended->found) {
    read_states_.erase(name);
    own_table_.set(name, std::move(found));
  }
  read_states_.merge(ended->read_states);
  if (ended->era)
    own_table_.set_surveyed_era(ended->era);
  publish();
}

void borrowing_survey::publish() {
  ports_.board.set_surveyed_borrowings(std::make_shared<const metadata::borrowing_table>(own_table_));
}

// The era goes with the last findings, so that the metadata never call a table complete that lacks some.
std::optional<metadata::commit_borrowings> borrowing_survey::take_commit() {
  if (!awaits_record() || ports_.now_ms() < send_at_ms_)
    return std::nullopt;
  send_at_ms_ = ports_.now_ms() + findings_resend_ms;
  metadata::commit_borrowings commit{};
  for (const auto& [name, found] : unrecorded_) {
    if (commit.items.size() == findings_per_commit)
      return commit;
    commit.items.push_back({name.topic, name.partition, found.folders, found.is_known});
  }
  commit.surveyed_era = unrecorded_era_;
  return commit;
}

std::string borrowing_survey::problem() const {
  if (!pacer_.problem().empty())
    return pacer_.problem();
  const auto unknown = table().first_unknown();
  if (!is_in_charge_ || !unknown || !unknown_since_ms_
      || ports_.now_ms() < *unknown_since_ms_ + unknown_borrowing_patience_ms)
    return {};
  const auto* topic = image_->find_topic(unknown->topic);
  if (topic == nullptr) // the next round settles it
    return {};
  return "nothing is removed from the object store, because " + topic->name + '/'
         + std::to_string(unknown->partition.value())
         + " may be a restored copy whose manifest cannot be read: give it a leader, run `troupe tier repair`, or "
           "delete the topic";
}

} // namespace troupe::tier
