// Moves a replica to another data directory of its node.
//
//   copying     the mover copies the segments while the replica serves
//   stopping    the partition actor ends
//   recalling   its directory reads back what it has
//   finishing   the mover copies the rest
//   installing  the target's journal and flusher take the copy; the catalog then names the target
//
// Until the catalog does, the source is untouched and the replica resumes there after any failure.
#include "actors/partition/manager/replica_directories.hpp"

#include "actors/supervision/tree.hpp"
#include "runtime/storage/segment/segment_files.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// The replica is unavailable meanwhile.
constexpr auto finish_copy_timeout = std::chrono::seconds{30};

} // namespace

const replica_mover_actor& replica_directories::mover() {
  if (!mover_)
    mover_ = supervisor_.adopt(supervision::tree::replica_mover, settings_.make_mover(),
                               {.on_failure = [this](const std::string&) { mover_ = nullptr; }});
  return mover_;
}

std::string replica_directories::staging_of(const move& one) const {
  return storage::staging_root(path_of(one.to)) + "/" + std::to_string(one.id);
}

/// Goes on with `then` if the request succeeds and its move has not ended meanwhile.
template <class Handle, class Request>
void replica_directories::ask(const Handle& actor, caf::duration timeout, const topic_partition& name, Request request,
                              void (replica_directories::*then)(const topic_partition&, move&,
                                                                storage::partition_checkpoint)) {
  auto go_on = [this, name, then, id = moves_.at(name).id](result<storage::partition_checkpoint> outcome) {
    auto found = moves_.find(name);
    if (found == moves_.end() || found->second.id != id)
      return;
    if (outcome)
      (this->*then)(name, found->second, std::move(*outcome));
    else
      on_move_failed(name, found->second, outcome.error());
  };
  self_->request(actor, timeout, std::move(request))
      .then([go_on](copy_outcome& outcome) { go_on(std::move(outcome.checkpoint)); },
            [go_on, this](const caf::error& why) { go_on(fail(errc::timed_out, self_->system().render(why))); });
}

void replica_directories::begin_move(const topic_partition& name, const directories::location& at) {
  auto& one = moves_[name] = {++last_move_id_, at.home, at.target};
  one.counters = calls_.counters(*image_->find_topic(name.topic), name.partition);
  one.truncation_steps = one.counters->truncation_steps.value();
  copy_replica order{one.id,
                     {name, path_of(one.from), staging_of(one), settings_.actors[one.from].scheduler,
                      settings_.actors[one.to].scheduler, settings_.disk_reserve_bytes},
                     move_rate_,
                     [name, board = settings_.board](const storage::replica_copy& copy) {
                       board->lock()->set_progress(name, copy.copied_bytes(), copy.copied_end());
                     }};
  ask(mover(), caf::infinite, name, std::move(order), &replica_directories::on_copied);
}

// Once the actor is stopped, a move runs to its end unless the source fails. An installer is always waited for, so
// that two never work on one partition.
void replica_directories::drop_if_outdated(const topic_partition& name, const directories::location& at,
                                           bool is_replica) {
  auto found = moves_.find(name);
  if (found == moves_.end() || found->second.at == move::phase::installing)
    return;
  const auto& one = found->second;
  auto is_wanted = is_replica && at.target == one.to && board().lock()->is_online(one.to);
  if (!board().lock()->is_online(one.from) || (one.at == move::phase::copying && !is_wanted))
    end_move(name);
}

void replica_directories::on_copied(const topic_partition& name, move& one, storage::partition_checkpoint) {
  auto actor = calls_.child(name).value_or(partition_internal{});
  if (!actor || is_catalog_failing_ || one.counters->truncation_steps.value() != one.truncation_steps)
    return on_move_failed(name, one, {errc::busy, {}});
  one.at = move::phase::stopping;
  one.stopping = actor->id();
  calls_.refresh({name});
}

