#define CAF_SUITE incremental_checkpoint
#include "caf/test/unit_test.hpp"

#include "runtime/record/transactional_producer_id.hpp"
#include "runtime/storage/checkpoint_writer.hpp"
#include "runtime/storage/directory_check.hpp"
#include "tests/unit/runtime/storage/log/small_node.hpp"
#include "tests/unit/runtime/storage/log/stopped_node.hpp"

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::test;

namespace {

const std::string first_file = checkpoint_path("data");
const std::string second_file = old_checkpoint_path("data");

struct files {
  explicit files(std::uint64_t seed = 1) : disk{seed} {
    CHECK(disk.make_directories("data").has_value());
    options.directory = "data";
  }

  checkpoint load() { return load_checkpoint(disk, "data").value().state; }

  simulated_file_system disk;
  segment_store_options options;
  checkpoint_writer writer{disk, options};
};

partition_log log_that(bool reports_changes) {
  log_options options;
  options.segment_bytes = 1'000;
  options.flush_max_bytes = 600;
  options.packs_producers = reports_changes;
  options.reports_changes = reports_changes;
  return {log_partition(0), options, {}};
}

void append(partition_log& log, batch_plan plan, transaction_part part, timestamp_ms now = timestamp_ms{1}) {
  plan.base = log.log_end().value();
  plan.producer += record::transactional_ids_begin.value();
  plan.control = part == transaction_part::commit || part == transaction_part::abort;
  auto batch = make_batch(plan);
  batch.facts.part = part;
  batch.facts.coordinator_epoch = plan.control ? plan.epoch : -1;
  log.append(batch.data, batch.facts, now);
  while (log.next_for_journal()) {
  }
  log.mark_durable(log.log_end());
}

/// A stored producer that has not changed may have more old batches than it needs.
partition_checkpoint trimmed(partition_checkpoint state) {
  for (auto& producer : state.producers)
    forget_old_batches(producer, state.settled);
  return state;
}

/// Does what a leader or follower might. The same seed gives the same steps.
struct random_replica {
  std::optional<flush_request> step() {
    now = now + 1;
    auto offset_from = [&](offset low) { return low + draw(log.log_end() - low + 1); };
    auto choice = draw(40);
    if (choice < 24) {
      auto sequence = static_cast<std::int32_t>(draw(INT32_MAX));
      append(log,
             {.epoch = epoch += draw(9) == 0,
              .timestamp = draw(1'000'000),
              .producer = draw(2) * draw(12),
              .producer_epoch = static_cast<std::int16_t>(now.value() / 200),
              .sequence = sequence},
             transaction_part{static_cast<std::uint8_t>(draw(2) * draw(4))}, now);
    } else if (choice == 24) {
      log.evict_producers(now, draw(100));
      log.pack_producers();
    } else if (choice == 25) {
      log.settle(settled = offset_from(settled));
    } else if (choice == 26 && draw(8) == 0) {
      log.restore_transactions({});
    } else if (log.flush_outstanding()) {
      return std::nullopt;
    } else if (choice == 27) {
      CHECK(!log.truncate(offset_from(std::max(settled, log.flushed_end()))));
    } else if (choice == 28) {
      CHECK(log.delete_records_before(offset{draw(settled.value() + 1)}, settled).has_value());
      return log.next_deletion(settled);
    } else if (choice == 29 && draw(10) == 0) {
      log.settle(settled = log.log_end());
      return log.begin_with(settled, log.origin());
    } else {
      return log.next_flush(now, true);
    }
    return std::nullopt;
  }

  std::int64_t draw(std::int64_t bound) {
    return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(bound)));
  }

  partition_log log;
  random_source random;
  timestamp_ms now{0};
  offset settled{0};
  std::int32_t epoch = 0;
};

/// The bytes that ten flushes add to a checkpoint that has so many of everything.
std::uint64_t bytes_appended_beside(int count) {
  files f;
  auto log = log_that(true);
  auto flush = [&] {
    while (auto order = log.next_flush(timestamp_ms{1}, true)) {
      f.writer.update(order->partition, order->checkpoint, order->changes);
      log.on_flushed(flush_result{order->partition, order->checkpoint.flushed_end});
    }
  };
  auto abort = [&](int number) {
    for (auto part : {transaction_part::records, transaction_part::abort})
      append(log, {.epoch = number, .producer = number, .producer_epoch = 0, .sequence = 0}, part);
    flush();
  };
  for (int i = 0; i < count; ++i) {
    abort(i);
    f.writer.update(log_partition(i + 1), {});
  }
  CHECK(f.writer.write({}, {}).has_value());
  f.disk.fail_always("rename", "", errc::io_error); // no rewrite
  auto before = f.disk.used_bytes();
  for (int i = 0; i < 10; ++i) {
    abort(count + i);
    CHECK(f.writer.write({}, {}).has_value());
  }
  auto stored = f.load().partitions.at(log.name());
  CAF_CHECK_EQUAL(std::ssize(stored.producers), count + 10);
  CAF_CHECK_EQUAL(std::ssize(stored.epochs), count + 10);
  CAF_CHECK_EQUAL(std::ssize(stored.transactions.aborted().overlapping(offset{0}, log.log_end())), count + 10);
  return f.disk.used_bytes() - before;
}

