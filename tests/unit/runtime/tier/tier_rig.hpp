// A controller, a simulated bucket and one partition on virtual time. Leaders share the log, as in-sync replicas would.
#pragma once

#include "runtime/record/builder.hpp"
#include "runtime/record/transactional_producer_id.hpp"
#include "runtime/simulated/simulated_object_store.hpp"
#include "runtime/tier/archiver.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/cluster_keeper.hpp"
#include "runtime/tier/history.hpp"
#include "runtime/tier/remote_reader.hpp"
#include "tests/support/manual_clock.hpp"
#include "tests/unit/runtime/metadata/helpers.hpp"

#include <list>
#include <set>

namespace troupe::tier {

inline metadata::controller_config with_object_store() {
  metadata::controller_config config;
  config.defaults = metadata::topic_defaults::make({{{"object.store", "file:///store"}}, {}}).value();
  return config;
}

struct tier_rig : metadata::controller_fixture {
  /// One leadership. Once deposed, it keeps the last state that it saw and runs on.
  struct leader {
    leader(tier_rig& rig, node_id id, leader_epoch in)
        : epoch(in), store(rig.bucket), ports{store, rig.clock, rig.options, rig.board},
          core(ports,
               {[this, &rig](offset from, offset limit, std::size_t max_bytes, const auto& done) {
                  soon(rig, [done, found = rig.batches_in(from, limit, max_bytes)] { done(found); });
                },
                [this, &rig](std::size_t, const auto& done) { soon(rig, [done] { done(nullptr); }); },
                [&rig, id](const metadata::tier_commit& commit) { rig.send_commit(id, commit); },
                [&rig, id](const metadata::commit_borrowings::item& item) {
                  rig.send_borrowings(id, {.node = id, .epoch = {}, .items = {item}});
                }},
               rig.log, {rig.name, rig.folder(), in, rig.random.next()}) {}

    void soon(tier_rig& rig, const std::function<void()>& job) const {
      rig.defer(0, [job, leads = std::weak_ptr{life}] {
        if (!leads.expired())
          job();
      });
    }

    std::shared_ptr<int> life = std::make_shared<int>();
    leader_epoch epoch;
    metadata::shared_tier_state seen;
    objects::simulated_object_store store;
    tier_ports ports;
    archiver core;
  };

  /// At the default level a restored topic keeps borrowing, and nothing else differs from the latest.
  explicit tier_rig(metadata::metadata_level level = metadata::metadata_level::lowest_served)
      : controller_fixture(with_object_store()) {
    commit({metadata::cluster_record{"one"},
            metadata::feature_level_record{"metadata.version", static_cast<std::int16_t>(level)}});
    add_broker(1);
    add_broker(2);
    name = {spread("t", {1, 2}, {{"remote.storage.enable", "true"}}).id, partition_id{0}};
    bucket.before_put = [this](const std::string& key, const bytes& content) {
      auto known = bucket.objects().find(key);
      CHECK(known == bucket.objects().end() || known->second == content, "no object is overwritten");
    };
    metadata::borrowing_table nothing_borrowed; // until a test's own survey replaces it
    nothing_borrowed.set_surveyed_era(0);
    board.set_surveyed_borrowings(std::make_shared<const metadata::borrowing_table>(nothing_borrowed));
    leaders.emplace_back(*this, node_id{1}, leader_epoch{0});
  }

  std::string folder() const { return partition_folder(cluster_id, name); }
  const metadata::partition& partition() const { return *image().find_partition(name); }
  const metadata::tier_state& state() const { return *partition().tier; }
  archiver& current() { return leaders.back().core; }
  std::int64_t time_ms() const { return clock.monotonic_ns() / ns_per_ms; }

  // --- time ---

  void defer(std::int64_t delay_ms, std::function<void()> job) { jobs.emplace(time_ms() + delay_ms, std::move(job)); }

  void send_commit(node_id from, const metadata::tier_commit& one) {
    if (!is_controller_down)
      defer(commit_delay_ms, [=, this] {
        run<metadata::fencing_reply>(metadata::commit_tiers{from, epoch_of(from.value()), {one}});
      });
  }

  void send_borrowings(node_id from, metadata::commit_borrowings what) {
    what.node = from;
    what.epoch = epoch_of(from.value());
    if (!is_controller_down)
      defer(commit_delay_ms, [=, this] { run<metadata::fencing_reply>(what); });
  }

  /// Returns the next deadline.
  std::int64_t advance_cores() {
    auto due_ms = jobs.empty() ? INT64_MAX : jobs.begin()->first;
    goal.stable_end = log.last_stable(log.log_end());
    goal.writer = has_token ? image().store_writer() : no_writer;
    board.set_image(core.image());
    for (auto& one : leaders) {
      if (const auto* known = image().find_partition(name); known && known->leader_epoch == one.epoch)
        one.seen = known->tier;
      one.core.advance(one.seen, goal);
      due_ms = std::min(due_ms, one.core.due_ms());
    }
    return std::min(due_ms, jobs.empty() ? INT64_MAX : jobs.begin()->first);
  }

