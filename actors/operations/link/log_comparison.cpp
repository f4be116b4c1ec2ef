#include "actors/operations/link/log_comparison.hpp"

#include <algorithm>
#include <unordered_map>

namespace troupe::operations {

namespace {

constexpr std::int64_t sample_ranges = 8;
constexpr std::int64_t sample_range_offsets = 1'000;
constexpr std::int64_t progress_step_records = 1'024;
constexpr offset unbounded_offset{INT64_MAX};

std::string offset_text(offset at) { return std::to_string(at.value()); }

/// The records of one side in [from, until), holding one fetch at a time.
class record_stream {
public:
  record_stream(log_reader& log, std::string side, bool read_committed, offset from, offset until)
      : log_(log), side_(std::move(side)), read_committed_(read_committed), until_(until) {
    chunk_.next = from;
    chunk_.readable_end = unbounded_offset;
  }

  /// Null at the end. Valid until pop().
  result<const client::received_record*> peek() {
    while (at_ == client::record_batch::iterator{}) {
      if (batch_ < chunk_.batches.size()) {
        at_ = chunk_.batches[batch_++].begin();
        continue;
      }
      if (chunk_.next >= std::min(until_, chunk_.readable_end))
        return nullptr;
      if (auto loaded = load(); !loaded)
        return fail(loaded.error().code, "at the " + side_ + ": " + loaded.error().detail);
    }
    return at_->offset < until_ ? &*at_ : nullptr;
  }
  void pop() { ++at_; }
  /// Continues to the end of the log, however far that moves.
  void lift_limit() {
    until_ = unbounded_offset;
    chunk_.readable_end = unbounded_offset;
  }

  const std::string& side() const { return side_; }
  /// Retention has deleted the offsets below this one while they were being read.
  offset deleted_below() const { return deleted_below_; }
  bool has_transactions() const { return has_transactions_; }

private:
  result<void> load() {
    auto chunk = log_.read(chunk_.next, read_committed_);
    if (!chunk && chunk.error() == errc::offset_out_of_range) {
      auto now = log_.bounds();
      if (!now || now->start <= chunk_.next)
        return fail(std::move(chunk));
      chunk_.next = deleted_below_ = now->start;
      return {};
    }
    return std::move(chunk).transform([&](log_chunk&& next) {
      chunk_ = std::move(next);
      batch_ = 0;
      has_transactions_ |= chunk_.has_transactions;
    });
  }

  log_reader& log_;
  std::string side_;
  bool read_committed_;
  offset until_;
  log_chunk chunk_;
  std::size_t batch_ = 0;
  client::record_batch::iterator at_;
  offset deleted_below_{0};
  bool has_transactions_ = false;
};

/// The keys whose hash has `bits` under `mask`.
struct key_slice {
  std::size_t mask = 0;
  std::size_t bits = 0;
};

/// Records that only one side has, until a later record with their key explains it.
class unexplained_records {
public:
  /// When it is full, it leaves half of its keys to a further pass, which it adds to `postponed`.
  unexplained_records(key_slice slice, std::size_t size_max, std::vector<key_slice>& postponed)
      : slice_(slice), size_max_(size_max), postponed_(postponed) {}

  bool empty() const { return waiting_.empty(); }
  void supersede(const client::received_record& record) {
    if (record.key && !empty())
      waiting_.erase(hash(*record.key));
  }
  void add(const client::received_record& record, const record_stream& holder) {
    if (!record.key || !record.value || !is_ours(hash(*record.key)))
      return;
    waiting_[hash(*record.key)] = {record.offset, &holder};
    if (waiting_.size() <= size_max_)
      return;
    auto bit = slice_.mask + 1;
    slice_.mask |= bit;
    postponed_.push_back({slice_.mask, slice_.bits | bit});
    std::erase_if(waiting_, [&](const auto& entry) { return !is_ours(entry.first); });
  }
  std::optional<log_difference> first() const {
    auto found = std::ranges::min_element(waiting_, {}, [](const auto& entry) { return entry.second.first; });
    if (found == waiting_.end())
      return {};
    return log_difference{found->second.first, "only the " + found->second.second->side()
                                                   + " has this record, and no later record has its key"};
  }

private:
  static std::size_t hash(std::string_view key) { return std::hash<std::string_view>{}(key); }
  bool is_ours(std::size_t hashed) const { return (hashed & slice_.mask) == slice_.bits; }

