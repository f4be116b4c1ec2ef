#include "runtime/storage/checkpoint_entries.hpp"

#include "runtime/storage/checkpoint_fields.hpp"
#include "runtime/storage/log/packed_producer.hpp"
#include <troupe/check.hpp>

#include <algorithm>
#include <utility>

namespace troupe::storage {

using namespace checkpoint_fields;

namespace {

/// A short row may make a long one obsolete, so each brings a merge closer by more than its size.
constexpr std::size_t obsolete_bytes_per_row = 16;

struct entry_view {
  checkpoint_entry kind;
  topic_partition name;
  std::string_view payload;

  static entry_view read(read_cursor& in) {
    return {checkpoint_entry{in.number<std::uint8_t>()}, get_name(in), in.take(static_cast<std::size_t>(in.varlong()))};
  }
};

/// Writes how many elements stay at the front and at the back, and then those in between.
template <class T, class Put>
void put_splice(write_cursor& out, const std::vector<T>& before, const std::vector<T>& after, Put put_list) {
  auto front = std::ranges::mismatch(before, after).in2 - after.begin();
  auto back = std::mismatch(before.rbegin(), before.rend() - front, after.rbegin(), after.rend() - front).second
              - after.rbegin();
  out.uvarint(static_cast<std::uint32_t>(front));
  out.uvarint(static_cast<std::uint32_t>(back));
  put_list(out, std::vector<T>(after.begin() + front, after.end() - back));
}

template <class T, class Get>
void apply_splice(read_cursor& in, std::vector<T>& list, Get get_list) {
  const std::ptrdiff_t front = in.uvarint();
  const std::ptrdiff_t back = in.uvarint();
  auto middle = get_list(in);
  if (front + back > std::ssize(list))
    in.fail();
  else
    list.insert(list.erase(list.begin() + front, list.end() - back), middle.begin(), middle.end());
}

std::string encode_change(const topic_partition& name, const partition_checkpoint& state,
                          const checkpoint_changes& changes, const std::vector<segment_info>& old_segments = {},
                          const std::vector<epoch_start>& old_epochs = {}) {
  std::vector<char> raw;
  write_cursor out{raw};
  put(out, state.log_start);
  put(out, state.flushed_end);
  put(out, state.settled);
  put_splice(out, old_segments, state.segments, put_segments);
  put_splice(out, old_epochs, state.epochs, put_epochs);
  put_compacted(out, state.compacted);
  out.number(static_cast<std::uint8_t>(state.transactions.is_used()));
  if (state.transactions.is_used()) {
    put(out, changes.first_abort);
    state.transactions.encode(out);
  }
  out.put({changes.producers.rows.data(), changes.producers.rows.size()});
  return encode_entry(changes.from ? checkpoint_entry::changed_partition : checkpoint_entry::whole_partition, name,
                      {raw.data(), raw.size()});
}

void add_whole_row(checkpoint_changes& changes, const producer_memory& producer) {
  producer_row{producer.id, 0, pack_producer(producer)}.append_to(changes.producers.rows);
}

/// Replays the entries of one partition, from a whole one on. The payloads must outlive it.
class partition_replay {
public:
  /// False for invalid input.
  bool apply(std::string_view payload) {
    read_cursor in{payload};
    state_.log_start = get<offset>(in);
    state_.flushed_end = get<offset>(in);
    state_.settled = get<offset>(in);
    apply_splice(in, state_.segments, [](read_cursor& from) { return get_segments(from, incremental_version); });
    apply_splice(in, state_.epochs, get_epochs);
    state_.compacted = get_compacted(in);
    if (in.number<std::uint8_t>() != 0)
      apply_transactions(in);
    else
      state_.transactions = {};
    while (in.remaining() > 0)
      rows_.push_back(producer_row::read(in));
    return in.ok();
  }

  /// Without its producers.
  partition_checkpoint& state() { return state_; }

  /// Unpacks one at a time, in the order of their ids. False for invalid input.
  template <class Visit>
  bool for_each_producer(Visit visit) {
    std::ranges::stable_sort(rows_, {}, &producer_row::id);
    producer_memory producer;
    auto& batches = producer.batches;
    for (auto row = rows_.begin(); row != rows_.end();) {
      producer.id = row->id;
      batches.clear();
      for (; row != rows_.end() && row->id == producer.id; ++row) {
        batches.erase(batches.begin(), batches.end() - std::min<std::ptrdiff_t>(row->kept, std::ssize(batches)));
        if (!row->packed.empty() && !unpack_producer(row->packed, producer))
          return false;
      }
      if (!std::prev(row)->packed.empty())
        visit(producer);
    }
    return true;
  }

private:
  void apply_transactions(read_cursor& in) {
    state_.transactions.forget_aborts_below(get<offset>(in));
    auto later = transaction_index::decode(in);
    later.aborted().for_each_from(offset{0}, [&](const finished_transaction& one) {
      if (one.marker < std::exchange(last_abort_, one.marker))
        in.fail();
      return in.ok();
    });
    if (in.ok())
      state_.transactions.advance_to(std::move(later));
  }