/// Writes checkpoints that are numbered by their flushed_end. The third is the first incremental one.
struct numbered_files : files {
  explicit numbered_files(std::uint64_t seed) : files{seed} {
    options.checkpoint_slack_bytes = 200;
    CHECK(write());
  }

  bool write() {
    partition_checkpoint state;
    state.flushed_end = offset{++attempted};
    const checkpoint whole{
        {{log_partition(0), state}, {log_partition(1), state}}, {}, {{log_partition(0), offset{attempted}}}};
    writer.update(log_partition(0), state);
    writer.update(log_partition(1), state);
    if (attempted > 2 ? writer.write({}, whole.garbage) : write_checkpoint_file(disk, "data", encode_checkpoint(whole)))
      durable = attempted;
    return durable == attempted;
  }

  /// As a start does. What it finds must be one whole checkpoint, and counts as durable from then on.
  bool recovers() {
    disk.clear_failures();
    disk.restart();
    auto found = load_checkpoint(disk, "data");
    if (!found || !disk.sync_directory("data") || !settle_checkpoint(disk, "data", *found))
      return false;
    auto number = found->state.partitions[log_partition(0)].flushed_end;
    auto is_whole = found->state.partitions[log_partition(1)].flushed_end == number
                    && found->state.garbage == std::set<segment_garbage>{{log_partition(0), number}};
    auto is_current = number.value() >= durable && number.value() <= attempted;
    attempted = durable = number.value();
    return is_whole && is_current;
  }

  std::int64_t attempted = 0;
  std::int64_t durable = 0;
};

} // namespace

CAF_TEST(the changes of a log add up to its whole state) {
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    files f;
    f.options.checkpoint_slack_bytes = seed * 100;
    random_source random{~seed};
    random_replica plain{log_that(false), random_source{seed}}, packed{log_that(true), random_source{seed}};
    plain.log.settle(offset{0});
    packed.log.settle(offset{0});
    std::optional<flush_request> whole, changes;
    auto is_equal = true;
    for (int i = 0; i < 600 && is_equal; ++i) {
      if (auto order = plain.step())
        whole = order;
      if (auto order = packed.step())
        changes = order;
      if (!plain.log.flush_outstanding() || !random.one_in(3))
        continue;
      result<flush_result> done = fail(errc::no_space);
      if (!random.one_in(4)) {
        done = flush_result{whole->partition, whole->checkpoint.flushed_end};
        f.writer.update(changes->partition, changes->checkpoint, changes->changes.value());
        is_equal = f.writer.write({}, {}) && trimmed(f.load().partitions[whole->partition]) == whole->checkpoint;
      }
      plain.log.on_flushed(done);
      packed.log.on_flushed(done);
    }
    CAF_CHECK_EQUAL(is_equal ? "" : "seed " + std::to_string(seed), std::string{});
  }
}

