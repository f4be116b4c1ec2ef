#include "actors/broker/data_directory.hpp"

#include "actors/supervision/tree.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

struct data_directory_state {
  static inline const char* name = "data_directory";

  explicit data_directory_state(caf::event_based_actor* self) : children(self, name) {}

  supervision::supervisor children;
};

} // namespace

directory_actors spawn_directory_actors(caf::actor_system& system, const directory_plan& plan,
                                        const supervision_log_ptr& supervision) {
  auto disk = plan.spawn_disk();
  const reader_actor reader = system.spawn(reader_pool, plan.spawn_reader, supervision, plan.readers);
  return {disk, plan.spawn_flusher(disk, reader), reader, plan.scheduler, plan.watched};
}

caf::actor supervise_extra_directory(caf::actor_system& system, std::string path, directory_actors children,
                                     supervision_log_ptr supervision, std::chrono::milliseconds stop_timeout) {
  return system.spawn([path = std::move(path), actors = std::move(children), log = std::move(supervision),
                       stop_timeout](caf::stateful_actor<data_directory_state>* self) -> caf::behavior {
    auto* own = &self->state.children;
    own->log_to(log);
    own->adopt(supervision::tree::extra_disk, actors.disk, {path});
    own->adopt(supervision::tree::extra_reader_keeper, actors.reader, {path});
    own->adopt(supervision::tree::extra_flusher, actors.flusher, {path});
    self->set_down_handler([own](caf::down_msg& down) { own->on_down(down); });
    self->set_exit_handler([=](caf::exit_msg&) { own->stop(stop_timeout, [self] { self->quit(); }); });
    return {[](caf::unit_t) {}}; // an actor without a behavior would end
  });
}

void fail_directory(directory_board& board, std::size_t index, const std::string& why) {
  if (!board.fail(index, why))
    return;
  auto failed = board.summaries().at(index);
  spdlog::error("storage: the data directory {} has failed: {}; its {} replica(s) are offline", failed.path, why,
                failed.replicas);
}

} // namespace troupe