  key_slice slice_;
  std::size_t size_max_;
  std::vector<key_slice>& postponed_;
  std::unordered_map<std::size_t, std::pair<offset, const record_stream*>> waiting_;
};

/// Empty if they are equal.
std::string record_difference(const client::received_record& source, const client::received_record& mirror) {
  auto differs = [](const std::string& what, const std::string& there, const std::string& here) {
    return what + " (" + there + " at the source, " + here + " at the mirror)";
  };
  auto size = [](std::optional<std::string_view> data) {
    return data ? std::to_string(data->size()) + " bytes" : "null";
  };
  if (source.key != mirror.key)
    return differs("the keys differ", size(source.key), size(mirror.key));
  if (source.value != mirror.value)
    return differs("the values differ", size(source.value), size(mirror.value));
  if (source.timestamp != mirror.timestamp)
    return differs("the timestamps differ", std::to_string(source.timestamp.value()),
                   std::to_string(mirror.timestamp.value()));
  if (source.raw.raw_headers != mirror.raw.raw_headers && source.headers() != mirror.headers())
    return differs("the headers differ", std::to_string(source.raw.header_count),
                   std::to_string(mirror.raw.header_count));
  return {};
}

/// One walk over a range of both logs at one isolation level.
class comparison_pass {
public:
  /// Without `unexplained`, any record of a compacted topic may be missing on one side.
  comparison_pass(record_stream source, record_stream mirror, const comparison_rules& rules,
                  unexplained_records* unexplained)
      : source_(std::move(source)), mirror_(std::move(mirror)), rules_(rules), unexplained_(unexplained) {}

  result<void> run() {
    while (!difference) {
      auto there = source_.peek();
      auto here = there ? mirror_.peek() : there;
      if (!here)
        return fail(std::move(here));
      if (!*there && !*here)
        return explain_by_later_records();
      if (!*here || (*there && (*there)->offset < (*here)->offset))
        take_single(**there, source_, mirror_);
      else if (!*there || (*here)->offset < (*there)->offset)
        take_single(**here, mirror_, source_);
      else
        take_pair(**there, **here);
    }
    return {};
  }
  bool has_transactions() const { return source_.has_transactions() || mirror_.has_transactions(); }

  std::int64_t records = 0;
  std::int64_t compacted = 0;
  std::optional<log_difference> difference;

private:
  void take_pair(const client::received_record& there, const client::received_record& here) {
    if (auto message = record_difference(there, here); !message.empty()) {
      difference = {there.offset, std::move(message)};
      return;
    }
    if (unexplained_)
      unexplained_->supersede(there);
    if (++records % progress_step_records == 0 && rules_.on_progress)
      rules_.on_progress(progress_step_records);
    source_.pop();
    mirror_.pop();
  }

  void take_single(const client::received_record& record, record_stream& holder, const record_stream& other) {
    if (unexplained_)
      unexplained_->supersede(record);
    if (record.offset >= other.deleted_below()) {
      if (!rules_.is_compacted)
        difference = {record.offset, "only the " + holder.side() + " has this record"};
      else
        ++compacted;
      if (unexplained_)
        unexplained_->add(record, holder);
    }
    holder.pop();
  }

  /// The record that superseded a missing one may lie beyond the range that both sides have.
  result<void> explain_by_later_records() {
    if (!unexplained_)
      return {};
    for (auto* stream : {&source_, &mirror_})
      for (stream->lift_limit(); !unexplained_->empty(); stream->pop()) {
        auto record = stream->peek();
        if (!record)
          return fail(std::move(record));
        if (!*record)
          break;
        unexplained_->supersede(**record);
      }
    difference = unexplained_->first();
    return {};
  }

  record_stream source_;
  record_stream mirror_;
  const comparison_rules& rules_;
  unexplained_records* unexplained_;
};

class log_comparer {
public:
  log_comparer(log_reader& source, log_reader& mirror, const comparison_rules& rules)
      : source_(source), mirror_(mirror), rules_(rules) {}

  result<log_comparison> run() {
    auto done = read_bounds(found_)
                    .and_then([&] { return compare_level(true); })
                    .and_then([&]() -> result<void> {
                      // Without transactions, the second level would read the same records again.
                      if (!has_transactions_ && shared_end(true) == shared_end(false))
                        return {};
                      return compare_level(false);
                    })
                    .and_then([&] { return compare_ends(); });
    return done.transform([&] { return std::move(found_); });
  }

private:
  /// The mirror's first, so that it cannot seem to be ahead.
  result<void> read_bounds(log_comparison& into) {
    auto read = [](log_reader& log, const std::string& side, log_bounds& bounds) -> result<void> {
      auto now = log.bounds();
      if (!now)
        return fail(now.error().code, "at the " + side + ": " + now.error().detail);
      bounds = *now;
      return {};
    };
    return read(mirror_, "mirror", into.mirror).and_then([&] { return read(source_, "source", into.source); });
  }

