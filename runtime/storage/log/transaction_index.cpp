#include "runtime/storage/log/transaction_index.hpp"

#include "runtime/record/transactional_producer_id.hpp"

#include <algorithm>
#include <limits>

namespace troupe::storage {

namespace {

void copy_transactions(const finished_transactions& source, offset from, finished_transactions& target) {
  source.for_each_from(from, [&](const finished_transaction& one) {
    target.push_back(one);
    return true;
  });
}

} // namespace

void transaction_index::begin(producer_id producer, open_transaction transaction) {
  auto [known, is_new] = open_.try_emplace(producer, transaction);
  if (is_new)
    open_starts_.insert(transaction.first);
  known->second.epoch = transaction.epoch; // it differs if compaction has removed the marker in between
}

void transaction_index::append(const batch_facts& batch) {
  if (batch.part == transaction_part::none || !record::is_transactional_producer(batch.producer))
    return;
  is_used_ = true;
  if (batch.part == transaction_part::records) {
    begin(batch.producer, {batch.producer_epoch, batch.base});
    return;
  }
  auto ended = open_.extract(batch.producer);
  if (ended.empty())
    return;
  auto [epoch, first] = ended.mapped();
  auto& list = batch.part == transaction_part::commit ? committed_ : aborted_;
  list.push_back({batch.producer, epoch, first, batch.base, *open_starts_.begin()});
  open_starts_.erase(open_starts_.find(first));
}

transaction_index transaction_index::as_of(offset end) const { return rewound(aborted_, end); }

transaction_index transaction_index::between(offset from, offset end) const {
  finished_transactions recent;
  copy_transactions(aborted_, from, recent);
  return rewound(std::move(recent), end);
}

void transaction_index::advance_to(transaction_index later) {
  copy_transactions(later.aborted_, offset{0}, aborted_);
  later.aborted_ = std::move(aborted_);
  *this = std::move(later);
}

offset transaction_index::first_abort() const {
  offset marker{std::numeric_limits<std::int64_t>::max()};
  aborted_.for_each_from(offset{0}, [&](const finished_transaction& oldest) {
    marker = oldest.marker;
    return false;
  });
  return marker;
}

transaction_index transaction_index::rewound(finished_transactions aborted, offset end) const {
  transaction_index earlier;
  if (!is_used_)
    return earlier;
  earlier.is_used_ = true;
  earlier.aborted_ = std::move(aborted);
  earlier.committed_ = committed_;
  if (gap_ && *gap_ < end)
    earlier.gap_ = gap_;
  for (auto* list : {&earlier.aborted_, &earlier.committed_})
    for (auto& later : list->take_from(end))
      if (later.first < end)
        earlier.begin(later.producer, {later.epoch, later.first});
  for (auto& [producer, transaction] : open_)
    if (transaction.first < end)
      earlier.begin(producer, transaction);
  return earlier;
}

offset transaction_index::last_stable(offset high_watermark) const {
  if (!is_used_)
    return high_watermark;
  auto known_end = std::min(high_watermark, gap_.value_or(high_watermark));
  auto stable = open_starts_.empty() ? known_end : std::min(known_end, *open_starts_.begin());
  for (auto* list : {&aborted_, &committed_})
    list->for_each_from(known_end, [&](const finished_transaction& next) {
      stable = std::min(stable, next.oldest_open);
      return false;
    });
  return stable;
}

const open_transaction* transaction_index::find_open(producer_id producer) const {
  auto found = open_.find(producer);
  return found == open_.end() ? nullptr : &found->second;
}

void transaction_index::encode(write_cursor& out) const {
  out.number(gap_.value_or(no_offset).value());
  out.uvarint(static_cast<std::uint32_t>(open_.size()));
  for (auto& [producer, transaction] : open_) {
    out.number(producer.value());
    out.number(transaction.epoch.value());
    out.number(transaction.first.value());
  }
  aborted_.encode(out);
  committed_.encode(out);
}

transaction_index transaction_index::decode(read_cursor& in) {
  transaction_index index;
  index.is_used_ = true;
  if (offset gap{in.number<std::int64_t>()}; gap != no_offset)
    index.gap_ = gap;
  for (auto count = in.uvarint(); count > 0 && in.ok(); --count) {
    producer_id producer{in.number<std::int64_t>()};
    index.begin(producer, {producer_epoch{in.number<std::int16_t>()}, offset{in.number<std::int64_t>()}});
  }
  index.aborted_ = finished_transactions::decode(in);
  index.committed_ = finished_transactions::decode(in);
  return index;
}

} // namespace troupe::storage
