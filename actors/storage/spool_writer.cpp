#include "actors/storage/spool_writer.hpp"

#include "actors/scheduler/blocking_pool.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "actors/scheduler/loop_jobs.hpp"

namespace troupe {

namespace {

constexpr std::int64_t spool_file_lifetime_ms = 600'000;

template <class Base>
class spool_writer final : public Base {
public:
  spool_writer(caf::actor_config& config, std::shared_ptr<storage::spool> spool)
      : Base(config), spool_(std::move(spool)) {}

  const char* name() const override { return "spool_writer"; }
  caf::behavior make_behavior() override {
    spool_->drain();
    timer_.set(timer_.now_ms() + spool_file_lifetime_ms);
    return {[this](caf::flush_atom) { spool_->drain(); }};
  }
  void on_exit() override { spool_ = nullptr; }

private:
  void retire_files() {
    spool_->retire_files();
    timer_.set(timer_.now_ms() + spool_file_lifetime_ms);
  }

  std::shared_ptr<storage::spool> spool_;
  deadline_timer timer_{this, [this] { retire_files(); }};
};

} // namespace

caf::actor spawn_spool_writer(caf::actor_system& system, const std::shared_ptr<storage::spool>& spool,
                              bool own_thread) {
  auto writer = own_thread ? system.spawn<spool_writer<pooled_actor>>(spool)
                           : system.spawn<spool_writer<caf::event_based_actor>>(spool);
  spool->defer_writes([to = writer.address()] {
    after_round([to] { caf::anon_send(caf::actor_cast<caf::actor>(to), caf::flush_atom::value); });
  });
  return writer;
}

} // namespace troupe
