#include "actors/share/acquisition_actor.hpp"

#include "actors/coordinator/moment.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/share/share_partition.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr std::int64_t acquisition_idle_ms = 60'000;
constexpr std::int64_t letter_warning_interval_ms = 60'000;

class acquisition_state {
public:
  static inline const char* name = "share_partition";

  explicit acquisition_state(caf::event_based_actor* self) : self_(self) {}

  caf::behavior start(acquisition_settings settings) {
    settings_ = std::move(settings);
    const auto& [group, partition] = settings_.of;
    core_.emplace(share::letter_origin{group, settings_.image->find_topic(partition.topic)->name, partition.partition},
                  settings_.epoch);
    configure();
    return {handler<share_request>(), handler<routed_call>(),        handler<fetch_reply>(),
            handler<fetch_wakeup>(),  handler<share_stop_waiting>(), handler<list_offset_reply>(),
            handler<view_update>()};
  }

private:
  using kind = share::peer_message::kind;

  template <class Message>
  std::function<void(Message&)> handler() {
    return [this](Message& message) {
      on(message);
      carry_out();
    };
  }

  coordinator::moment now() const { return moment_of(*settings_.node->clock); }
  void configure() {
    core_->configure(metadata::share_config_of(*settings_.image, settings_.of.group, settings_.node->defaults));
  }

  void on(share_request& request) {
    promises_.emplace(++requests_, std::move(request.reply));
    idle_at_ms_ = now().ms + acquisition_idle_ms;
    core_->ask(requests_, std::move(request.what), now());
  }

  void on(const share_stop_waiting& message) { core_->stop_waiting(message.fetch.get(), now()); }
  void on(const fetch_wakeup&) { core_->log_grew(); }
  void on(const list_offset_reply& reply) { core_->looked_up(reply.code, reply.found, now()); }

  void on(fetch_reply& reply) {
    core_->was_read({reply.code, reply.log_start, reply.high_watermark, reply.last_stable, std::move(reply.batches),
                     std::move(reply.aborted), reply.has_more},
                    now());
  }

  void on(const routed_call& response) {
    if (response.message.what == kind::append)
      core_->copied(response.message.code, now());
    else
      core_->updated(response.message.code, response.message.state, now());
  }

  void on(const view_update& update) {
    settings_.image = update.view->image;
    configure();
  }

  void carry_out() {
    auto out = core_->poll(now());
    auto client = caf::actor_cast<partition_client>(self_);
    settings_.node->metrics->add(out.counts);
    if (out.update)
      self_->send(settings_.manager, routed_call{{kind::update_state, settings_.of.partition, settings_.of.group,
                                                  std::move(*out.update)}});
    if (out.lookup)
      caf::anon_send(settings_.log, list_offset_request{{}, *out.lookup, settings_.epoch, client});
    if (out.read) {
      fetch_request read{{}, out.read->from, settings_.epoch, out.read->max_bytes, true, UINT32_MAX, client};
      read.read_committed = core_->config().reads_committed;
      caf::anon_send(settings_.log, std::move(read));
    }
    if (!out.letters.empty())
      append(std::move(out.letters));
    if (out.letter_error != errc::none)
      report(out.letter_error);
    for (auto& [who, outcome] : out.replies)
      if (auto promise = std::move(promises_.extract(who).mapped()))
        promise->keep(std::move(outcome));
    if (now().ms < idle_at_ms_)
      out.due_ms = std::min(out.due_ms, idle_at_ms_);
    else if (out.due_ms == coordinator::no_deadline_ms && core_->is_idle())
      self_->send(settings_.manager, acquisition_idle{settings_.of, requests_});
    timer_.set(out.due_ms);
  }

  void append(bytes letters) {
    const auto* topic = settings_.image->find_topic(core_->config().dead_letter_topic);
    if (!topic)
      return self_->send(self_, routed_call{{.what = kind::append, .code = errc::unknown_topic_or_partition}});
    auto index = settings_.of.partition.partition.value() % static_cast<std::int32_t>(topic->partitions.size());
    self_->send(settings_.manager, routed_call{{kind::append, {topic->id, partition_id{index}}}, std::move(letters)});
  }

  void report(errc why) {
    settings_.node->metrics->dead_letter_failures.add();
    if (now().ms < next_warning_ms_)
      return;
    next_warning_ms_ = now().ms + letter_warning_interval_ms;
    spdlog::warn("{} {}: cannot write to the dead-letter topic {}: {}; the failed records are kept and hold back the "
                 "queue until it succeeds or {} is unset",
                 name, settings_.label, core_->config().dead_letter_topic, sentence(why),
                 metadata::dead_letter_topic_config);
  }

  caf::event_based_actor* self_;
  acquisition_settings settings_;
  std::optional<share::share_partition> core_;
  std::map<coordinator::ticket, std::shared_ptr<share_promise>> promises_;
  std::uint64_t requests_ = 0;
  std::int64_t idle_at_ms_ = 0;
  std::int64_t next_warning_ms_ = 0;
  deadline_timer timer_{self_, [this] { carry_out(); },
                        [this] { return settings_.node->clock->monotonic_ns() / ns_per_ms; }};
};

caf::behavior acquisition(caf::stateful_actor<acquisition_state>* self, acquisition_settings settings) {
  return self->state.start(std::move(settings));
}

} // namespace

caf::actor spawn_acquisition(caf::actor_system& system, acquisition_settings settings) {
  return system.spawn(acquisition, std::move(settings));
}

} // namespace troupe
