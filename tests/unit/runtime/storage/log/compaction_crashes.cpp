#define CAF_SUITE compaction_crashes
#include "caf/test/unit_test.hpp"

#include "runtime/storage/compaction/compaction_run.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/directory_check.hpp"
#include "runtime/storage/segment/segment_reader.hpp"
#include "runtime/storage/segment/segment_scan.hpp"
#include "tests/unit/runtime/storage/log/keyed_log.hpp"
#include "tests/unit/runtime/storage/log/log_workshop.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::storage;
using namespace troupe::test;

namespace {

/// One compacted partition with its journal, flusher, reader and cleaner, on a disk that may stop at any moment. What
/// is read must always be what a reader of such a topic may see: of each key the latest record, or nothing at all if
/// that is a tombstone.
class compacting_node {
public:
  compacting_node(simulated_file_system& disk, std::uint64_t seed, bool loses_checkpoints)
      : disk_(disk), random_(seed) {
    options_.segment_bytes = 500 + random_.below(4'000);
    options_.index_interval_bytes = 1 + random_.below(1'000);
    options_.flush_ms = 0;
    options_.compacts = true;
    options_.dirty_ratio_min = random_.one_in(2) ? 0 : 0.5;
    options_.delete_retention_ms = random_.one_in(2) ? 0 : 2'000;
    // Without a checkpoint nobody knows which segments have expired.
    options_.retention_ms = !loses_checkpoints && random_.one_in(3) ? 20'000 : -1;
    keys_ = 1 + random_.below(60);
    options_.packs_producers = seed % 3 != 0;
    options_.reports_changes = seed % 3 != 0;
  }

  bool start() {
    data_directory_options o;
    o.path = "data";
    o.cluster_id = "test";
    o.node = node_id{1};
    o.fresh_directory_id = {1, 2, 3};
    o.journal.file_size_bytes = 24 * block_size_bytes;
    o.journal.files_max = 6;
    o.journal.group_max_bytes = 8 * block_size_bytes;
    o.segments.write_size_bytes = 2 * block_size_bytes;
    auto opened = open_data_directory(disk_, o);
    if (!opened)
      return fails(opened.error(), "start");
    directory_ = std::move(*opened);
    for (auto& sentence : directory_->report.damage)
      expect(loses_checkpoint_, "damage: " + sentence);
    loses_checkpoint_ = false;
    log_.emplace(log_partition(0), options_, std::move(directory_->partitions[log_partition(0)]));
    expect(log_->log_end() >= acknowledged_, "acknowledged records are lost");
    written_.erase(written_.lower_bound(log_->log_end()), written_.end());
    acknowledged_ = log_->log_end();
    flushed_ = log_->flushed_end();
    std::erase_if(numbered_, [&](auto& batch) { return batch.base >= log_->log_end(); });
    log_->start_epoch(leader_epoch{++epoch_});
    return check();
  }

  void kill() {
    has_replaced_ = false;
    run_.reset();
    log_.reset();
    directory_.reset();
  }

  /// As if both checkpoints had rotted away.
  void lose_checkpoint() {
    kill();
    disk_.restart();
    for (auto* path : {"data/checkpoint", "data/checkpoint.old"})
      if (*disk_.exists(path))
        disk_.lose_file(path);
    loses_checkpoint_ = true;
  }

  bool step() {
    now_ += static_cast<std::int64_t>(random_.below(100));
    switch (random_.below(12)) {
    case 0:
      return check();
    case 1:
      log_->evict(~std::uint64_t{0});
      return true;
    case 2:
      return flush(log_->expire(timestamp_ms{now_}, log_->durable_end())) && flush(log_->next_replacement());
    case 3:
    case 4:
      return flush(log_->next_flush(timestamp_ms{now_}, true)) && flush(log_->next_replacement());
    case 5:
    case 6:
    case 7:
      return compact();
    default:
      return append();
    }
  }

  bool is_up() const { return directory_.has_value(); }
  const std::string& problem() const { return problem_; }
  std::uint64_t compactions() const { return compactions_; }

private:
  void expect(bool condition, const std::string& what) {
    if (!condition && problem_.empty())
      problem_ = what;
  }

  /// The disk stopped; anything else is a mistake. The node is down.
  bool fails(const error& why, const std::string& what) {
    expect(disk_.is_off(), what + ": " + why.message());
    kill();
    return false;
  }

  std::int32_t next_sequence(producer_id producer) const {
    for (auto it = numbered_.rbegin(); it != numbered_.rend(); ++it)
      if (it->producer == producer)
        return it->last_sequence + 1;
    return 0;
  }

  /// The last batches of each producer are known again, though their records may be gone.
  void check_producers() {
    std::map<producer_id, std::size_t> seen;
    for (auto it = numbered_.rbegin(); it != numbered_.rend(); ++it)
      if (it->base >= log_->log_start() && ++seen[it->producer] <= limits::producer_batches_remembered) {
        auto known = log_->check_producer(*it);
        expect(known && *known && (*known)->base == it->base, "a batch that was sent again is not recognised");
      }
  }

  bool append() {
    record::batch_options options;
    options.base_offset = log_->log_end();
    options.epoch = leader_epoch{epoch_};
    if (random_.one_in(2)) {
      options.producer_id = producer_id{static_cast<std::int64_t>(random_.below(3))};
      options.producer_epoch = producer_epoch{0};
      options.base_sequence = next_sequence(options.producer_id);
    }
    auto batch = keyed_batch(random_, options, keys_);
    auto view = record::batch_view::parse(batch.view());
    if (view->has_producer_id())
      numbered_.push_back(facts_of(*view));
    log_->append(batch, facts_of(*view), timestamp_ms{now_});
    read_records(*view, written_);
    auto& journal = *directory_->journal;
    while (auto order = log_->next_for_journal()) {
      if (order->flushed)
        journal.flushed(log_partition(0), order->base, order->end, *order->flushed);
      else
        journal.append(log_partition(0), order->base, order->end, order->batch.view());
      for (auto done = journal.commit(); !done; done = journal.commit()) { // no space: it is full
        if (done.error() != errc::no_space)
          return fails(done.error(), "commit");
        if (!flush(log_->next_flush(timestamp_ms{now_}, true)) || !write_checkpoint())
          return false;
      }
      log_->mark_durable(order->end);
      acknowledged_ = order->end;
    }
    return true;
  }

  bool flush(std::optional<flush_request> order) {
    if (!order)
      return true;
    auto done = std::move(directory_->segments->flush({&*order, 1}).front());
    if (!done)
      return fails(done.error(), "flush");
    flushed_ = done->flushed_end;
    has_replaced_ |= order->compacted.has_value();
    if ((order->moves_log_start || random_.one_in(2)) && !write_checkpoint())
      return false;
    log_->on_flushed(done);
    return true;
  }

  bool write_checkpoint() {
    if (auto written = directory_->segments->write_checkpoint(); !written)
      return fails(written.error(), "checkpoint");
    if (has_replaced_)
      check_files();
    directory_->journal->checkpointed(log_partition(0), flushed_);
    auto released = directory_->journal->release();
    return released ? true : fails(released.error(), "release");
  }

  /// What a crash has left behind is found when the next compacted segment gets its place.
  void check_files() {
    auto known = read_checkpoint_file(disk_, checkpoint_path("data"));
    auto files = list_segments(disk_, "data", log_partition(0));
    if (!known || !files) // the disk stopped
      return;
    auto& segments = known->partitions[log_partition(0)].segments;
    for (auto& file : *files) {
      auto is_part = std::any_of(segments.begin(), segments.end(), [&](auto& s) { return s.name() == file; });
      expect(is_part || known->garbage.contains({log_partition(0), file}), "a file is left that nobody knows");
    }
  }

  bool compact() {
    if (!run_) {
      auto order = log_->next_compaction(timestamp_ms{now_}, log_->durable_end());
      if (!order)
        return true;
      compaction_options options{"data", random_.one_in(2) ? limits::mib : random_.below(3'000),
                                 1 + random_.below(5'000), random_.next()};
      run_ = std::make_unique<compaction_run>(disk_, options, std::move(*order));
    }
    auto made = run_->step();
    if (!made && made.error() == errc::not_found && !disk_.is_off()) { // retention was quicker
      log_->compaction_failed(run_->order().round, timestamp_ms{-60'000});
      run_.reset();
      return true;
    }
    if (!made)
      return fails(made.error(), "compaction");
    if (*made)
      log_->add_compacted(std::move(**made), timestamp_ms{now_});
    if (run_->done()) {
      run_.reset();
      ++compactions_;
    }
    return random_.one_in(2) || flush(log_->next_replacement());
  }

  bool check() {
    segment_reader reader{disk_,
                          {.directory = "data", .cache_bytes = 0, .chunk_size_bytes = block_size_bytes},
                          [](const std::string&) {}};
    keyed_records found;
    auto expected = no_offset;
    for (auto from = log_->log_start(); from < log_->log_end();) {
      auto plan = log_->read(from, log_->log_end(), 3'000, true);
      if (!plan)
        return expect(false, "read: " + plan.error().message()), false;
      if (plan->segment) {
        auto read = reader.read(*plan->segment);
        if (!read)
          return fails(read.error(), "read");
        plan->batches = std::move(read->batches);
      }
      for (auto& some : plan->batches)
        for (record::batch_cursor batches{some.view()}; auto batch = batches.next();) {
          expect(expected == no_offset || batch->base_offset() == expected, "there is a gap");
          expected = from = batch->next_offset();
          read_records(*batch, found);
        }
      expect(!plan->batches.empty(), "nothing is read");
      if (!problem_.empty())
        return false;
    }
    compare(found);
    check_producers();
    if (!found.empty())
      check_time(reader, found);
    return problem_.empty();
  }

  /// A search by time finds the first of the batches that are left.
  void check_time(segment_reader& reader, const keyed_records& found) {
    timestamp_ms time{1'000 + static_cast<std::int64_t>(random_.below(6'000))};
    auto wanted = std::find_if(found.begin(), found.end(), [&](auto& one) { return one.second.time >= time; });
    for (auto from = log_->log_start();;) {
      auto plan = log_->find_by_time(time, from, log_->log_end());
      auto batch = plan.batch.value_or(bytes{});
      if (plan.segment) {
        auto match = reader.find_by_time(*plan.segment);
        if (!match)
          return expect(disk_.is_off(), "search: " + match.error().message());
        batch = match->batch;
        from = match->next;
        if (batch.empty())
          continue;
      }
      auto view = record::batch_view::parse(batch.view());
      auto is_right = wanted == found.end() ? batch.empty() : view && view->contains(wanted->first);
      return expect(is_right || log_->log_start() > offset{0}, "a search by time finds another batch");
    }
  }

  void compare(const keyed_records& found) {
    auto start = log_->log_start();
    for (auto& [at, record] : found)
      expect(written_.contains(at) && written_.at(at) == record, "a record is not what it was");
    auto there = latest_of(found, log_->log_end());
    for (auto& [key, at] : latest_of(written_, log_->log_end())) {
      auto is = there.find(key);
      auto is_tombstone = !written_.at(at).value;
      if (is == there.end())
        expect(is_tombstone || at < start, key + " is lost");
      else
        expect(is->second == at, key + (is_tombstone ? " comes back" : " has an old value"));
    }
  }

  simulated_file_system& disk_;
  random_source random_;
  log_options options_;
  std::uint64_t keys_;
  std::optional<data_directory> directory_;
  std::optional<partition_log> log_;
  std::unique_ptr<compaction_run> run_;
  keyed_records written_;
  std::vector<batch_facts> numbered_; ///< of idempotent producers
  offset acknowledged_{0};
  offset flushed_{0};
  std::int32_t epoch_ = 0;
  std::int64_t now_ = 10'000;
  bool loses_checkpoint_ = false;
  bool has_replaced_ = false; ///< in this life
  std::uint64_t compactions_ = 0;
  std::string problem_;
};

/// Gives the first problem of many lives of many nodes.
std::string run(std::uint64_t seeds, bool loses_checkpoints) {
  std::uint64_t compactions = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    simulated_file_system disk{seed};
    random_source random{seed ^ 0xc0};
    compacting_node node{disk, seed, loses_checkpoints};
    for (int life = 0; life < 6 && node.problem().empty(); ++life) {
      disk.crash_after(random.below(800));
      if (node.start())
        while (node.is_up() && node.problem().empty())
          node.step();
      node.kill();
      disk.power_cut(random);
      disk.restart();
      if (loses_checkpoints && random.one_in(2))
        node.lose_checkpoint();
    }
    if (node.problem().empty())
      node.start();
    if (!node.problem().empty())
      return "seed " + std::to_string(seed) + ": " + node.problem();
    compactions += node.compactions();
  }
  return compactions > seeds ? "" : "too few compactions: " + std::to_string(compactions);
}

} // namespace

CAF_TEST(a power cut while a log is compacted loses nothing and brings nothing back) {
  CAF_CHECK_EQUAL(run(300, false), "");
}

CAF_TEST(a compacted log is told from its segments alone) { CAF_CHECK_EQUAL(run(200, true), ""); }
