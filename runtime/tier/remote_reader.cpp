#include "runtime/tier/remote_reader.hpp"

#include "runtime/storage/log/consumer_view.hpp"

#include <algorithm>

namespace troupe::tier {

namespace {

constexpr int read_ahead_max = 8;

template <class T>
result<std::shared_ptr<const void>> shared(result<T> decoded) {
  return std::move(decoded).transform(
      [](T&& value) { return std::shared_ptr<const void>{std::make_shared<const T>(std::move(value))}; });
}

std::span<const block> blocks_from(const footer& of, offset from) {
  return {std::ranges::upper_bound(of.blocks, from, {}, &block::end), of.blocks.end()};
}

} // namespace

/// One attempt at a query. It stops at the first thing that it lacks, and its functions then return null.
class remote_reader::walk {
public:
  walk(remote_reader& owner, const remote_log& log) : owner_(owner), log_(log), manifest_(log.known) {
    if (!manifest_)
      manifest_ = index<manifest>({log.state->manifest},
                                  [](const bytes& data) { return shared(decode_manifest(data.view())); });
  }

  template <class T>
  attempt<T> outcome(T found) const {
    if (failure_ != errc::none)
      return std::unexpected<error>(failure_);
    return is_stopped_ ? std::nullopt : std::optional{std::move(found)};
  }

  /// The first data object that ends above `from`, begins below `limit`, and reaches that timestamp.
  std::optional<part> object_from(offset from, offset limit, timestamp_ms timestamp = no_timestamp) {
    return manifest_ ? search(manifest_->parts, from, limit, timestamp) : std::nullopt;
  }

  std::optional<part> object_at(offset at) {
    auto found = object_from(at, at + 1);
    if (!found && !is_stopped_)
      stop({errc::corrupt, "object " + log_.state->manifest + " lacks offset " + std::to_string(at.value())});
    return found;
  }

  std::shared_ptr<const footer> footer_of(const part& object) {
    return index<footer>({manifest_->key_of(object), footer_range(object)},
                         [object](const bytes& data) { return shared(decode_footer(data.view(), object)); });
  }

  download_cache::entry* start_block(const part& object, const block& which, download_cache::urgency how) {
    const download_cache::name name{manifest_->key_of(object), which.range};
    if (auto* found = owner_.blocks_.find(name))
      return found;
    return owner_.blocks_.load(name, how, [which](bytes data) {
      return shared(verify_block(data.view(), which).transform([&] { return std::move(data); }));
    });
  }

  std::shared_ptr<const bytes> data_of(const part& object, const block& which) {
    return value_of<bytes>(start_block(object, which, download_cache::urgency::wanted));
  }

  /// The window doubles with each block that was itself read ahead, so a single fetch costs little.
  void read_ahead(const part& object, const block& current, offset end) {
    const auto* own = start_block(object, current, download_cache::urgency::wanted);
    auto count = own ? own->read_ahead : 0;
    auto window = std::min(2 * count, read_ahead_max);
    for (auto next = current.end; count > 0 && next < end; --count) {
      auto holder = object_from(next, end);
      auto index = holder ? footer_of(*holder) : nullptr;
      if (!holder)
        return;
      if (!index) {
        next = holder->end;
        continue;
      }
      const auto& which = blocks_from(*index, next).front();
      auto* started = start_block(*holder, which, download_cache::urgency::ahead);
      if (!started)
        return;
      started->read_ahead = std::max(started->read_ahead, window);
      next = which.end;
    }
  }

  void pass(const part& object, const block& which) const {
    owner_.blocks_.release({manifest_->key_of(object), which.range});
  }

  /// The largest timestamp of the parts that lie wholly above `from`.
  timestamp_ms max_timestamp_above(offset from) {
    auto largest = no_timestamp;
    auto take = [&](std::span<const part> parts) {
      for (const auto& one : parts_from(parts, from))
        if (one.base > from)
          largest = std::max(largest, one.max_timestamp);
    };
    take(manifest_->parts);
    const auto& first = parts_from(manifest_->parts, from).front();
    if (auto page = first.is_page ? page_of(first) : nullptr)
      take(*page);
    return largest;
  }

  /// Calls `find` for each batch of the block that ends above `from`, until `take` accepts what it has found.
  void search_block(const part& object, const block& which, offset from, auto find, auto take) {
    // Each attempt renews the hold on its first block, so a second one that waited for room could wait for ever.
    auto how = std::exchange(holds_block_, true) ? download_cache::urgency::always : download_cache::urgency::wanted;
    auto data = value_of<bytes>(start_block(object, which, how));
    for (record::batch_cursor batches{data ? data->view() : ""}; auto batch = batches.next();) {
      if (batch->next_offset() <= from)
        continue;
      result<std::optional<record::record_position>> found = find(*batch);
      if (!found)
        return stop(found.error());
      if (*found && take(remote_record{(*found)->offset, (*found)->timestamp, batch->partition_leader_epoch()}))
        return;
    }
  }

  attempt<remote_record> find_by_time(timestamp_ms timestamp, offset from, offset limit) {
    remote_record found;
    auto find = [&](const record::batch_view& batch) -> result<std::optional<record::record_position>> {
      record::decompression_budget budget;
      return batch.max_timestamp() < timestamp ? std::nullopt : record::find_by_time(batch, timestamp, from, budget);
    };
    auto take = [&](const remote_record& first) {
      found = first;
      return true;
    };
    auto is_over = [&] { return is_stopped() || found.at != no_offset; };
    for (auto next = from; !is_over();) {
      auto object = object_from(next, limit, timestamp);
      auto listed = object ? footer_of(*object) : nullptr;
      if (!listed)
        break;
      for (const auto& which : blocks_from(*listed, from))
        if (!is_over() && which.base < limit && which.max_timestamp >= timestamp)
          search_block(*object, which, from, find, take);
      next = object->end;
    }
    return outcome(found);
  }

