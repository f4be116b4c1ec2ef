#include "tests/simulation/cluster/faults.hpp"

#include "config/node/data_directories.hpp"
#include "tests/simulation/cluster/stored.hpp"
#include "tests/simulation/journal_rot.hpp"

#include <algorithm>
#include <functional>

namespace troupe::simulation::cluster {

namespace {

constexpr std::int64_t silence_ms = 1'000; ///< as the network's
constexpr std::int64_t look_again_ms = 200;
constexpr std::uint64_t never = std::uint64_t{1} << 60;

} // namespace

faults::faults(const plan& drawn, members& nodes, simulated::simulated_network& network, const virtual_clock& clock,
               simulation::judge& checks, history& report, std::uint64_t seed)
    : plan_(drawn), nodes_(nodes), network_(network), clock_(clock), checks_(checks), report_(report), random_(seed),
      troubles_(drawn.nodes.size()) {
  calm_ms_ = 300 + random_.below(8'000);
  for (auto spare : drawn.spares)
    of(spare).is_away = true;
}

void faults::tick() {
  auto now = clock_.ms();
  for (int node = 0; node < static_cast<int>(nodes_.size()); ++node) {
    auto& trouble = of(node);
    if (trouble.room_again_at_ms > 0 && now >= trouble.room_again_at_ms)
      make_room(node);
    if (!at(node).is_up() && !trouble.is_away && now >= trouble.down_until_ms)
      start(node);
    if (trouble.silent_at_ms > 0 && now >= trouble.silent_at_ms) {
      trouble.silent_at_ms = 0;
      for (auto& other : nodes_)
        if (other->number() != node)
          network_.end_of_silence(at(node).id(), other->id());
    }
    if (at(node).is_paused() && now >= trouble.paused_until_ms)
      wake(node);
  }
  if (!falling_silent_.empty() && now >= silent_at_ms_)
    end_silence();
  if (!cuts_.empty() && now >= cuts_until_ms_)
    heal_network();
  roll();
  if (auto due = now >= abandon_at_ms_ ? std::exchange(abandon_, {}) : nullptr; due && !healed_)
    due();
  if (!healed_ && now >= strike_at_ms_) {
    strike_at_ms_ = in(2 * calm_ms_);
    if (!plan_.standalone) // a standalone node is struck between any two events
      strike();
  }
  next_ms_ = std::min(now + look_again_ms, healed_ ? now + look_again_ms : strike_at_ms_);
}

void faults::strike() {
  change_fragile_node();
  std::vector<std::function<void()>> choices;
  auto add = [&](bool may, std::function<void()> what) {
    if (may)
      choices.push_back(std::move(what));
  };
  add(plan_.crashes, [this] { crash(any_to_lose(), false, 3'000); });
  add(plan_.power_cuts, [this] { crash(any_to_lose(), true, 3'000); });
  add(plan_.blackouts && random_.one_in(3), [this] { blackout(); });
  add(plan_.kills_all && random_.one_in(2), [this] { blackout(false); });
  add(plan_.torn_writes, [this] { at(any_to_lose()).disk().crash_after(random_.below(60)); });
  add(plan_.orderly_stops, [this] {
    if (random_.one_in(3))
      rolling_ = 0;
    else
      hit(any());
  });
  add(plan_.pauses && !plan_.endures, [this] { pause(any()); });
  add(plan_.partitions && cuts_.empty(), [this] { partition_network(); });
  add(plan_.abandons, [this] { abandon_stop(any_to_lose()); });
  add(plan_.hold_ups, [this] { hold_up(); });
  add(plan_.moves_journals, [this] { at(random_.one_in(2) ? 0 : any()).take_snapshot(); });
  add(plan_.partition_deaths, [this] { at(any_to_lose()).kill_an_actor(); });
  add(plan_.clock_jumps, [this] {
    auto node = any();
    report_.note("the clock of node " + std::to_string(at(node).id().value()) + " jumps");
    at(node).clock().jump(static_cast<std::int64_t>(random_.below(2'400'000)) - 1'200'000);
  });
  add(plan_.wrong_clock.has_value(), [this] { set_wrong_clock(at(*plan_.wrong_clock)); });
  auto may_damage = !plan_.endures; // a lasting fault may have taken the other copies
  add(may_damage && plan_.wipes && may_wipe(), [this] { wipe(any_to_lose()); });
  add(may_damage && plan_.wipes && plan_.rollbacks && may_wipe(), [this] { roll_back(); });
  add(may_damage && plan_.rot, [this] { rot(any()); });
  add(may_damage && plan_.full_disks && random_.one_in(3), [this] { fill_disk(any_to_lose()); });
  add(may_damage && plan_.tiering && plan_.tiering->runs_short, [this] { run_short(any()); });
  add(may_damage && plan_.failing_disks && random_.one_in(3), [this] { fail_disk(any_to_lose()); });
  if (!choices.empty())
    choices[random_.below(choices.size())]();
}

void faults::set_wrong_clock(member& node) {
  auto minutes = static_cast<std::int64_t>(2 + random_.below(random_.one_in(2) ? 60 : 40 * 24 * 60));
  minutes *= random_.one_in(4) ? 0 : random_.one_in(3) ? -1 : 1;
  report_.note("the clock of node " + std::to_string(node.id().value()) + " is off by " + std::to_string(minutes)
               + " minutes");
  node.clock().jump(minutes * 60'000);
}

/// The next node may lose its cache only when the metadata show that the last one has caught up after its loss.
void faults::change_fragile_node() {
  if (!plan_.tests(caching_plan::test::minority) || !is_whole() || of(fragile_).room_again_at_ms > 0
      || of(fragile_).fails_at || of(fragile_).stopping || at(fragile_).disk().is_off())
    return;
  if (auto* broker = newest_->find_broker(at(fragile_).id()); broker && broker->epoch <= fragile_failed_in_)
    return;
  at(fragile_).disk().crash_after(never);
  fragile_ = any();
  fragile_failed_in_ = {};
}

void faults::failed(int node) {
  if (auto* broker = newest_->find_broker(at(node).id()); broker && node == fragile_)
    fragile_failed_in_ = broker->epoch;
}

void faults::hit(int node) {
  if (!at(node).is_ready() || of(node).stopping || at(node).is_paused())
    return;
  of(node).stopping = true;
  at(node).stop();
}

void faults::roll() {
  if (!rolling_)
    return;
  for (auto& node : nodes_)
    if (!node->is_ready() || of(node->number()).stopping)
      return;
  if (*rolling_ == static_cast<int>(nodes_.size())) {
    rolling_.reset();
    return;
  }
  hit((*rolling_)++);
}

void faults::crash(int node, bool power_cut, std::uint64_t down_ms_max) {
  auto& trouble = of(node);
  if (at(node).is_paused())
    wake(node);
  trouble.stopping = false;
  trouble.down_until_ms = plan_.standalone || random_.one_in(3) ? clock_.ms() + 10 : in(down_ms_max);
  at(node).disk().crash_after(never);
  at(node).crash(power_cut);
  if (plan_.standalone) {
    checks_.node_restarts();
    next_ms_ = trouble.down_until_ms;
  }
}

void faults::take_away(int node, bool power_cut) {
  crash(node, power_cut, 1);
  of(node).is_away = true;
}

void faults::start(int node) {
  if (disk_has_failed(node))
    of(node).fails_at.reset(); // what it did to the life before is over
  if (plan_.standalone && plan_.torn_writes && !healed_ && random_.one_in(4))
    at(node).disk().crash_after(random_.below(60));
  if (at(node).start())
    return;
  // The power went or the disk failed in the middle of the recovery, or has no room for it. What else keeps a node from
  // starting is a fault of its own.
  auto is_off = at(node).disk().is_off();
  if (!is_off && !disk_has_failed(node) && at(node).disk().capacity_bytes({}) == 0)
    report_.fail(outcome::correctness, "a node does not start: " + at(node).why());
  crash(node, is_off, 1'000);
}

void faults::look_after(int node) {
  if (at(node).disk().is_off()) {
    crash(node, !plan_.standalone || random_.one_in(2), 3'000);
  } else if (at(node).has_ended()) {
    report_.note("node " + std::to_string(at(node).id().value()) + ": ended: " + at(node).why());
    // A stop that cannot sync the spool on a full disk ends with an error, as documented. Its records are still owed.
    auto has_unsynced_spool = at(node).why().find("may be lost: the disk is full") != std::string::npos;
    auto is_in_order = of(node).stopping && (at(node).why().empty() || has_unsynced_spool);
    if (!is_in_order && !disk_has_failed(node))
      report_.fail(outcome::correctness,
                   "node " + std::to_string(at(node).id().value()) + " ended by itself: " + at(node).why());
    crash(node, false, 1'000);
  }
}

// --- pauses ---

void faults::pause(int node) {
  if (at(node).is_paused() || !at(node).is_up())
    return;
  pause_until(node, in(random_.one_in(2) ? 1'000 : 8'000));
}

void faults::pause_until(int node, std::int64_t at_ms) {
  at(node).pause();
  of(node).paused_until_ms = at_ms;
  of(node).silent_at_ms = clock_.ms() + silence_ms;
}

void faults::wake(int node) {
  at(node).go_on();
  auto was_silent = std::exchange(of(node).silent_at_ms, 0) == 0;
  if (!was_silent)
    return;
  for (auto& other : nodes_) {
    pair_of_nodes pair{std::min(node, other->number()), std::max(node, other->number())};
    auto is_silent = other->is_paused() && of(other->number()).silent_at_ms == 0;
    if (other->number() != node && !cuts_.contains(pair) && !is_silent)
      network_.heal(at(node).id(), other->id());
  }
}

// --- wipes ---

// Whoever was wiped before has everything again.
bool faults::may_wipe() const {
  if (!is_whole())
    return false;
  if (!wiped_)
    return true;
  auto* broker = newest_->find_broker(*wiped_);
  return broker && broker->epoch > wiped_in_;
}

void faults::wipe(int node, std::unique_ptr<test::simulated_file_system> copy) {
  if (!at(node).is_broker() || of(node).is_away)
    return;
  wiped_ = at(node).id();
  wiped_in_ = newest_->find_broker(*wiped_)->epoch;
  crash(node, true, 3'000);
  at(node).wipe(std::move(copy));
  of(node).room_again_at_ms = 0;
  of(node).fails_at.reset();
}

// The manual allows this for a node that does not vote, and a copy from before its last start.
void faults::roll_back() {
  auto node = copy_ && !plan_.tests(caching_plan::test::minority) ? copy_->node : any_to_lose();
  if (at(node).options().is_controller() || of(node).is_away)
    return;
  const auto& broker = *newest_->find_broker(at(node).id());
  if (copy_ && copy_->node == node && broker.served_epoch > copy_->taken_in) {
    // After a wipe, the journal is that of another data directory, which a node rightly refuses.
    auto shares_volume = [&, now = at(node).disk().durable_copy()](const std::string& directory) {
      const auto older = journal_folder(*copy_->disk, directory);
      const auto newer = journal_folder(*now, directory);
      return !older.starts_with(directory) && newer.starts_with(older.substr(0, older.rfind('.') + 1));
    };
    const auto directories = config::data_directories_of(at(node).options());
    if (std::ranges::all_of(directories, std::ref(shares_volume))) // only the data volume goes back
      copy_->disk = with_journal_volume(*copy_->disk, at(node).disk());
    wipe(node, std::move(copy_->disk));
    copy_.reset();
    return;
  }
  copy_ = {node, broker.epoch, at(node).disk().durable_copy()};
  crash(node, false, 1'000);
}

// --- rot ---

// Only what others have as well can be had again; one of those that have it may be wiped before.
void faults::rot(int node) {
  if (!at(node).is_broker() || at(node).disk().is_off())
    return;
  auto mine = copies_on(at(node));
  if (!mine || mine->empty())
    return;
  auto& [where, copy] = *std::next(mine->begin(), static_cast<std::ptrdiff_t>(random_.below(mine->size())));
  auto* state = newest_->find_partition(where.first);
  auto has = [&](int id) {
    return std::find(state->replicas.begin(), state->replicas.end(), node_id{id}) != state->replicas.end();
  };
  if (!state || state->is_reassigned() || !has(at(node).id().value())) // who is none may be one again, the only one
    return;

  auto others = plan_.wipes ? 2 : 1;
  for (auto& other : nodes_) {
    if (other->number() == node || !has(other->id().value()) || other->disk().is_off())
      continue;
    auto theirs = copies_on(*other);
    auto found = theirs ? theirs->find(where) : stored_copies::iterator{};
    others -= theirs && found != theirs->end() && found->second.bytes == copy.bytes;
  }
  if (others > 0 || at(node).disk().is_off())
    return;
  auto position = copy.position + random_.below(copy.bytes.size());
  report_.note("rot on node " + std::to_string(at(node).id().value()) + ": " + copy.file + " at "
               + std::to_string(position));
  at(node).disk().flip_bit(copy.file, position, static_cast<unsigned>(random_.below(8)));
}

// Damage in the last group of all passes for a write that was cut short.
std::string faults::corrupt_journal(ledger& known) {
  crash(0, random_.one_in(2), 1);
  auto groups = groups_in_journal(at(0).disk(), journal_folder(at(0).disk(), at(0).options().data_directory));
  if (!groups.empty())
    groups.pop_back();
  std::erase_if(groups, [&](const journal_group& group) {
    return !std::ranges::all_of(group.entries,
                                [&](auto& entry) { return known.find(entry.partition.topic) != nullptr; });
  });
  if (groups.empty())
    return {};
  auto& chosen = groups[random_.below(groups.size())];
  auto position = chosen.position + random_.below(chosen.length_bytes);
  report_.note("a bit flips in " + chosen.file + " at " + std::to_string(position) + ", in group "
               + std::to_string(chosen.sequence));
  at(0).disk().flip_bit(chosen.file, position, static_cast<unsigned>(random_.below(8)));
  // From the last entry to the first: what ends a log may be in the same group as what comes before it.
  for (auto entry = chosen.entries.rbegin(); entry != chosen.entries.rend(); ++entry)
    known.may_lack(entry->partition, entry->base_offset.value(), entry->next_offset.value());
  start(0);
  return plan_.moves_journals ? chosen.file.substr(chosen.file.rfind('/')) : chosen.file; // the start may move it
}

// --- full and failing disks ---

void faults::fill_disk(int node) {
  if (of(node).room_again_at_ms > 0)
    return;
  report_.note("the disk of node " + std::to_string(at(node).id().value()) + " is full");
  auto& disk = at(node).disk();
  disk.set_capacity(disk.used_bytes() + random_.below(40'000));
  of(node).room_again_at_ms = in(10'000);
}

/// Less than a tenth is free, so that uploaded segments leave the disk, but writes go on for a while.
void faults::run_short(int node) {
  if (of(node).room_again_at_ms > 0)
    return;
  report_.note("the disk of node " + std::to_string(at(node).id().value()) + " is short of space");
  auto& disk = at(node).disk();
  const auto journal_file_bytes = static_cast<std::uint64_t>(at(node).options().journal_file_bytes);
  disk.set_capacity(disk.used_bytes() + disk.used_bytes() / 16 + journal_file_bytes / 2);
  of(node).room_again_at_ms = in(4'000);
}

void faults::make_room(int node) {
  report_.note("the disk of node " + std::to_string(at(node).id().value()) + " has room again");
  at(node).disk().set_capacity(~std::uint64_t{0});
  of(node).room_again_at_ms = 0;
}

void faults::fail_disk(int node) {
  if (of(node).fails_at)
    return;
  report_.note("the disk of node " + std::to_string(at(node).id().value()) + " will fail once");
  auto& disk = at(node).disk();
  auto later = random_.below(60);
  of(node).fails_at = disk.operations() + later;
  disk.fail_after(later, errc::io_error);
}

bool faults::disk_has_failed(int node) {
  auto& fails_at = of(node).fails_at;
  return fails_at && *fails_at < at(node).disk().operations();
}

bool faults::learn(const metadata::image_ptr& image) {
  if (image->version() <= newest_->version())
    return false;
  watch_role_changes(*image);
  newest_ = image;
  return true;
}

bool faults::is_whole() const { return what_is_missing().empty(); }

std::string faults::what_is_missing() const {
  std::string missing;
  for (auto& node : nodes_) {
    if (troubles_[static_cast<std::size_t>(node->number())].is_away)
      continue;
    if (!node->is_ready())
      missing += " node " + std::to_string(node->id().value()) + " is not ready;";
    if (node->has_stalled_checkpoints()) // its journal may fill up
      missing += " the checkpoints of node " + std::to_string(node->id().value()) + " stall;";
    auto* broker = newest_->find_broker(node->id());
    if (node->is_broker() && (!broker || broker->fenced))
      missing += " broker " + std::to_string(node->id().value()) + " is fenced;";
  }
  newest_->for_each_topic([&](const metadata::topic& topic) {
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      auto& one = topic.partitions[i];
      auto name = " " + topic.name + "-" + std::to_string(i);
      if (one.leader == metadata::no_leader)
        missing += name + " has no leader;";
      if (one.isr.size() != one.replicas.size())
        missing += name + " has " + std::to_string(one.isr.size()) + " of " + std::to_string(one.replicas.size())
                   + " replicas in sync;";
      if (one.is_reassigned())
        missing += name + " is being reassigned;";
    }
  });
  return missing;
}

// --- the network ---

void faults::partition_network() {
  std::vector<int> side(nodes_.size());
  auto shape = random_.below(4);
  auto alone = any();
  for (std::size_t i = 0; i < side.size(); ++i)
    side[i] = shape == 0 ? static_cast<int>(i) == alone : static_cast<int>(random_.below(2));
  std::string line = "network:";
  for (int a = 0; a < static_cast<int>(nodes_.size()); ++a)
    for (int b = a + 1; b < static_cast<int>(nodes_.size()); ++b) {
      auto apart = side[static_cast<std::size_t>(a)] != side[static_cast<std::size_t>(b)];
      if (shape == 2) // a ring
        apart = b - a != 1 && !(a == 0 && b + 1 == static_cast<int>(nodes_.size()));
      if (shape == 3)
        apart = random_.one_in(3);
      if (apart) {
        cut(a, b);
        line += " " + std::to_string(at(a).id().value()) + "|" + std::to_string(at(b).id().value());
      }
    }
  cuts_until_ms_ = std::max(silence_ms + 1 + clock_.ms(), in(random_.one_in(2) ? 2'000 : 12'000));
  silent_at_ms_ = clock_.ms() + silence_ms;
  report_.note(line + (falling_silent_.empty() ? "" : " in part in one direction only"));
}

void faults::cut(int a, int b) {
  cuts_.insert({a, b});
  if (!plan_.one_way || random_.one_in(2)) {
    network_.cut(at(a).id(), at(b).id());
    return;
  }
  falling_silent_.insert({a, b});
  if (random_.one_in(2))
    std::swap(a, b);
  network_.cut_one_way(at(a).id(), at(b).id());
}

void faults::end_silence() {
  for (auto& [a, b] : std::exchange(falling_silent_, {}))
    network_.end_of_silence(at(a).id(), at(b).id());
}

void faults::heal_network() {
  report_.note("network: healed");
  end_silence();
  for (auto& [a, b] : std::exchange(cuts_, {})) {
    auto silent = [&](int node) { return at(node).is_paused() && of(node).silent_at_ms == 0; };
    if (!silent(a) && !silent(b))
      network_.heal(at(a).id(), at(b).id());
  }
}

void faults::hold_up() {
  auto from = any();
  auto to = any();
  if (from != to)
    network_.hold_up(at(from).id(), at(to).id(), std::chrono::milliseconds{random_.below(900)});
}

// --- all at once ---

void faults::blackout(bool power_cut) {
  report_.note(power_cut ? "blackout" : "all processes die");
  for (auto& node : nodes_)
    crash(node->number(), power_cut, healed_ ? 10 : 2'000);
  checks_.node_restarts();
}

void faults::heal() {
  report_.note("all faults are healed");
  healed_ = true;
  rolling_.reset();
  for (auto& node : nodes_) {
    node->disk().crash_after(never);
    node->disk().clear_failures();
    node->heal_slow_disk();
    node->heal_producer_pool();
    node->clock().jump(0);
    if (!disk_has_failed(node->number()))
      of(node->number()).fails_at.reset(); // else its node may yet end by it
    if (of(node->number()).room_again_at_ms > 0)
      make_room(node->number());
    of(node->number()).down_until_ms = 0;
    if (node->is_paused())
      wake(node->number());
  }
  heal_network();
  tick();
}

} // namespace troupe::simulation::cluster