  void pass(std::int64_t ms) {
    for (auto end_ms = time_ms() + ms;;) {
      auto due_ms = std::min(advance_cores(), also_advance ? also_advance() : INT64_MAX);
      if (!jobs.empty() && jobs.begin()->first <= time_ms()) {
        jobs.extract(jobs.begin()).mapped()();
        continue;
      }
      if (time_ms() >= end_ms)
        return;
      due_ms = std::min(due_ms, jobs.empty() ? INT64_MAX : jobs.begin()->first);
      clock.advance_ms(std::clamp(due_ms, time_ms() + 1, end_ms) - time_ms());
    }
  }

  /// Long enough for every upload and sweep.
  void settle() { pass(2 * options.sweep_interval_ms()); }

  void elect_other() {
    auto old = partition().leader.value();
    fence(old);
    unfence(old);
    alter(image().find_topic(name.topic)->name, {1, 2});
    leaders.emplace_back(*this, partition().leader, partition().leader_epoch);
  }

  /// All brokers start again, with the partition's `older` state. The leader does not serve yet.
  void start_from(const metadata::tier_state& older) {
    leaders.clear();
    has_token = true;
    commit({metadata::tier_record{name.topic, name.partition, older},
            metadata::store_writer_record{metadata::writer_token{static_cast<std::uint32_t>(++tokens)}}});
    elect_other();
    prepare_again();
  }

  void prepare_again() {
    goal.is_leading = false;
    leaders.clear();
    leaders.emplace_back(*this, partition().leader, partition().leader_epoch);
  }

  /// Follows a change of the epoch, as the partition does.
  void await_leading() {
    for (pass(1); !current().may_lead() || leaders.back().epoch != partition().leader_epoch; pass(1))
      if (leaders.back().epoch != partition().leader_epoch)
        prepare_again();
    goal.is_leading = true;
  }

  /// The commit of `troupe tier attach`, with the partition's own state or another head.
  void choose(metadata::tier_state kept) {
    kept.history = {.writers = kept.history.writers, .is_adopted = kept != state()};
    begin_writer(kept.history, image().store_writer(), kept.sequence + 1);
    kept.sequence += 10'000;
    send_commit(partition().leader, {name.topic, name.partition, partition().leader_epoch, kept, state().sequence});
    pass(10);
    await_leading();
  }

  // --- the log ---