void replica_directories::on_down(const caf::down_msg& down) {
  for (auto& [name, one] : moves_)
    if (one.stopping == down.source.id()) {
      one.at = move::phase::recalling;
      one.stopping = 0;
      self_->send(settings_.actors[one.from].flusher, recall_partition{name, self_});
    }
}

bool replica_directories::awaits_recall(const topic_partition& name) const {
  auto found = moves_.find(name);
  return found != moves_.end() && found->second.at == move::phase::recalling;
}

void replica_directories::on_recalled(const topic_partition& name, storage::recovered_partition state) {
  auto& one = moves_.at(name);
  one.at = move::phase::finishing;
  one.source = state;
  if (one.counters->truncation_steps.value() != one.truncation_steps)
    return on_move_failed(name, one, {errc::busy, {}});
  finish_copy order{one.id, std::move(state), calls_.log_options(*image_->find_topic(name.topic)), clock_->wall()};
  ask(mover(), caf::duration{finish_copy_timeout}, name, std::move(order), &replica_directories::install);
}

void replica_directories::install(const topic_partition& name, move& one, storage::partition_checkpoint state) {
  if (!board().lock()->is_online(one.to))
    return on_move_failed(name, one, {errc::io_error, "the data directory has failed"});
  one.at = move::phase::installing;
  board().lock()->set_stale(name, one.to, false);
  const auto& target = settings_.actors[one.to];
  auto installer = spawn_replica_installer(self_->system(), target.disk, target.flusher);
  installers_[one.id] = supervisor_.add(supervision::tree::replica_installer, {label(name)}, installer);
  install_replica order{name, storage::partition_directory(staging_of(one), name), std::move(state)};
  ask(installer, caf::infinite, name, std::move(order), &replica_directories::on_installed);
}

void replica_directories::on_installed(const topic_partition& name, move& one, storage::partition_checkpoint state) {
  if (!image_->find_partition(name) || !board().lock()->is_online(one.to))
    return on_move_failed(name, one, {errc::busy, {}});
  board().lock()->settle(name, one.to);
  (*recovered_)[name] = {std::move(state), {}};
  if (one.source) {
    resumed_.insert(name);
    // The source is no last copy, and its batches would fill its journal while the replica is out of sync.
    if (std::ranges::count_if(board().lock()->directories(), [&](const auto& in) { return in.stale.contains(name); })
        == 1)
      superseded_.insert(name);
    spdlog::info("partition_manager: moved the replica of {} from {} to {}", label(name), path_of(one.from),
                 path_of(one.to));
  }
  end_move(name);
  if (finished_.empty()) // those that finish meanwhile share a write of the catalog
    self_->send(self_, directories_changed{});
  finished_.insert(name);
}

void replica_directories::on_move_failed(const topic_partition& name, move& one, const error& why) {
  auto was_truncated = one.counters && one.counters->truncation_steps.value() != one.truncation_steps;
  auto exists = image_->find_partition(name) != nullptr;
  if (why != errc::busy && !was_truncated && exists) {
    spdlog::error("partition_manager: cannot move the replica of {} to {}: {}", label(name), path_of(one.to),
                  why.message());
    if (board().lock()->find(name).target == one.to)
      board().lock()->set_target(name, directories::nowhere);
  }
  if (one.at == move::phase::installing && exists)
    board().lock()->set_stale(name, one.to, true);
  else if (one.at == move::phase::installing)
    remove({{one.to, remove_partitions{{name}}}});
  if (one.source && exists) {
    (*recovered_)[name] = std::move(*one.source);
    resumed_.insert(name);
  }
  end_move(name);
  due_.insert(name);
  conclude();
  calls_.refresh({name});
}

void replica_directories::end_move(const topic_partition& name) {
  auto id = moves_.extract(name).mapped().id;
  if (auto installer = installers_.extract(id))
    supervisor_.remove(installer.mapped());
  if (mover_)
    self_->send(mover_, discard_copy{id});
}

} // namespace troupe
