#include <troupe/check.hpp>
#include <troupe/record_batch.hpp>

#include "runtime/base/limits.hpp"
#include "runtime/client/open_batches.hpp"
#include "runtime/record/batch_view.hpp"
#include "runtime/record/builder.hpp"

#include <algorithm>
#include <set>

namespace troupe::client {

struct record_batch::content {
  /// The wanted records of one stored batch; in its memory, or in `owned`.
  struct section {
    std::string_view records;
    offset base_offset;
    timestamp_ms base_timestamp; ///< with broker_time: that of all records
    bool broker_time = false;
  };

  std::string topic;
  partition_id partition;
  offset first = no_offset;
  offset next = no_offset;
  leader_epoch last_epoch = no_leader_epoch;
  std::size_t record_count = 0;
  std::size_t size_bytes = 0;
  std::vector<section> sections;
  std::vector<bytes> stored;
  std::vector<record::growing_buffer> owned;
};

namespace {

using content = record_batch::content;

/// Recognizes the batches of aborted transactions. It must see every batch of a fetch, in order.
class abort_filter {
public:
  explicit abort_filter(std::vector<record::aborted_transaction> aborted) : upcoming_(std::move(aborted)) {
    std::ranges::sort(upcoming_, std::greater{}, &record::aborted_transaction::first_offset);
  }