  bool is_promoted() const { return rules_.promoted_at != no_offset; }
  offset shared_end(bool read_committed) const {
    return std::min({found_.source.readable_end(read_committed), found_.mirror.readable_end(read_committed),
                     is_promoted() ? rules_.promoted_at : unbounded_offset});
  }

  void add_difference(log_difference difference) {
    if (!found_.difference || difference.at < found_.difference->at)
      found_.difference = std::move(difference);
  }

  std::vector<std::pair<offset, offset>> ranges(bool read_committed) const {
    auto from = std::max(found_.source.start, std::min(found_.mirror.start, rules_.expired_below));
    auto until = shared_end(read_committed);
    auto size = until.value() - from.value();
    if (!rules_.is_sampled || size <= sample_ranges * sample_range_offsets)
      return {{from, until}};
    std::vector<std::pair<offset, offset>> sample;
    for (std::int64_t i = 0; i < sample_ranges - 1; ++i) {
      auto first = from + i * ((size - sample_range_offsets) / (sample_ranges - 1));
      sample.emplace_back(first, first + sample_range_offsets);
    }
    sample.emplace_back(offset{until.value() - sample_range_offsets}, until);
    return sample;
  }

  result<void> compare_level(bool read_committed) {
    std::int64_t records = 0;
    std::int64_t compacted = 0;
    for (auto [from, until] : ranges(read_committed)) {
      // Compaction also removes aborted records, so only the committed ones can be accounted for. That takes all later
      // records, which a sample has only in its last range.
      auto explains = rules_.is_compacted && read_committed && until == shared_end(true);
      for (std::vector<key_slice> slices{{}}; !slices.empty();) {
        auto slice = slices.back();
        slices.pop_back();
        unexplained_records unexplained{slice, rules_.pending_keys_max, slices};
        comparison_pass pass{{source_, "source", read_committed, from, until},
                             {mirror_, "mirror", read_committed, std::max(from, found_.mirror.start), until},
                             rules_,
                             explains ? &unexplained : nullptr};
        if (auto done = pass.run(); !done)
          return done;
        has_transactions_ |= pass.has_transactions();
        if (slice.mask == 0) {
          records += pass.records;
          compacted += pass.compacted;
        }
        if (pass.difference && pass.has_transactions())
          pass.difference->message += read_committed ? ", with read_committed" : ", with read_uncommitted";
        if (pass.difference)
          add_difference(std::move(*pass.difference));
      }
    }
    found_.records = std::max(found_.records, records);
    found_.compacted = std::max(found_.compacted, compacted);
    return {};
  }

  result<void> compare_ends() {
    const auto& source = found_.source;
    auto copied_end = is_promoted() ? rules_.promoted_at : found_.mirror.end;
    if (source.end < copied_end)
      add_difference({source.end, "the source's log ends here, but the mirror's at " + offset_text(copied_end)});
    else if (source.end > copied_end && is_promoted())
      add_difference(
          {copied_end, "the mirror was promoted here, but the source's log goes on to " + offset_text(source.end)});
    else
      found_.lag = source.end.value() - copied_end.value();
    if (is_promoted() || source.end != copied_end || source.stable == found_.mirror.stable)
      return {};
    // The two offsets of a side are not read atomically, so only logs at rest can be judged.
    log_comparison again;
    return read_bounds(again).transform([&] {
      if (again.source == source && again.mirror == found_.mirror)
        add_difference({shared_end(true), "the last stable offset is " + offset_text(source.stable)
                                              + " at the source, but " + offset_text(found_.mirror.stable)
                                              + " at the mirror"});
    });
  }

  log_reader& source_;
  log_reader& mirror_;
  const comparison_rules& rules_;
  log_comparison found_;
  bool has_transactions_ = false;
};

} // namespace

result<log_comparison> compare_logs(log_reader& source, log_reader& mirror, const comparison_rules& rules) {
  return log_comparer{source, mirror, rules}.run();
}

} // namespace troupe::operations
