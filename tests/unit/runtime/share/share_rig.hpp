// A share-partition with a real group core, a log in memory and a manual clock.
#pragma once

#include "runtime/base/list_offset.hpp"
#include "runtime/coordinator/share/share_group.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/share/share_partition.hpp"
#include "tests/unit/runtime/coordinator/test_catalog.hpp"

#include <set>

namespace troupe::share {

struct share_rig {
  share_rig() { (void)serve(coordinator::alter_share_offsets{{{partition, offset{0}}}}); }

  coordinator::group_context context() { return {id, settings, catalog, random, now}; }
  result<coordinator::group_answer> serve(coordinator::share_command what) { return group.serve(what, context()); }

  void append(bytes batch) {
    record::assign_offsets(batch, log.high_watermark, leader_epoch{0});
    log.last_stable = log.high_watermark = record::batch_view::parse(batch.view())->next_offset();
    log.slices.push_back(std::move(batch));
    core.log_grew();
  }
  void append(int count, producer_id transaction = no_producer_id,
              const std::vector<record::header_view>& headers = {}) {
    record::batch_builder builder;
    builder.options().producer_id = transaction;
    builder.options().is_transactional = transaction != no_producer_id;
    for (int i = 0; i < count; ++i)
      (void)builder.add(now.wall, "key", "value", headers);
    append(builder.build());
  }

  void read(offset from, bool is_committed) {
    auto found = log;
    found.is_committed = is_committed;
    if (!is_committed)
      found.aborted.clear();
    if (from < log.log_start || from > log.high_watermark)
      found.code = errc::offset_out_of_range;
    const auto is_in_store = found.code == errc::none && from < local_start;
    if (is_in_store)
      found.code = store_error;
    if (corrupt.contains(from))
      found.code = errc::corrupt;
    std::erase_if(found.slices, [&](const bytes& one) {
      auto end = record::batch_view::parse(one.view())->next_offset();
      return found.code != errc::none || is_in_store || end <= from || (is_committed && end > log.last_stable);
    });
    ++reads;
    core.was_read(found, now);
  }

  void store(const coordinator::share_state& state) {
    stored_bytes += state.runs.size() + state.snapshot.value_or("").size();
    auto stored = is_coordinator_up ? serve(coordinator::update_share_state{partition, state}) : fail(errc::timed_out);
    auto reply = stored ? std::get<coordinator::share_states_reply>(*stored) : coordinator::share_states_reply{};
    core.updated(stored ? errc::none : stored.error().code, reply.states.empty() ? state : reply.states[0].second, now);
  }

  void copy(const bytes& batch) {
    auto count = record::batch_view::parse(batch.view())->record_count();
    const auto fits = count <= letters_per_batch && batch.size() <= letter_max_bytes;
    if (fits) {
      letters += count;
      last_letters = batch.view();
    }
    core.copied(fits ? errc::none : errc::too_large, now);
  }

  /// Carries out the core's effects, and wakes it only when it has asked for that.
  void run(std::int64_t for_ms = 0) {
    core.configure(config);
    for (auto end_ms = now.ms + for_ms;;) {
      auto out = core.poll(now);
      lost += out.counts.lost;
      replies.insert(out.replies.begin(), out.replies.end());
      if (out.update)
        store(*out.update);
      if (out.read)
        read(out.read->from, out.read->is_committed);
      if (out.lookup)
        core.looked_up(errc::none, *out.lookup == list_offset::earliest ? log.log_start : log.high_watermark, now);
      if (!out.letters.empty())
        copy(out.letters);
      if (out.update || out.lookup || out.read || !out.letters.empty())
        continue;
      now.wall = now.wall + (std::min(out.due_ms, end_ms) - now.ms);
      now.ms = std::min(out.due_ms, end_ms);
      if (out.due_ms > end_ms)
        return;
    }
  }

  void ask(request what) {
    core.configure(config);
    core.ask(++last, std::move(what), now);
    run();
  }

  /// Of the last request: "0-4#1 7-7#2" (offsets and delivery count), or "waits".
  std::string acquired() {
    if (!replies.contains(last))
      return "waits";
    std::string text;
    for (const auto& one : replies[last].acquired)
      text += (text.empty() ? "" : " ") + std::to_string(one.first.value()) + "-" + std::to_string(one.last.value())
              + "#" + std::to_string(one.deliveries);
    return text;
  }

  std::string fetch(const std::string& member = "a", std::int64_t wait_ms = 0) {
    auto budget = std::make_shared<fetch_budget>();
    budget->records = max_records;
    budget->size_bytes = max_bytes;
    budget->min_bytes = min_bytes;
    budget->wait_ms = wait_ms;
    budget->is_exact = true;
    budget->postpones = postpones;
    budget->order = order;
    budget->skips_spent_since = skips_spent_since;
    budget->starts_at_earliest = starts_at_earliest;
    budget->defaults_to_earliest = defaults_to_earliest;
    budget->runs_in_parallel = runs_in_parallel;
    ask({member, {}, budget});
    return acquired();
  }

  /// busy: there is no reply yet.
  errc acknowledge(std::int64_t from, std::int64_t to, acknowledge_type type, const std::string& member = "a") {
    ask({member, {{offset{from}, offset{to}, type}}});
    return replies.contains(last) ? replies[last].acknowledged.code : errc::busy;
  }

  coordinator::share_state stored_state() {
    return std::get<coordinator::share_states_reply>(*serve(coordinator::describe_share_offsets{})).states.at(0).second;
  }

  /// Returns the former leader.
  share_partition fail_over() {
    return std::exchange(core, share_partition{{id, "t", partition_id{0}}, leader_epoch{++epoch}, allowance});
  }

  std::string id = "g";
  topic_partition partition{coordinator::test_catalog::id_of("t"), partition_id{0}};
  coordinator::group_settings settings;
  coordinator::test_catalog catalog;
  random_source random{1};
  coordinator::moment now{1, timestamp_ms{1}};
  coordinator::share_group group;
  metadata::share_config config;
  std::int32_t epoch = 0;
  thinner_allowance allowance = std::make_shared<std::atomic<std::int64_t>>(1 << 20);
  share_partition core{{id, "t", partition_id{0}}, leader_epoch{0}, allowance};
  log_read log{errc::none, offset{0}, offset{0}, offset{0}};
  std::map<coordinator::ticket, outcome> replies;
  coordinator::ticket last = 0;
  std::int64_t max_records = 500;
  std::int64_t max_bytes = 1 << 20;
  std::int64_t min_bytes = 0;
  bool postpones = false;
  retry_order order = retry_order::by_partition;
  std::optional<timestamp_ms> skips_spent_since;
  bool starts_at_earliest = false;
  bool defaults_to_earliest = false;
  bool runs_in_parallel = false;
  offset local_start{0};         ///< the records below it are in an object store that does not deliver them
  errc store_error = errc::none; ///< none: it hangs
  std::set<offset> corrupt;      ///< a read that begins at one of these fails
  int reads = 0;
  bool is_coordinator_up = true;
  std::size_t stored_bytes = 0;
  int letters = 0;
  std::uint64_t lost = 0;
  int letters_per_batch = 100;
  std::size_t letter_max_bytes = SIZE_MAX;
  std::string last_letters; ///< the batch
};

} // namespace troupe::share
