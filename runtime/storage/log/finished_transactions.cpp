#include "runtime/storage/log/finished_transactions.hpp"

#include <algorithm>
#include <limits>

namespace troupe::storage {

namespace {

constexpr std::size_t transactions_per_block = 128;

void write_finished(write_cursor& out, const std::vector<finished_transaction>& entries) {
  out.uvarint(static_cast<std::uint32_t>(entries.size()));
  offset previous{0};
  for (auto& one : entries) {
    out.varlong(one.producer.value());
    out.varint(one.epoch.value());
    out.varlong(one.marker - previous);
    out.varlong(one.marker - one.first);
    out.varlong(one.first - one.oldest_open);
    previous = one.marker;
  }
}

std::vector<finished_transaction> read_finished(read_cursor& in) {
  auto distance = [&](std::int64_t most) {
    auto value = in.varlong();
    if (value < 0 || value > most)
      in.fail();
    return in.ok() ? value : 0;
  };
  std::vector<finished_transaction> entries;
  offset previous{0};
  for (auto count = in.uvarint(); count > 0 && in.ok(); --count) {
    auto& one = entries.emplace_back();
    one.producer = producer_id{in.varlong()};
    one.epoch = producer_epoch{static_cast<std::int16_t>(in.varint())};
    one.marker = previous = previous + distance(std::numeric_limits<std::int64_t>::max() - previous.value());
    one.first = one.marker - distance(one.marker.value());
    one.oldest_open = one.first - distance(one.first.value());
  }
  return entries;
}

auto marker_at_or_above(auto& entries, offset from) {
  return std::ranges::lower_bound(entries, from, {}, &finished_transaction::marker);
}

} // namespace

finished_transactions::block finished_transactions::block::of(const std::vector<finished_transaction>& entries) {
  std::vector<char> raw;
  write_cursor out{raw};
  write_finished(out, entries);
  return {entries.front().marker, entries.back().marker, bytes::copy_of({raw.data(), raw.size()})};
}

std::vector<finished_transaction> finished_transactions::block::entries() const {
  read_cursor in{encoded.view()};
  return read_finished(in);
}

const std::vector<finished_transactions::block>& finished_transactions::blocks() const {
  static const std::vector<block> none;
  return blocks_ ? *blocks_ : none;
}

// use_count() alone does not synchronize with a thread that has just dropped its copy. Releasing `held` does.
std::vector<finished_transactions::block>& finished_transactions::own_blocks() {
  if (auto held = blocks_; held.use_count() != 2)
    blocks_ = std::make_shared<std::vector<block>>(blocks());
  return *blocks_;
}

// Sealing only the older half keeps lookups near the log end free of decoding.
void finished_transactions::push_back(const finished_transaction& newest) {
  newest_.push_back(newest);
  if (newest_.size() < 2 * transactions_per_block)
    return;
  auto half = newest_.begin() + transactions_per_block;
  own_blocks().push_back(block::of({newest_.begin(), half}));
  newest_.erase(newest_.begin(), half);
}

void finished_transactions::for_each_from(offset from,
                                          const std::function<bool(const finished_transaction&)>& visit) const {
  auto visit_all = [&](const std::vector<finished_transaction>& entries) {
    return std::all_of(marker_at_or_above(entries, from), entries.end(), std::cref(visit));
  };
  for (auto i = std::ranges::lower_bound(blocks(), from, {}, &block::last_marker); i != blocks().end(); ++i)
    if (!visit_all(i->entries()))
      return;
  visit_all(newest_);
}

std::vector<record::aborted_transaction> finished_transactions::overlapping(offset from, offset end) const {
  std::vector<record::aborted_transaction> found;
  for_each_from(from, [&](const finished_transaction& one) {
    if (one.first < end)
      found.push_back({one.producer, one.first});
    return one.oldest_open < end;
  });
  std::ranges::sort(found, {}, &record::aborted_transaction::first_offset);
  return found;
}

std::vector<finished_transaction> finished_transactions::take_from(offset from) {
  auto first = std::ranges::lower_bound(blocks(), from, {}, &block::last_marker);
  std::vector<finished_transaction> taken;
  for (auto i = first; i != blocks().end(); ++i)
    std::ranges::copy(i->entries(), std::back_inserter(taken));
  if (auto kept = static_cast<std::size_t>(first - blocks().begin()); kept < blocks().size())
    own_blocks().resize(kept);
  std::ranges::copy(newest_, std::back_inserter(taken));
  auto kept_end = marker_at_or_above(taken, from);
  newest_.assign(taken.begin(), kept_end);
  taken.erase(taken.begin(), kept_end);
  return taken;
}

void finished_transactions::erase_below(offset end) {
  newest_.erase(newest_.begin(), marker_at_or_above(newest_, end));
  if (blocks().empty() || blocks().front().first_marker >= end)
    return;
  auto& own = own_blocks();
  own.erase(own.begin(), std::ranges::lower_bound(own, end, {}, &block::last_marker));
  if (own.empty() || own.front().first_marker >= end)
    return;
  auto entries = own.front().entries();
  own.front() = block::of({marker_at_or_above(entries, end), entries.end()});
}

void finished_transactions::encode(write_cursor& out) const {
  out.uvarint(static_cast<std::uint32_t>(blocks().size()));
  for (auto& one : blocks())
    out.put(one.encoded.view());
  write_finished(out, newest_);
}

finished_transactions finished_transactions::decode(read_cursor& in) {
  finished_transactions list;
  for (auto count = in.uvarint(); count > 0 && in.ok(); --count) {
    auto entries = read_finished(in);
    if (entries.empty())
      in.fail();
    else
      list.own_blocks().push_back(block::of(entries));
  }
  list.newest_ = read_finished(in);
  return list;
}

} // namespace troupe::storage
