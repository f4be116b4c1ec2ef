#include "runtime/tier/object_copier.hpp"

#include "runtime/tier/due_time.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::tier {

namespace {

/// For all partitions of a node together, so that the store has room for uploads and consumers.
constexpr long concurrent_copies_max = 4;
constexpr std::int64_t permit_pause_min_ms = 20;
constexpr int permit_pause_doublings_max = 6;
/// How far a batch's sequence lies ahead. It is well below the sequences that `tier attach` skips.
constexpr std::uint64_t batch_sequence_lead = 200;
/// A batch that lasts longer would lose more work when its leader fails, and a shorter one cost more manifests.
constexpr std::int64_t batch_time_max_ms = 10'000;
/// An operator may put a missing object back.
constexpr std::int64_t lost_retry_max_ms = 60'000;

} // namespace

struct object_copier::open_page {
  part entry;
  part_list objects;       ///< with the copies in the places of their originals
  bool is_changed = false; ///< it must be written again
};

struct object_copier::walk {
  offset next{0}; ///< the objects below it have been visited
  offset end{0};  ///< later objects are this partition's uploads
  std::optional<open_page> page{};
  copy_remainder left{};
  bool has_copied = false;

  // These belong to the batch, which exists from its first write until the state reaches its sequence.
  std::optional<copy_batch> batch{};
  std::int64_t batch_began_ms = 0;
  bool is_batch_finished = false;
  std::shared_ptr<const void> permit{};
};

object_copier::object_copier(const tier_ports& ports, memory_port reserve, sweeper& orphans, std::string folder,
                             leader_epoch epoch, std::uint64_t seed)
    : ports_(ports), reserve_(std::move(reserve)), orphans_(orphans), folder_(std::move(folder)), epoch_(epoch),
      random_(seed) {}

void object_copier::advance(const metadata::shared_tier_state& state, const manifest_ptr& listed, copy_scope scope) {
  if (scope != scope_ || state->kind != state_->kind || state->history.writer() != state_->history.writer())
    stop();
  state_ = state;
  listed_ = listed;
  scope_ = scope;
  if (!walk_ && (!remainder_ || is_remainder_outdated()))
    walk_ = std::make_shared<walk>(walk{.next = state_->start, .end = state_->end});
  if (walk_)
    settle_batch();
  while (walk_ && !walk_->is_batch_finished && pacer_.may_begin() && ports_.now_ms() >= permit_at_ms_)
    take_step();
  // A failing partition must not keep the others from copying.
  if (walk_ && !pacer_.is_busy())
    walk_->permit.reset();
}

void object_copier::stop() {
  if (walk_ && walk_->batch)
    orphans_.await_sequence(walk_->batch->sequence);
  if (walk_)
    walk_->permit.reset();
  walk_.reset();
  remainder_.reset();
  pacer_.clear();
}

std::int64_t object_copier::due_ms() const {
  if (walk_)
    return walk_->is_batch_finished ? never_due_ms : pacer_.earliest_ms(permit_at_ms_);
  return remainder_ && !remainder_->lost.empty() ? retry_lost_at_ms_ : never_due_ms;
}

bool object_copier::is_remainder_outdated() const {
  if (remainder_->folders.empty())
    return false;
  const auto has_expired = state_->start >= remainder_->end;
  return has_expired || (!remainder_->lost.empty() && ports_.now_ms() >= retry_lost_at_ms_);
}

const copy_batch* object_copier::finished_batch(const metadata::tier_state& state) const {
  if (!walk_ || !walk_->is_batch_finished || walk_->batch->sequence <= state.sequence)
    return nullptr;
  return &*walk_->batch;
}

// Whether the commit that has reached the batch's sequence was the batch's own does not matter. If not, or if retention
// or paging has changed some parts meanwhile, the next walk finds their originals again.
void object_copier::settle_batch() {
  if (!walk_->batch || state_->sequence < walk_->batch->sequence)
    return;
  orphans_.search_soon();
  if (!walk_->is_batch_finished) { // overtaken by uploads, so its step in flight must find no walk
    stop();
    walk_ = std::make_shared<walk>(walk{.next = state_->start, .end = state_->end});
    return;
  }
  walk_->batch.reset();
  walk_->is_batch_finished = false;
}