CAF_TEST(a flush writes as much beside ten times the producers and aborts and epochs and segments and partitions) {
  CAF_CHECK_LESS(bytes_appended_beside(1'800), bytes_appended_beside(180) * 21 / 20);
}

CAF_TEST(the file shrinks when the producers of an idle log expire) {
  files f;
  f.options.checkpoint_slack_bytes = 0;
  auto log = log_that(true);
  auto store = [&](const std::optional<flush_request>& order) {
    f.writer.update(order.value().partition, order->checkpoint, order->changes);
    log.on_flushed(flush_result{order->partition, order->checkpoint.flushed_end});
    CHECK(f.writer.write({}, {}).has_value());
  };
  for (int i = 0; i < 500; ++i) {
    append(log, {.producer = i, .producer_epoch = 0, .sequence = 0}, transaction_part::none);
    store(log.next_flush(timestamp_ms{1}, true));
  }
  CAF_CHECK(!log.store_producers());
  auto before = f.writer.size_bytes();
  log.evict_producers(timestamp_ms{100}, 10);
  store(log.store_producers());
  CAF_CHECK_LESS(f.writer.size_bytes(), before / 4);
  CAF_CHECK_EQUAL(log.producers().memory_bytes(), 0u);
  CAF_CHECK(!log.store_producers());
}

CAF_TEST(a full disk and a crash at any two steps leave a current checkpoint) {
  std::string failed;
  for (std::uint64_t full_at = 0; full_at < 100; ++full_at)
    for (std::uint64_t crash_at = 0; crash_at < 130 && failed.empty(); ++crash_at) {
      random_source random{full_at * 1'000 + crash_at};
      numbered_files f{random.next()};
      f.disk.fail_after(full_at, errc::no_space);
      f.disk.crash_after(crash_at);
      while (!f.disk.is_off())
        f.write();
      if (random.one_in(2))
        f.disk.power_cut(random);
      auto is_safe = f.recovers();
      f.disk.power_cut(random);
      if (f.durable > 2 && f.disk.content(first_file) && f.disk.content(second_file))
        f.disk.flip_bit(random.one_in(2) ? first_file : second_file, 30, 0);
      if (!is_safe || !f.recovers())
        failed = "full at " + std::to_string(full_at) + ", crash at " + std::to_string(crash_at);
    }
  CAF_CHECK_EQUAL(failed, "");
}

CAF_TEST(a rewrite needs no free space) {
  numbered_files f{1};
  CAF_REQUIRE(f.write() && f.write());
  f.disk.set_capacity(f.disk.used_bytes());
  for (int i = 0; i < 5; ++i)
    CAF_CHECK(f.write() || f.write());
  CAF_CHECK(f.recovers());
}

CAF_TEST(a file that is deleted under a running node is written again) {
  numbered_files f{1};
  CAF_REQUIRE(f.write() && f.write());
  for (const auto& path : {first_file, second_file}) {
    f.disk.lose_file(path);
    CAF_CHECK(f.write());
    CAF_CHECK(f.disk.content(first_file) == f.disk.content(second_file));
  }
}

CAF_TEST(no flipped bit or truncation passes for an older checkpoint) {
  numbered_files f{1};
  CAF_REQUIRE(f.write() && f.write() && f.write());
  const auto file = f.disk.content(first_file).value();
  int missed = 0;
  for (std::size_t bit = 0; bit < 8 * file.size(); ++bit) {
    auto flipped = file;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    for (const auto& damaged : {flipped, file.substr(0, bit / 8)}) {
      auto decoded = decode_checkpoint(damaged);
      missed += decoded || decoded.error() != errc::corrupt;
    }
  }
  CAF_CHECK_EQUAL(missed, 0);
}

CAF_TEST(a node loses nothing with one damaged file and no record with two) {
  for (std::uint64_t seed = 0; seed < 24; ++seed) {
    simulated_file_system disk{seed};
    small_node node{disk, seed, 2};
    auto damages_both = seed % 4 == 0;
    if (damages_both) { // the producers of deleted records are in no segment
      node.options.retention_ms = node.options.retention_bytes = -1;
      node.deletes = false;
    }
    node.start();
    for (int i = 0; i < 200; ++i)
      node.step();
    node.stop();
    disk.restart();
    if (seed % 4 == 1)
      disk.make_unreadable(first_file, 0, 1);
    else
      disk.flip_bit(first_file, disk.content(first_file)->size() - 1, 0);
    if (damages_both)
      disk.flip_bit(second_file, 30, 0);
    CAF_REQUIRE(node.start());
    CAF_CHECK_EQUAL(node.directory().report.rebuilt, damages_both);
    CAF_CHECK_EQUAL(node.directory().report.damaged_checkpoint.empty(), damages_both);
    CAF_CHECK_EQUAL(node.damage.empty(), !damages_both);
    node.stop();
    CAF_CHECK_EQUAL(node.problem(), "");
    CAF_CHECK(disk.content(first_file) == disk.content(second_file));
    CAF_CHECK_EQUAL(verify_directory(disk, "data", [](const finding&) {}).value().findings, 0u);
  }
}

CAF_TEST(recovery keeps an old format and the next checkpoint changes it) {
  for (auto is_damaged : {false, true}) {
    stopped_node s{1};
    auto version_of = [&](const std::string& path) {
      return load_be<std::int32_t>(s.disk.content(path).value().data() + 8);
    };
    store_old_checkpoints(s.disk);
    if (is_damaged)
      s.flip(first_file, 30, 1);
    s.open();
    CAF_CHECK_EQUAL(s.directory.report.rebuilt, is_damaged);
    CAF_CHECK(version_of(first_file) < 5 && version_of(second_file) < 5);
    CAF_CHECK(read_checkpoint_file(s.disk, first_file).has_value());
    s.directory.segments->request_checkpoint();
    CAF_REQUIRE(s.directory.segments->write_checkpoint());
    CAF_CHECK(version_of(first_file) == 5 && version_of(second_file) == 5);
    s.directory = {}; // releases its lock
    CAF_CHECK(s.findings().empty());
  }
}

CAF_TEST(a removed partition is listed until its files and journal entries are gone) {
  files f;
  segment_store store{f.disk, f.options, {}};
  auto listed = [&] {
    CHECK(store.write_checkpoint() && store.write_checkpoint());
    return f.load().removed.size();
  };
  store.remove_partition(log_partition(0));
  store.remove_partition(log_partition(1));
  CAF_CHECK_EQUAL(listed(), 2u);
  store.forget_removals(store.last_removal());
  store.remove_partition(log_partition(1)); // it had come back from another directory
  CAF_CHECK_EQUAL(listed(), 1u);
  store.remove_partition(log_partition(2));
  store.forget_removals(store.last_removal());
  f.disk.fail_always("", "/topics", errc::io_error);
  CAF_CHECK_EQUAL(listed(), 1u);
  f.disk.clear_failures();
  CAF_CHECK_EQUAL(listed(), 0u);
}
