#include "actors/builtin/postgres/source.hpp"

#include "actors/builtin/http_endpoint.hpp"
#include "actors/builtin/postgres/source_run.hpp"

namespace troupe::builtin {

namespace {

/// Makes every error of the database an outage, whose text operators see.
template <class Work>
void run_with_database(Work work) {
  constexpr std::string_view no_free_slot = "53400";
  try {
    work();
  } catch (const postgres_error& failed) {
    const std::string why = failed.what();
    if (failed.sqlstate() != no_free_slot)
      throw outage{why};
    throw outage{why + "; a source needs two while it copies: drop one that is unused, or raise max_replication_slots "
                 + "with ALTER SYSTEM and restart PostgreSQL"};
  }
}

/// It has no flush(), so a call that throws loses only its own work, and its successor goes on from the store.
class postgres_source {
public:
  static constexpr bool acts_exactly_once = true;
  static constexpr bool ignores_event_time = true;

  explicit postgres_source(node_permissions node) : node_(std::move(node)) {}

  void start(context& in) {
    run_with_database([&] { run_ = std::make_shared<source_run>(in, node_); });
    poll(in);
  }

  void committed(context& in) {
    if (run_)
      run_with_database([&] { run_->committed(in); });
  }

  bool retire(context& in) {
    run_with_database([&] { source_run{in, node_}.retire(); });
    return true;
  }

private:
  void poll(context& in) {
    run_with_database([&] { in.after(run_->poll(in), [this](context& later) { poll(later); }); });
  }

  node_permissions node_;
  std::shared_ptr<source_run> run_;
};

} // namespace

handler_type postgres_source_type(const node_permissions& node) {
  static constexpr std::array<std::string_view, 2> endpoint_options{"url", "publication"};
  return handler_type::from([node] { return postgres_source{node}; })
      .with_traits([](handler_traits& traits, const auto&) {
        traits.reports_progress = true;
        traits.pause_note = "its replication slot holds WAL while it is paused";
        traits.deletion_note = "it drops its replication slot first";
        traits.endpoint_options = endpoint_options;
      });
}

} // namespace troupe::builtin
