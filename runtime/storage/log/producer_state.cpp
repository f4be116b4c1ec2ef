#include "runtime/storage/log/producer_state.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/storage/log/packed_producer.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::storage {

namespace {

/// So many producers of a partition append without being unpacked and packed each time.
constexpr std::size_t unpacked_producers_max = 4;
/// So does one with more batches than this, most of which are not committed yet.
constexpr std::size_t repacked_batches_max = 64;
/// A map node and the allocator's headers, without the packed bytes.
constexpr std::size_t producer_overhead_bytes = 112;
constexpr std::size_t unpacked_producer_bytes = 640;

void unpack_entry(const std::pair<const producer_id, std::string>& entry, producer_memory& into) {
  into.id = entry.first;
  into.batches.clear();
  auto is_valid = unpack_producer(entry.second, into);
  CHECK(is_valid, "a packed producer can be unpacked");
}

bool has_batches_from(const producer_memory& producer, offset from) {
  return !producer.batches.empty() && producer.batches.back().last >= from;
}

auto first_batch_from(producer_memory& producer, offset from) {
  return std::ranges::find_if(producer.batches, [from](const remembered_batch& b) { return b.last >= from; });
}

/// False if the log below `end` knows nothing of the producer.
bool truncate_producer(producer_memory& producer, offset end) {
  auto had_batches = !producer.batches.empty();
  producer.batches.erase(first_batch_from(producer, end), producer.batches.end());
  return !had_batches || !producer.batches.empty() || producer.coordinator_epoch >= 0;
}

std::string described(const batch_facts& batch) {
  return "producer " + std::to_string(batch.producer.value()) + " epoch " + std::to_string(batch.producer_epoch.value())
         + " sequence " + std::to_string(batch.base_sequence);
}

} // namespace

producer_state::producer_state(std::vector<producer_memory> remembered, bool packs) : packs_(packs) {
  for (auto& producer : remembered) {
    auto id = producer.id;
    if (packs)
      add_packed(producer);
    else
      producers_.insert_or_assign(id, std::move(producer));
  }
}

result<std::optional<remembered_batch>> producer_state::check(const batch_facts& batch) const {
  if (batch.producer == no_producer_id)
    return std::nullopt;
  const auto* found = find(batch.producer);
  if (!found)
    return std::nullopt;
  auto& known = *found;
  if (batch.producer_epoch < known.epoch)
    return fail(errc::invalid_producer_epoch,
                described(batch) + ", the current epoch is " + std::to_string(known.epoch.value()));
  if (batch.control || batch.base_sequence < 0)
    return std::nullopt;
  if (batch.producer_epoch > known.epoch) {
    if (batch.base_sequence == 0)
      return std::nullopt;
    return fail(errc::out_of_order_sequence, described(batch) + ", but a new epoch must start at sequence 0");
  }
  if (known.batches.empty())
    return std::nullopt;
  auto newest =
      known.batches.end()
      - std::min<std::ptrdiff_t>(known.batches.end() - known.batches.begin(), limits::producer_batches_remembered);
  for (auto b = newest; b != known.batches.end(); ++b)
    if (b->base_sequence == batch.base_sequence && b->last_sequence == batch.last_sequence)
      return *b;
  auto next = record::sequence_after(known.batches.back().last_sequence, 1);
  if (batch.base_sequence == next)
    return std::nullopt;
  return fail(errc::out_of_order_sequence, described(batch) + ", expected sequence " + std::to_string(next));
}

void producer_state::update(const batch_facts& batch, timestamp_ms now, offset durable_end) {
  if (batch.producer == no_producer_id)
    return;
  auto count = size();
  auto& known = edit(batch.producer);
  if (size() > count) {
    known.epoch = batch.producer_epoch;
    known.last_used = now;
  }
  if (batch.producer_epoch > known.epoch) {
    known.epoch = batch.producer_epoch;
    known.batches.clear();
  }
  // A recovered batch may be much newer than the time in the checkpoint.
  known.last_used = now == no_timestamp && !batch.control ? now : std::max(known.last_used, now);
  known.coordinator_epoch = std::max(known.coordinator_epoch, batch.coordinator_epoch);
  // A checkpoint may already have the epoch of a marker that is replayed after this batch.
  auto is_fenced = batch.part == transaction_part::records && batch.producer_epoch < known.epoch;
  if (!batch.control && batch.base_sequence >= 0 && !is_fenced) {
    known.batches.push_back({batch.base, batch.last, batch.base_sequence, batch.last_sequence, batch.max_timestamp});
    forget_old_batches(known, durable_end);
  }
  finish_edit(known);
}

void forget_old_batches(producer_memory& producer, offset end) {
  auto& list = producer.batches;
  if (list.size() <= limits::producer_batches_remembered)
    return;
  auto oldest_newer = list.begin() + limits::producer_batches_remembered;
  auto kept = std::find_if(oldest_newer, list.end(), [end](const remembered_batch& b) { return b.last >= end; });
  list.erase(list.begin(), list.begin() + (kept - oldest_newer));
}

void producer_state::truncate(offset end) {
  for (auto id : select([end](const producer_memory& one) { return has_batches_from(one, end); })) {
    if (auto& known = edit(id); truncate_producer(known, end))
      finish_edit(known);
    else
      erase(id);
  }
}

