#include "tests/simulation/cluster/member.hpp"

#include "actors/kafka/server/session.hpp"
#include "actors/node/node_memory.hpp"
#include "runtime/memory/producer_pool.hpp"
#include "runtime/worker/state/simulated_backends.hpp"

#include <algorithm>
#include <utility>

namespace troupe::simulation::cluster {

namespace {

/// Seeds of nodes must not meet each other's.
constexpr std::uint64_t seeds_per_run = 1'000'003;
constexpr std::uint64_t seeds_per_node = 1'009;

/// Ten times what crystals do.
constexpr std::int64_t drift_max_ppm = 500;

std::int64_t draw_drift_ppm(const plan& drawn, random_source& random) {
  return drawn.clock_drift ? static_cast<std::int64_t>(random.below(2 * drift_max_ppm + 1)) - drift_max_ppm : 0;
}

std::int64_t up_for_ms(random_source& random) { return static_cast<std::int64_t>(1 + random.below(10'000'000)); }

} // namespace

member::member(const member_parts& parts, int number, observations watched)
    : parts_(parts), number_(number), watched_(std::move(watched)),
      random_(parts.drawn.seed * seeds_per_run + static_cast<std::uint64_t>(number) * seeds_per_node),
      clock_(parts.clock, up_for_ms(random_), draw_drift_ppm(parts.drawn, random_)),
      journal_volumes_(parts.drawn.seed * seeds_per_node + static_cast<std::uint64_t>(number)),
      process_(parts.jobs, process_number_, parts.drawn.standalone ? nullptr : &parts.network) {
  wipe();
}

void member::note(const std::string& line) { parts_.report.note("node " + std::to_string(id().value()) + ": " + line); }

void member::wipe(std::unique_ptr<test::simulated_file_system> copy) {
  if (disks_++ > 0) {
    note(copy ? "gets a copy of a disk" : "gets an empty disk");
    watched_.wiped(copy == nullptr);
  }
  journal_volumes_.forget_snapshot();
  disk_ = copy ? std::move(copy) : std::make_unique<test::simulated_file_system>(random_.next());
  disk_->set_direct(parts_.drawn.direct_disk);
  disk_->on_operation = [this](std::string_view kind, const std::string& path) {
    parts_.blocking.before_operation(process_number_, kind, path);
  };
  disk_->on_failed_write = [this](const std::string& path, std::string_view data) {
    if (path.find("/journal/") != std::string::npos)
      watched_.journal_write_failed(journal_volumes::path_at_home(*disk_, options(), path), data);
  };
  disk_->on_durable_write = [this](const std::string& path, std::string_view data) {
    if (path.find("/journal/") == std::string::npos)
      return;
    auto at_home = journal_volumes::path_at_home(*disk_, options(), path);
    if (at_home.starts_with(options().data_directory + '/'))
      journal_volumes_.written(data);
    watched_.journal_written(at_home, data);
  };
}

void member::fail_if(const std::string& problem) {
  if (!problem.empty())
    parts_.report.fail(outcome::correctness, "node " + std::to_string(id().value()) + ": " + problem);
}

void member::take_snapshot() {
  note("its volumes get a snapshot");
  fail_if(journal_volumes_.take_snapshot(*disk_, options()));
}

config::node_options member::options_for_start() {
  auto wanted = options();
  if (!parts_.drawn.moves_journals)
    return wanted;
  fail_if(journal_volumes_.try_bad_volume(*disk_, wanted));
  wanted.journal_directory = journal_volumes_.draw(*disk_);
  note(wanted.journal_directory.empty() ? "has its journal in the data directory" : "has a journal volume");
  return wanted;
}

bool member::start() {
  ++lives_;
  auto pools = has_small_pool_ ? std::make_shared<node_memory>(options(), clock_) : nullptr;
  if (pools)
    pools->clients->producers = std::make_shared<memory::producer_pool>(parts_.drawn.producer_pool_bytes);
  pools_ = pools;
  auto opened = process_.start(options_for_start(), *disk_,
                               {.clock = &clock_,
                                .seed = random_.next(),
                                .sizes = parts_.drawn.sizes,
                                .actor_types = parts_.actor_types,
                                .pools = pools,
                                .actor_states = std::make_shared<worker::simulated_backends>(),
                                .object_store = store_,
                                .open_link_source = parts_.open_link_source});
  if (!opened) {
    why_ = opened.error().message();
    note("life " + std::to_string(lives_) + " does not begin: " + why_);
    return false;
  }
  note("life " + std::to_string(lives_) + " begins");
  if (const auto& caching = parts_.drawn.caching; caching && caching->disk_ms > 0 && !is_disk_healed_)
    parts_.blocking.slow_down(process_number_, [takes_ms = caching->disk_ms](std::string_view kind,
                                                                             const std::string& path) {
      auto holds_records = path.find("/topics/") != std::string::npos || path.find("/journal/") != std::string::npos;
      return holds_records && kind != "read" ? takes_ms : 0;
    });
  observe();
  return true;
}

void member::stall_checkpoints_until(std::int64_t end_ms) {
  if (!is_ready())
    return;
  note("its checkpoints stall");
  checkpoints_stall_until_ms_ = end_ms;
  parts_.blocking.slow_down(process_number_, [this, end_ms](std::string_view, const std::string& path) {
    return path.find("/checkpoint") == std::string::npos ? 0 : std::max<std::int64_t>(end_ms - parts_.clock.ms(), 0);
  });
}

void member::heal_slow_disk() {
  is_disk_healed_ = true;
  if (parts_.drawn.caching && parts_.drawn.caching->disk_ms > 0)
    parts_.blocking.restore(process_number_);
}

void member::heal_producer_pool() {
  has_small_pool_ = false;
  if (auto pools = std::exchange(pools_, {}).lock()) {
    note("has refused " + std::to_string(pools->clients->producers->refusals) + " batches of new producers");
    pools->clients->producers->add(0, -std::int64_t{limits::gib});
  }
}

void member::observe() {
  if (observer_)
    caf::anon_send_exit(observer_, caf::exit_reason::user_shutdown);
  parts_.jobs.as(process_number_,
                 [&] { observer_ = parts_.system.spawn(observer, process_.root(), ++observers_, watched_); });
}

void member::settle() {
  if (has_ended()) {
    why_ = *process_.end_reason();
    return;
  }
  const auto* access = process_.access();
  if (std::exchange(was_ready_, access != nullptr) == (access != nullptr))
    return;
  if (!access) {
    note("all actors start anew");
    watched_.failed(has_lost_writes());
    return end_front();
  }
  if (access->partitions)
    parts_.jobs.as(process_number_, [&] { front_ = parts_.system.spawn(front, *access); });
  observe();
  note("ready");
}

void member::kill_an_actor() {
  if (!front_)
    return;
  if (parts_.drawn.tiering && random_.one_in(3))
    return kill_child(random_.one_in(3) ? "tier_reader" : "tier_manager");
  note("an actor dies");
  caf::anon_send(front_, kill_partition{random_.next()});
}

void member::kill_child(const std::string& name) {
  note(name + " dies");
  with_child(name, [](const caf::actor& child) { caf::anon_send_exit(child, caf::exit_reason::kill); });
}

void member::hand_over_leadership() {
  note("hands over the quorum leadership");
  with_child("raft_driver", [](const caf::actor& child) { caf::anon_send(child, hand_over_quorum{}); });
}

void member::with_child(const std::string& name, const std::function<void(const caf::actor&)>& use) {
  parts_.jobs.as(process_number_, [&] {
    parts_.system.spawn([root = process_.root(), name, use](caf::event_based_actor* self) {
      self->request(root, caf::infinite, find_child{name})
          .then(
              [use](const caf::strong_actor_ptr& child) {
                if (child)
                  use(caf::actor_cast<caf::actor>(child));
              },
              [](const caf::error&) {});
    });
  });
}

void member::crash(bool power_cut) {
  note(power_cut ? "power cut" : "crash");
  auto has_failed = !has_ended() || !process_.end_reason()->empty();
  if (!has_failed && !disk_->is_off() && disk_->capacity_bytes({}) == 0 && !parts_.drawn.failing_disks)
    fail_if(journal_volumes::check_stopped(*disk_, options()));
  end_front();
  caf::anon_send_exit(std::exchange(observer_, nullptr), caf::exit_reason::user_shutdown);
  was_ready_ = false;
  if (is_up())
    disk_->halt(); // operations in flight fail
  parts_.blocking.restore(process_number_);
  if (!process_.crash(power_cut ? &random_ : nullptr))
    parts_.report.fail(outcome::liveness, "the actors of a node that was crashed do not end");
  if (has_failed)
    watched_.failed(power_cut || has_lost_writes());
}

/// Whether the kernel has dropped unsynced writes since the last call.
bool member::has_lost_writes() { return std::exchange(failed_syncs_, disk_->failed_syncs()) != disk_->failed_syncs(); }

void member::end_front() {
  for (auto& one : std::exchange(pipes_, {}))
    if (auto still_there = one.lock())
      still_there->node_gone = true;
  if (front_)
    caf::anon_send_exit(front_, caf::exit_reason::user_shutdown);
  front_ = nullptr;
}

void member::stop() {
  note("told to stop");
  process_.stop();
}

void member::pause() {
  note("paused");
  parts_.jobs.pause(process_number_);
}

void member::go_on() {
  note("goes on");
  parts_.jobs.go_on(process_number_);
}

pipe_ptr member::connect() {
  if (!front_)
    return nullptr;
  auto made = std::make_shared<pipe>(random_.next());
  std::erase_if(pipes_, [](auto& one) { return one.expired(); });
  pipes_.push_back(made);
  caf::anon_send(front_, open_pipe{made});
  return made;
}

void member::moved(const pipe_ptr& connection) {
  if (connection->node)
    caf::anon_send(connection->node, pipe_moved{});
}

} // namespace troupe::simulation::cluster
