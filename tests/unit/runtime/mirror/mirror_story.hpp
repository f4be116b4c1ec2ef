// A partition_mirror with a source, a log and a controller that do at once what they are asked, unless they are held.
#pragma once

#include "runtime/base/list_offset.hpp"
#include "runtime/mirror/partition_mirror.hpp"
#include "tests/unit/runtime/mirror/source_batches.hpp"
#include <troupe/check.hpp>

namespace troupe::mirror {

struct mirror_story {
  using response = wire::fetch_response::partition_data;

  mirror_story() { elect(); }

  instant now() const { return {now_ms, timestamp_ms{1'000'000 + now_ms}}; }

  void elect() {
    mirror.emplace(leader_epoch{++epoch}, orders, now());
    settle();
  }

  void settle() {
    for (auto moved = true; moved;) {
      if (mirror->wants_scan_since_ms())
        mirror->begin_scan(scan_bytes, now());
      auto [write, commit, read] = mirror->advance(now());
      moved = write || read || (commit && !holds_commits);
      if (commit && !holds_commits) {
        orders.progress = *commit;
        mirror->set_orders(orders);
      }
      if (write)
        apply(*write);
      if (read)
        mirror->on_read(errc::none, from(batches, *read), now());
    }
  }

  void apply(const log_write& write) {
    for (const auto& data : write.batches) {
      auto batch = record::batch_view::parse(data.view()).value();
      CHECK(batch.base_offset() == log.end && batch.crc_ok());
      auto is_its = [&](const auto& one) { return one.producer == batch.producer_id(); };
      if (batch.is_control())
        std::erase_if(log.open, is_its);
      else if (batch.is_transactional() && std::ranges::none_of(log.open, is_its))
        log.open.push_back({batch.producer_id(), batch.producer_epoch(), batch.base_offset()});
      log.end = batch.next_offset();
      log.last_epoch = batch.partition_leader_epoch();
      batches.push_back(data);
    }
    log.high_watermark = holds_replication ? log.high_watermark : log.end;
    log.start = std::max(log.start, std::min(write.start, log.high_watermark));
    if (log.high_watermark >= write.awaits)
      mirror->on_log(errc::none, log, now());
  }

  std::string from(const std::vector<bytes>& all, offset at) const {
    std::string found;
    auto left = batches_per_read;
    for (const auto& data : all)
      if (record::batch_view::parse(data.view())->next_offset() > at && left-- > 0)
        found += data.view();
    return found;
  }

  void respond(const response& given) {
    mirror->on_fetch(given, now());
    settle();
  }

  /// Responds to one fetch. False if there is none.
  bool serve() {
    auto wanted = mirror->position(now_ms);
    if (!wanted)
      return false;
    ++fetches;
    response given;
    given.high_watermark = source_end;
    given.last_stable_offset = source_stable;
    given.log_start_offset = source_start;
    if (diverging && wanted->last_epoch > leader_epoch{diverging->first})
      given.diverging_epoch = {diverging->first, diverging->second};
    else if (diverging && wanted->last_epoch == leader_epoch{diverging->first}
             && wanted->at > offset{diverging->second})
      given.diverging_epoch = {diverging->first, diverging->second};
    else
      given.records = wire::record_slices{{bytes::copy_of(from(source, wanted->at))}};
    respond(given);
    return true;
  }

  /// Serves the fetches of a check or a scan, and then one for copying.
  void serve_until_copied() {
    for (auto is_done = false; !is_done;) {
      CHECK(fetches < 1'000, "the mirror makes no progress");
      auto end = log.end;
      auto is_plain = mirror->is_checked() && !mirror->has_scan();
      is_done = !serve() || log.end > end || (is_plain && mirror->is_checked() && !mirror->has_scan());
    }
  }

  /// The source gets these batches.
  void fetch(const std::string& records, std::int64_t end, std::int64_t start = 0) {
    for (record::batch_cursor cursor{records}; auto batch = cursor.next();)
      source.push_back(bytes::copy_of(batch->data()));
    source_end = end;
    source_start = start;
    serve_until_copied();
  }

  void out_of_range(std::int64_t start, std::int64_t end) {
    response given;
    given.error_code = 1;
    respond(given);
    source_start = start;
    source_end = end;
    while (auto wanted = mirror->lookup(now_ms))
      mirror->on_lookup(offset{wanted == list_offset::earliest ? start : end}, now());
    settle();
  }

  void pass(std::int64_t ms) {
    now_ms += ms;
    settle();
  }

  std::string position() const {
    auto at = mirror->position(now_ms);
    return at ? std::to_string(at->at.value()) + "@" + std::to_string(at->last_epoch.value()) : "none";
  }

  std::int64_t now_ms = 1;
  int epoch = -1;
  bool holds_commits = false;
  bool holds_replication = false;
  int batches_per_read = 1'000;
  std::int64_t scan_bytes = 1 << 20;
  int fetches = 0;
  std::vector<bytes> source;
  std::int64_t source_start = 0;
  std::int64_t source_stable = -1;
  std::int64_t source_end = 0;
  std::optional<std::pair<std::int32_t, std::int64_t>> diverging; ///< the source's epoch of that number ends there
  mirror_orders orders;
  local_log log;
  std::vector<bytes> batches;
  std::optional<partition_mirror> mirror;
};

} // namespace troupe::mirror