// --- the walk ---

void object_copier::take_step() {
  auto& current = *walk_;
  current.next = std::max(current.next, state_->start);
  if (current.page && (current.next >= current.page->entry.end || is_batch_full())) {
    leave_page();
    return;
  }
  if (current.page) {
    visit_object(parts_from(current.page->objects, current.next).front());
    return;
  }
  const auto rest = parts_from(listed_->parts, current.next);
  // A backup is written again as a whole, so its own manifest lists only its own objects.
  const auto is_at_end = rest.empty() || !state_->is_tiered() || current.next >= std::min(current.end, state_->end);
  if (current.batch && (is_at_end || is_batch_full()))
    current.is_batch_finished = true;
  else if (is_at_end)
    end_walk();
  else if (rest.front().is_page)
    load_page_of_walk(rest.front());
  else
    visit_object(rest.front());
}

bool object_copier::is_to_be_copied(const part& one) const {
  const auto& folder = listed_->folders[one.folder];
  if (folder == folder_)
    return false;
  return scope_ == copy_scope::everything || folder.starts_with(cluster_folder_of_key(folder_));
}

bool object_copier::is_batch_full() const {
  const auto& current = *walk_;
  if (!current.batch)
    return false;
  const auto is_about_to_be_overtaken = state_->sequence + (batch_sequence_lead / 2) >= current.batch->sequence;
  return is_about_to_be_overtaken || ports_.now_ms() >= current.batch_began_ms + batch_time_max_ms;
}

// The pauses grow, because a restore can have thousands of partitions wait.
bool object_copier::has_permit() {
  if (!walk_->permit)
    walk_->permit = ports_.board.take_copy_permit(concurrent_copies_max);
  if (walk_->permit) {
    refused_permits_ = 0;
    return true;
  }
  const auto pause_ms = permit_pause_min_ms << std::min(refused_permits_, permit_pause_doublings_max);
  ++refused_permits_;
  permit_at_ms_ =
      ports_.now_ms() + pause_ms + static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(pause_ms)));
  return false;
}

void object_copier::load_page_of_walk(const part& entry) {
  if (!has_permit())
    return;
  auto done = pacer_.then<void>([this] { pacer_.clear(); });
  load_page(ports_.store, *listed_, entry, [this, current = walk_, entry, done](result<part_list> objects) {
    if (current != walk_) {
      done({});
    } else if (objects) {
      current->page = {.entry = entry, .objects = std::move(*objects), .is_changed = is_to_be_copied(entry)};
      done({});
    } else if (is_damage(objects.error())) {
      note_lost(*current, entry, objects.error());
      done({});
    } else {
      done(fail(std::move(objects)));
    }
  });
}

void object_copier::visit_object(const part& object) {
  if (is_to_be_copied(object)) {
    check_source(object);
    return;
  }
  auto& current = *walk_;
  if (const auto& folder = listed_->folders[object.folder]; folder != folder_) {
    current.left.folders.insert(folder);
    current.left.end = std::max(current.left.end, object.end);
  }
  current.next = object.end;
}

// This comes first so that nothing is written, and no commit is needed, for an object that is lost.
void object_copier::check_source(const part& object) {
  if (!has_permit())
    return;
  auto done = pacer_.then<bool>([this, current = walk_, object](bool is_whole) {
    if (is_whole && current == walk_)
      transfer(current, object);
    else
      pacer_.clear();
  });
  load_footer(ports_.store, listed_->key_of(object), object,
              [this, current = walk_, object, done](result<footer> found) {
                if (found) {
                  done(true);
                } else if (!is_damage(found.error())) {
                  done(fail(std::move(found)));
                } else {
                  if (current == walk_)
                    note_lost(*current, object, found.error());
                  done(false);
                }
              });
}