  bool is_stopped() const { return is_stopped_; }

private:
  void stop(error why) {
    if (!std::exchange(is_stopped_, true))
      failure_ = std::move(why);
  }

  template <class T>
  std::shared_ptr<const T> value_of(const download_cache::entry* found) {
    if (!found || !found->value)
      stop(found ? found->failure : error{});
    return found ? std::static_pointer_cast<const T>(found->value) : nullptr;
  }

  template <class T>
  std::shared_ptr<const T> index(const download_cache::name& name, const download_cache::decoder& decode) {
    const auto* found = owner_.indexes_.find(name);
    return value_of<T>(found ? found : owner_.indexes_.load(name, download_cache::urgency::always, decode));
  }

  std::shared_ptr<const part_list> page_of(const part& page) {
    return index<part_list>({manifest_->key_of(page)}, [page, folders = manifest_->folders.size()](const bytes& data) {
      return shared(decode_page(data.view(), page, folders));
    });
  }

  std::optional<part> search(std::span<const part> parts, offset from, offset limit, timestamp_ms timestamp) {
    for (const auto& one : parts_from(parts, from)) {
      if (one.base >= limit)
        break;
      if (one.max_timestamp < timestamp)
        continue;
      if (!one.is_page)
        return one;
      auto page = page_of(one);
      if (!page)
        break;
      if (auto found = search(*page, from, limit, timestamp))
        return found;
    }
    return std::nullopt;
  }

  remote_reader& owner_;
  const remote_log& log_;
  bool is_stopped_ = false;
  bool holds_block_ = false;
  error failure_;
  manifest_ptr manifest_;
};

namespace {

/// False once the size limit is reached. The log may end where the store does, at `end`.
bool take_batches(const bytes& data, const remote_read& what, offset end, remote_batches& out) {
  record::batch_cursor batches{data.view()};
  for (auto at = batches.position(); auto batch = batches.next(); at = batches.position()) {
    if (batch->next_offset() <= what.from)
      continue;
    if (!what.for_consumer || !storage::is_hidden_from_consumer(*batch, what.from, end, out.slices.empty())) {
      if (out.size_bytes + batch->size() > what.max_bytes && !(what.at_least_one && out.slices.empty()))
        return false;
      auto slice = data.slice(at, batch->size());
      out.size_bytes += slice.size();
      if (out.slices.empty() || !out.slices.back().extend(slice))
        out.slices.push_back(std::move(slice));
    }
    out.next = batch->next_offset();
  }
  return true;
}

} // namespace

bool remote_reader::prepare(const remote_log& log, const remote_read& what) {
  walk through{*this, log};
  auto object = through.object_at(what.from);
  auto index = object ? through.footer_of(*object) : nullptr;
  if (index)
    through.data_of(*object, blocks_from(*index, what.from).front());
  auto state = through.outcome(true);
  if (index && state)
    through.read_ahead(*object, blocks_from(*index, what.from).front(), what.ahead_end);
  return !state || state->has_value();
}

attempt<remote_batches> remote_reader::read(const remote_log& log, const remote_read& what) {
  if (!prepare(log, what))
    return std::nullopt;
  walk through{*this, log};
  auto object = through.object_at(what.from);
  auto index = object ? through.footer_of(*object) : nullptr;
  remote_batches out{.next = what.from};
  if (!index)
    return through.outcome(std::move(out));
  for (const auto& which : blocks_from(*index, what.from)) {
    auto data = through.data_of(*object, which);
    if (!data || !take_batches(*data, what, log.state->end, out))
      break;
    through.pass(*object, which);
    if (out.size_bytes >= what.max_bytes && !out.slices.empty())
      break;
  }
  if (out.next == what.from)
    return through.outcome(std::move(out));
  out.aborted = index->aborted.overlapping(what.from, out.next);
  return out;
}

attempt<remote_record> remote_reader::find_by_time(const remote_log& log, timestamp_ms timestamp, offset from,
                                                   offset limit) {
  return walk{*this, log}.find_by_time(timestamp, from, limit);
}

// Only the block with the start can have deleted records, so the indexes give the maximum of everything else.
attempt<remote_record> remote_reader::find_max_timestamp(const remote_log& log) {
  auto start = log.state->start;
  walk through{*this, log};
  auto object = through.object_at(start);
  auto index = object ? through.footer_of(*object) : nullptr;
  remote_record best;
  if (!index)
    return through.outcome(best);
  auto blocks = blocks_from(*index, start);
  auto later = through.max_timestamp_above(start);
  for (const auto& which : blocks.subspan(1))
    later = std::max(later, which.max_timestamp);
  auto find = [&](const record::batch_view& batch) -> result<std::optional<record::record_position>> {
    record::decompression_budget budget;
    auto may_win = batch.max_timestamp() > best.timestamp && batch.max_timestamp() >= later;
    return may_win ? record::find_max_timestamp(batch, budget, start) : std::nullopt;
  };
  if (blocks.front().max_timestamp >= later)
    through.search_block(*object, blocks.front(), start, find, [&](const remote_record& one) {
      best = one.timestamp > best.timestamp ? one : best;
      return false;
    });
  if (through.is_stopped() || best.timestamp >= later)
    return through.outcome(best);
  return through.find_by_time(later, blocks.front().end, log.state->end);
}

} // namespace troupe::tier