  partition_checkpoint state_;
  std::vector<producer_row> rows_;
  offset last_abort_{0};
};

using partition_payloads = std::map<topic_partition, std::vector<std::string_view>>;

/// False for invalid input.
bool sort_entry(const entry_view& entry, partition_payloads& payloads, checkpoint& out) {
  read_cursor in{entry.payload};
  auto garbage = [&] { return segment_garbage{entry.name, {get<offset>(in), in.number<std::uint32_t>()}}; };
  switch (entry.kind) {
  case checkpoint_entry::whole_partition:
    payloads[entry.name] = {entry.payload};
    return true;
  case checkpoint_entry::changed_partition: {
    auto& known = payloads[entry.name];
    known.push_back(entry.payload);
    return known.size() > 1;
  }
  case checkpoint_entry::erase_partition:
    return payloads.erase(entry.name) > 0;
  case checkpoint_entry::add_removed:
    return out.removed.insert(entry.name).second;
  case checkpoint_entry::erase_removed:
    return out.removed.erase(entry.name) > 0;
  case checkpoint_entry::add_garbage:
    return out.garbage.insert(garbage()).second && in.ok();
  case checkpoint_entry::erase_garbage:
    return out.garbage.erase(garbage()) > 0 && in.ok();
  }
  return false;
}

} // namespace

std::string encode_entry(checkpoint_entry kind, const topic_partition& name, std::string_view payload) {
  std::vector<char> raw;
  write_cursor out{raw};
  out.number(static_cast<std::uint8_t>(kind));
  put_name(out, name);
  out.varlong(std::ssize(payload));
  std::string entry{raw.begin(), raw.end()};
  entry += payload;
  return entry;
}

std::string encode_entry(checkpoint_entry kind, const segment_garbage& garbage) {
  std::vector<char> raw;
  write_cursor out{raw};
  put(out, garbage.segment.base);
  out.number(garbage.segment.revision);
  return encode_entry(kind, garbage.partition, {raw.data(), raw.size()});
}

result<checkpoint> decode_checkpoint_entries(std::string_view body, const topic_partition* only) {
  checkpoint out;
  partition_payloads payloads;
  for (read_cursor in{body}; in.remaining() > 0;) {
    auto position = checkpoint_header_size + in.position();
    if (auto entry = entry_view::read(in); !in.ok() || !sort_entry(entry, payloads, out))
      return fail(errc::corrupt, "invalid entry at " + std::to_string(position));
  }
  for (const auto& [name, changes] : payloads) {
    if (only && name != *only)
      continue;
    partition_replay replay;
    if (!std::ranges::all_of(changes, [&](std::string_view payload) { return replay.apply(payload); })
        || !replay.for_each_producer([&](const producer_memory& one) { replay.state().producers.push_back(one); }))
      return fail(errc::corrupt, "invalid entry of the partition " + name.to_string());
    out.partitions.emplace_hint(out.partitions.end(), name, std::move(replay.state()));
  }
  return out;
}

std::string partition_entries::update(const topic_partition& name, const partition_checkpoint& state,
                                      const std::optional<checkpoint_changes>& changes) {
  std::string entry;
  if (changes && changes->from) {
    CHECK(*changes->from == flushed_end_, "changes start from the state that was stored last");
    entry = encode_change(name, state, *changes, segments_, epochs_);
    if (auto size = entries_.size() + entry.size(); size > entries_.capacity())
      entries_.reserve(size + static_cast<std::size_t>(credit_bytes_)); // less than doubling it
    entries_.insert(entries_.end(), entry.begin(), entry.end());
    credit_bytes_ -= static_cast<std::int64_t>(entry.size() + changes->producers.count * obsolete_bytes_per_row);
    if (credit_bytes_ < 0)
      merge(name);
  } else {
    checkpoint_changes all;
    for (const auto& producer : state.producers)
      add_whole_row(all, producer);
    entry = encode_change(name, state, changes ? *changes : all);
    start_with(entry);
  }
  flushed_end_ = state.flushed_end;
  segments_ = state.segments;
  epochs_ = state.epochs;
  return entry;
}

void partition_entries::merge(const topic_partition& name) {
  partition_replay replay;
  auto is_valid = true;
  for (read_cursor in{entries()}; in.remaining() > 0;)
    is_valid &= replay.apply(entry_view::read(in).payload);
  checkpoint_changes all;
  is_valid &= replay.for_each_producer([&](const producer_memory& one) { add_whole_row(all, one); });
  CHECK(is_valid, "entries that were encoded here can be decoded");
  start_with(encode_change(name, replay.state(), all));
}

// A merge waits for changes of half the size that it rewrites, so its cost is proportional to them.
void partition_entries::start_with(std::string_view whole) {
  entries_ = std::vector<char>(whole.begin(), whole.end());
  credit_bytes_ = std::ssize(whole) / 2;
}

} // namespace troupe::storage