  /// As a disk copy from that moment has it.
  void roll_back_log(offset end) {
    auto kept = std::exchange(batches, {});
    log = storage::partition_log{{}, {.segment_bytes = 10'000}, {}};
    for (const auto& one : kept)
      if (one.facts.end() <= end)
        append_as_is(one.data);
  }

  void append(bytes batch) {
    record::assign_offsets(batch, log.log_end(), partition().leader_epoch);
    append_as_is(batch);
  }

  void append_as_is(const bytes& batch) {
    auto facts = storage::facts_of(*record::batch_view::parse(batch.view()));
    batches.push_back({batch, facts});
    log.append(batch, facts, clock.wall());
    while (log.next_for_journal()) {
    }
    log.mark_durable(log.log_end());
    carry_out(log.next_flush(clock.wall(), true));
  }

  void carry_out(const std::optional<storage::flush_request>& order) {
    if (order)
      log.on_flushed(storage::flush_result{order->partition, order->checkpoint.flushed_end});
  }

  /// Batches of two records and about 280 bytes.
  void write(int count, std::optional<std::int64_t> timestamp = {}, record::batch_options header = {}) {
    for (; count > 0; --count) {
      record::batch_builder builder{header};
      for (int i = 0; i < 2; ++i)
        CHECK(builder.add(timestamp ? timestamp_ms{*timestamp + i} : clock.wall(), "k", std::string(100, 'v'))
                  .has_value());
      append(builder.build());
    }
  }

  static producer_id transactional(int number) { return record::transactional_producer_id(producer_id{number}); }
  void write_in_transaction(int producer, int count) {
    write(count, {},
          {.compression_level = {},
           .producer_id = transactional(producer),
           .producer_epoch = producer_epoch{0},
           .is_transactional = true});
  }
  void end_transaction(int producer, bool commits) {
    append(record::build_marker({transactional(producer), producer_epoch{0}, commits, 0}, clock.wall()));
  }

  /// Raises the compacted end to `end`, or else to the end of that segment. The batches stay as they are.
  void compact_oldest_segment(std::optional<offset> end = {}) {
    log.options({.segment_bytes = 10'000, .compacts = true});
    auto order = log.next_compaction(clock.wall(), log.log_end()).value();
    const auto& oldest = order.segments.front();
    log.add_compacted(
        {{}, order.round, {oldest.name()}, {oldest.base, 1, no_timestamp, {}, 1}, end.value_or(oldest.end)},
        clock.wall());
    carry_out(log.next_replacement());
  }

  void remove_local(offset before) {
    CHECK(log.evict_copy({before}, log.log_end()).has_value());
    carry_out(log.next_deletion(log.log_end()));
  }

  std::vector<bytes> batches_in(offset from, offset limit, std::size_t max_bytes = SIZE_MAX) const {
    std::vector<bytes> found;
    std::size_t size_bytes = 0;
    for (const auto& [data, facts] : batches)
      if (facts.end() > from && facts.end() <= limit && ((size_bytes += data.size()) <= max_bytes || found.empty()))
        found.push_back(data);
    return found;
  }

  // --- the store ---

  template <class T>
  result<T> await(const std::function<void(objects::completion<T>)>& start) {
    std::optional<result<T>> outcome;
    start([&](result<T> done) { outcome = std::move(done); });
    while (!outcome)
      pass(1);
    return std::move(*outcome);
  }

  /// Repeats an attempt of `reader` until it ends.
  template <class Attempt>
  auto finish(Attempt attempt) {
    for (auto deadline_ms = time_ms() + 120'000;; pass(1)) {
      CHECK(time_ms() < deadline_ms, "a read ends");
      if (auto found = attempt(); !found || *found)
        return found.transform([](auto& value) { return std::move(*value); });
    }
  }

  remote_log remote() const { return {partition().tier}; }
  result<remote_batches> read(offset from, std::size_t max_bytes = 1'000) {
    return finish([&] { return reader->read(remote(), {from, max_bytes, true, true, state().end}); });
  }

  static std::string joined(const std::vector<bytes>& slices) {
    std::string all;
    for (const auto& one : slices)
      all += one.view();
    return all;
  }

  bool store_equals_log() {
    std::string stored;
    for (auto from = state().start; from < state().end;) {
      auto found = read(from);
      if (!found)
        return false;
      stored += joined(found->slices);
      from = found->next;
    }
    return stored == joined(batches_in(state().start, state().end));
  }

  std::set<std::string> keys(std::string_view suffix = {}, const std::string& below = {}) const {
    std::set<std::string> found;
    for (const auto& [key, content] : bucket.objects())
      if (key.starts_with(below.empty() ? folder() : below) && key.ends_with(suffix))
        found.insert(key);
    return found;
  }

  /// What the newest head leads to, read from the bucket itself. Missing objects are included.
  std::set<std::string> reachable() const {
    auto heads = keys(".head");
    if (heads.empty())
      return {};
    auto head = decode_head(bucket.objects().at(*heads.rbegin()).view()).value();
    std::set<std::string> found{*heads.rbegin()};
    auto content_of = [&](const std::string& key) {
      found.insert(key);
      return bucket.objects().contains(key) ? bucket.objects().at(key).view() : "";
    };
    auto listed = head.manifest.empty() ? manifest{} : decode_manifest(content_of(head.manifest)).value_or(manifest{});
    for (const auto& one : listed.parts)
      if (auto content = content_of(listed.key_of(one)); one.is_page)
        for (const auto& object : decode_page(content, one, listed.folders.size()).value_or(part_list{}))
          content_of(listed.key_of(object));
    return found;
  }

  bool is_restorable() const {
    return std::ranges::all_of(reachable(), [this](const auto& key) { return bucket.objects().contains(key); });
  }

  void open_reader(std::size_t cache_bytes) {
    reader_store.emplace(bucket);
    reader.emplace(*reader_store, clock, cache_bytes, [](const auto&) {});
  }

  manual_clock clock;
  random_source random{1};
  std::multimap<std::int64_t, std::function<void()>> jobs;
  std::function<std::int64_t()> also_advance;
  objects::simulated_bucket bucket{1, std::bind_front(&tier_rig::defer, this)};
  tier_options options{.upload_interval_ms = 1'000, .object_bytes = 16'000, .page_objects = 3};
  tier_board board;
  std::string cluster_id = "one";
  topic_partition name;
  storage::partition_log log{{}, {.segment_bytes = 10'000}, {}};
  std::vector<storage::tail_batch> batches;
  archiver_goal goal{.kind = metadata::tier_kind::tiered};
  bool has_token = true; ///< false: until start_from(), the heads have no history, like those of 0.3.0
  bool is_controller_down = false;
  std::int64_t commit_delay_ms = 2;
  int tokens = 0;
  std::list<leader> leaders;
  std::optional<objects::simulated_object_store> reader_store{std::in_place, bucket};
  std::optional<remote_reader> reader{std::in_place, *reader_store, clock, 1'000'000, [](const auto&) {}};
};

} // namespace troupe::tier