  bool skips(const record::batch_view& batch) {
    for (; !upcoming_.empty() && upcoming_.back().first_offset < batch.next_offset(); upcoming_.pop_back())
      aborting_.insert(upcoming_.back().producer);
    if (!batch.is_control())
      return batch.is_transactional() && aborting_.contains(batch.producer_id());
    if (auto marker = record::marker_of(batch); marker && !marker->commits)
      aborting_.erase(marker->producer);
    return true;
  }

private:
  std::vector<record::aborted_transaction> upcoming_; ///< the earliest last
  std::set<producer_id> aborting_;
};

/// Adds what is wanted of one batch; with an error, nothing.
result<void> add_batch(content& to, const record::batch_view& batch, offset from, bool check_crcs,
                       record::decompression_budget& budget, abort_filter& filter) {
  if (check_crcs && !batch.crc_ok())
    return fail(errc::checksum_mismatch);
  if (filter.skips(batch))
    return {};
  content::section section;
  section.records = batch.records_section();
  std::optional<record::growing_buffer> unpacked;
  if (batch.compression() != record::compression::none) {
    auto done = record::decompress(batch.compression(), section.records, budget);
    if (!done)
      return fail(std::move(done));
    unpacked = std::move(*done);
    section.records = unpacked->view();
  }
  record::record_cursor cursor{section.records};
  std::size_t passed_over = 0;
  std::int32_t count = 0;
  std::size_t wanted = 0;
  for (auto next = cursor.next(); next; next = cursor.next()) {
    ++count;
    if (batch.base_offset() + next->offset_delta < from)
      passed_over = cursor.position();
    else
      ++wanted;
  }
  if (!cursor.ok() || count != batch.record_count())
    return fail(errc::invalid_record);
  if (wanted == 0)
    return {};
  section.records.remove_prefix(passed_over);
  section.base_offset = batch.base_offset();
  section.broker_time = batch.timestamp_type() == record::timestamp_type::log_append_time;
  section.base_timestamp = section.broker_time ? batch.max_timestamp() : batch.base_timestamp();
  to.sections.push_back(section);
  to.record_count += wanted;
  if (unpacked) {
    to.size_bytes += unpacked->size();
    to.owned.push_back(std::move(*unpacked));
  }
  return {};
}

const std::shared_ptr<const content>& nothing() {
  static const auto empty = std::make_shared<const content>();
  return empty;
}

} // namespace

opened_batches open_batches(const std::string& topic, partition_id partition, offset from, std::vector<bytes> stored,
                            bool check_crcs, std::vector<record::aborted_transaction> aborted) {
  abort_filter filter{std::move(aborted)};
  opened_batches done;
  std::shared_ptr<content> open;
  record::decompression_budget budget{limits::decompressed_large_batch_max_bytes};
  auto finish = [&] {
    if (open && open->next != no_offset)
      done.batches.emplace_back(std::exchange(open, nullptr));
  };
  auto begin_at = [&](offset first) {
    finish();
    open = std::make_shared<content>();
    open->topic = topic;
    open->partition = partition;
    open->first = first;
  };
  for (auto& slice : stored) {
    record::batch_cursor batches{slice.view()};
    for (auto batch = batches.next(); batch; batch = batches.next()) {
      if (batch->next_offset() <= from)
        continue;
      if (!open || open->next != batch->base_offset() || open->last_epoch != batch->partition_leader_epoch())
        begin_at(std::max(from, batch->base_offset()));
      if (auto added = add_batch(*open, *batch, from, check_crcs, budget, filter); !added) {
        finish();
        if (added.error() == errc::too_large && !done.batches.empty())
          return done; // alone it may fit
        done.why = {added.error().code, "the batch at offset " + std::to_string(batch->base_offset().value())};
        done.behind_it = batch->next_offset();
        return done;
      }
      if (open->stored.empty() || open->stored.back().data() != slice.data())
        open->stored.push_back(slice);
      open->next = batch->next_offset();
      open->last_epoch = batch->partition_leader_epoch();
      open->size_bytes += batch->size();
    }
    if (!batches.ok()) {
      finish();
      done.why = batches.error();
      return done;
    }
  }
  finish();
  return done;
}

result<record_batch> make_batch(std::string topic, partition_id partition, offset first,
                                const std::vector<new_record>& records) {
  record::batch_options options;
  options.base_offset = first;
  record::batch_builder builder{options};
  std::vector<record::header_view> headers;
  auto text_of = [](const std::optional<bytes>& data) { return data ? std::optional{data->view()} : std::nullopt; };
  for (auto& record : records) {
    headers.clear();
    for (auto& header : record.headers)
      headers.push_back({header.key, text_of(header.value)});
    if (auto added = builder.add(record.timestamp, text_of(record.key), text_of(record.value), headers); !added)
      return fail(std::move(added));
  }
  if (builder.empty())
    return record_batch{};
  return open_batches(topic, partition, first, {builder.build()}, false).batches.at(0);
}

record_batch::record_batch() : content_(nothing()) {}

const std::string& record_batch::topic() const noexcept { return content_->topic; }
partition_id record_batch::partition() const noexcept { return content_->partition; }
offset record_batch::first_offset() const noexcept { return content_->first; }
offset record_batch::next_offset() const noexcept { return content_->next; }
leader_epoch record_batch::last_epoch() const noexcept { return content_->last_epoch; }
std::size_t record_batch::record_count() const noexcept { return content_->record_count; }
std::size_t record_batch::size_bytes() const noexcept { return content_->size_bytes; }

record_batch::iterator record_batch::begin() const { return iterator{content_.get()}; }

record_batch::iterator::iterator(const content* in) : in_(in), left_(in->record_count) { load(); }

void record_batch::iterator::advance() {
  --left_;
  load();
}

/// The record that comes next, if one is left.
void record_batch::iterator::load() {
  if (left_ == 0)
    return;
  auto raw = cursor_.next();
  while (!raw) {
    CHECK(section_ < in_->sections.size(), "the records were counted when the batch was opened");
    auto& section = in_->sections[section_++];
    base_offset_ = section.base_offset.value();
    base_timestamp_ = section.base_timestamp.value();
    broker_time_ = section.broker_time;
    cursor_ = record::record_cursor{section.records};
    raw = cursor_.next();
  }
  now_.offset = troupe::offset{base_offset_ + raw->offset_delta};
  // Unsigned: the sum of what a producer wrote may wrap around.
  auto delta = broker_time_ ? 0 : static_cast<std::uint64_t>(raw->timestamp_delta);
  now_.timestamp = timestamp_ms{static_cast<std::int64_t>(static_cast<std::uint64_t>(base_timestamp_) + delta)};
  now_.key = raw->key;
  now_.value = raw->value;
  now_.raw = *raw;
}

} // namespace troupe::client