std::size_t producer_state::expire(timestamp_ms now, std::int64_t expiration_ms,
                                   const transaction_index& transactions) {
  std::vector<producer_id> undated, expired;
  auto classify = [&](producer_id id, timestamp_ms last_used) {
    if (last_used == no_timestamp)
      undated.push_back(id);
    else if (now - last_used > expiration_ms && !transactions.find_open(id))
      expired.push_back(id);
  };
  for (const auto& [id, producer] : producers_)
    classify(id, producer.last_used);
  for (const auto& [id, packed] : packed_)
    classify(id, last_use_of(packed));
  for (auto id : undated) { // recovered: its time begins now
    auto& known = edit(id);
    known.last_used = now;
    finish_edit(known);
  }
  for (auto id : expired)
    erase(id);
  return expired.size();
}

std::vector<producer_memory> producer_state::snapshot(offset end) const {
  std::vector<producer_memory> out;
  out.reserve(size());
  for_each([&](const producer_memory& producer) {
    if (!truncate_producer(out.emplace_back(producer), end))
      out.pop_back();
  });
  return out;
}

producer_changes producer_state::report_changes(std::optional<offset> from, offset end, offset settled) {
  CHECK(tracks_changes_ || !from, "the first report has all producers");
  tracks_changes_ = true;
  reported_.merge(changed_);
  changed_.clear();
  producer_changes changes{.count = from ? reported_.size() : size()};
  producer_memory stored;
  auto report = [&](const producer_memory& producer) {
    if (has_batches_from(producer, end))
      changed_.insert(producer.id);
    stored = producer;
    if (!truncate_producer(stored, end)) {
      producer_row{producer.id}.append_to(changes.rows);
      return;
    }
    forget_old_batches(stored, settled);
    auto first_new = from ? first_batch_from(stored, *from) : stored.batches.begin();
    auto kept = static_cast<std::uint32_t>(first_new - stored.batches.begin());
    stored.batches.erase(stored.batches.begin(), first_new);
    producer_row{producer.id, kept, pack_producer(stored)}.append_to(changes.rows);
  };
  if (!from) {
    for_each(report);
    return changes;
  }
  for (auto id : reported_) {
    if (const auto* known = find(id))
      report(*known);
    else
      producer_row{id}.append_to(changes.rows);
  }
  return changes;
}

// --- the two forms of a producer; every change goes through edit() or erase() ---

const producer_memory* producer_state::find(producer_id producer) const {
  if (auto plain = producers_.find(producer); plain != producers_.end())
    return &plain->second;
  auto packed = packed_.find(producer);
  if (packed == packed_.end())
    return nullptr;
  unpack_entry(*packed, found_);
  return &found_;
}

void producer_state::for_each(const std::function<void(const producer_memory&)>& visit) const {
  auto plain = producers_.begin();
  producer_memory unpacked;
  for (const auto& entry : packed_) {
    for (; plain != producers_.end() && plain->first < entry.first; ++plain)
      visit(plain->second);
    unpack_entry(entry, unpacked);
    visit(unpacked);
  }
  for (; plain != producers_.end(); ++plain)
    visit(plain->second);
}

std::vector<producer_id> producer_state::ids() const {
  std::vector<producer_id> all;
  for (const auto& entry : producers_)
    all.push_back(entry.first);
  for (const auto& entry : packed_)
    all.push_back(entry.first);
  std::inplace_merge(all.begin(), all.begin() + std::ssize(producers_), all.end());
  return all;
}

std::vector<producer_id> producer_state::select(const std::function<bool(const producer_memory&)>& matches) const {
  std::vector<producer_id> ids;
  for_each([&](const producer_memory& producer) {
    if (matches(producer))
      ids.push_back(producer.id);
  });
  return ids;
}

/// Creates the producer if it is not known.
producer_memory& producer_state::edit(producer_id producer) {
  if (tracks_changes_)
    changed_.insert(producer);
  auto [plain, is_new] = producers_.try_emplace(producer);
  plain->second.id = producer;
  if (auto packed = is_new ? packed_.find(producer) : packed_.end(); packed != packed_.end()) {
    unpack_entry(*packed, plain->second);
    erase_packed(producer);
  }
  return plain->second;
}

void producer_state::finish_edit(const producer_memory& producer) {
  if (!packs_ || producers_.size() <= unpacked_producers_max || producer.batches.size() > repacked_batches_max)
    return;
  add_packed(producer);
  producers_.erase(producers_.find(producer.id));
}

void producer_state::pack_all() {
  if (!packs_)
    return;
  for (const auto& [id, producer] : producers_)
    add_packed(producer);
  producers_.clear();
  found_ = {};
}

void producer_state::add_packed(const producer_memory& producer) {
  packed_bytes_ += packed_.emplace_hint(packed_.end(), producer.id, pack_producer(producer))->second.size();
}

void producer_state::erase_packed(producer_id producer) {
  if (auto entry = packed_.extract(producer))
    packed_bytes_ -= entry.mapped().size();
}

void producer_state::erase(producer_id producer) {
  if (tracks_changes_)
    changed_.insert(producer);
  producers_.erase(producer);
  erase_packed(producer);
}

// The flusher has the packed bytes too, and up to half as many in changes.
std::size_t producer_state::memory_bytes() const noexcept {
  return producers_.size() * unpacked_producer_bytes + packed_.size() * producer_overhead_bytes + packed_bytes_ * 5 / 2;
}

} // namespace troupe::storage