void object_copier::transfer(const walk_ptr& current, const part& object) {
  begin_batch(*current);
  const auto copied = own_copy_of(object);
  const auto uploaded = own_copy_of(object);
  auto done = pacer_.then<transfer_outcome>([=, this](transfer_outcome outcome) {
    pacer_.clear();
    store_refuses_copies_ = outcome == transfer_outcome::uploaded_refusing;
    ports_.board.copied_bytes.add(object.data_bytes);
    if (current != walk_)
      return;
    const auto& copy = outcome == transfer_outcome::copied ? copied : uploaded;
    if (current->page) {
      *std::ranges::find(current->page->objects, object) = copy;
      current->page->is_changed = true;
    } else {
      current->batch->replacements.push_back({object, copy});
    }
    current->next = object.end;
  });
  transfer_object(ports_.store, reserve_,
                  {.object = object,
                   .source = listed_->key_of(object),
                   .copy_key = listed_->key_of(copied),
                   .upload_key = listed_->key_of(uploaded),
                   .tries_copy = !store_refuses_copies_},
                  std::move(done));
}

// The walk goes on, because a source that is deleting its oldest objects may still have the later ones.
void object_copier::note_lost(walk& current, const part& one, const error& why) const {
  auto& left = current.left;
  if (one.is_page) // its objects may lie in any folder
    left.folders.insert(listed_->folders.begin(), listed_->folders.end());
  else
    left.folders.insert(listed_->folders[one.folder]);
  left.folders.erase(folder_);
  left.end = std::max(left.end, one.end);
  if (left.lost.empty())
    left.damage = why.detail;
  const auto base = std::max(one.base, state_->start);
  if (!left.lost.empty() && left.lost.back().second == base)
    left.lost.back().second = one.end;
  else
    left.lost.emplace_back(base, one.end);
  current.next = one.end;
}

void object_copier::leave_page() {
  auto& current = *walk_;
  if (!current.page->is_changed) {
    if (const auto& folder = listed_->folders[current.page->entry.folder]; folder != folder_) {
      current.left.folders.insert(folder);
      current.left.end = std::max(current.left.end, current.page->entry.end);
    }
    current.page.reset();
    return;
  }
  begin_batch(current);
  const auto original = current.page->entry;
  const auto copy = own_copy_of(original);
  auto done = pacer_.then<void>([this, current = walk_, original, copy] {
    pacer_.clear();
    if (current != walk_)
      return;
    current->batch->replacements.push_back({original, copy});
    // The rest of the page must be read from the manifest that has its new entry.
    current->is_batch_finished = current->next < original.end;
    current->page.reset();
  });
  ports_.store.put(listed_->key_of(copy), {encode_page(current.page->objects)}, std::move(done));
}

void object_copier::end_walk() {
  const auto ended = std::exchange(walk_, nullptr);
  ended->permit.reset();
  if (ended->has_copied) {
    walk_ = std::make_shared<walk>(walk{.next = state_->start, .end = state_->end});
    return;
  }
  remainder_ = std::move(ended->left);
  retry_lost_at_ms_ = ports_.now_ms() + std::min(ports_.options.grace_ms(), lost_retry_max_ms);
}

// --- batches ---

void object_copier::begin_batch(walk& current) {
  current.has_copied = true;
  remainder_.reset();
  if (current.batch)
    return;
  current.batch = copy_batch{.sequence = state_->sequence + batch_sequence_lead};
  current.batch_began_ms = ports_.now_ms();
}

part object_copier::own_copy_of(const part& original) {
  const auto own = std::ranges::find(listed_->folders, folder_);
  CHECK(own != listed_->folders.end(), "the walk runs only on a manifest that names the partition's own folder");
  auto copy = original;
  copy.folder = static_cast<std::uint32_t>(own - listed_->folders.begin());
  copy.id = {walk_->batch->sequence, epoch_, nonce_of(state_->history.writer(), random_.next())};
  return copy;
}

// A page in the partition's own folder may still list borrowed objects, so it counts until it has been read.
std::uint64_t object_copier::uncopied_bytes() const {
  if (!walk_)
    return 0;
  std::uint64_t size_bytes = 0;
  auto add = [&](const part_list& parts, offset from) {
    for (const auto& one : parts_from(parts, from))
      if (one.base < walk_->end && (one.is_page || is_to_be_copied(one)))
        size_bytes += one.data_bytes;
  };
  if (walk_->page)
    add(walk_->page->objects, walk_->next);
  add(listed_->parts, walk_->page ? walk_->page->entry.end : walk_->next);
  return size_bytes;
}

} // namespace troupe::tier
