#include "actors/share/acquisition_actor.hpp"

#include "actors/coordinator/moment.hpp"
#include "actors/scheduler/deadline_timer.hpp"
#include "runtime/metadata/configs/dead_letter_config.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metrics/warning_board.hpp"
#include "runtime/share/share_partition.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr std::int64_t acquisition_idle_ms = 60'000;
/// Sessions ask at least this often, which keeps the actor alive and lets the core check its ownership.
constexpr std::int64_t drained_max_ms = 15'000;
/// Sessions whose last turn is remembered. The oldest connections are forgotten first.
constexpr std::size_t turns_max = 1'024;
constexpr std::int64_t letter_warning_interval_ms = 60'000;
/// Tells the core to retry letters that this actor has not sent. No partition replies with this code.
constexpr errc letters_withheld = errc::invalid_config;

constexpr std::int64_t defaults_retry_ms = 5'000;

metadata::share_client_kind client_kind_of(const share::fetch_budget& fetch) {
  using enum metadata::share_client_kind;
  if (fetch.postpones)
    return troupe_worker;
  return fetch.defaults_to_committed ? troupe_reader : kafka;
}

/// Of a request about one topic or group.
error only_error_of(const controller_reply& reply) {
  if (reply.code != errc::none)
    return {reply.code, {}};
  if (const auto* created = std::get_if<metadata::create_topics_reply>(&reply.what))
    return created->topics.at(0).what;
  const auto* altered = std::get_if<metadata::alter_configs_reply>(&reply.what);
  return altered != nullptr ? altered->resources.at(0).what : error{};
}

class acquisition_state {
public:
  static inline const char* name = "share_partition";

  explicit acquisition_state(caf::event_based_actor* self) : self_(self) {}
  acquisition_state(const acquisition_state&) = delete;
  acquisition_state& operator=(const acquisition_state&) = delete;
  ~acquisition_state() { wake_sessions(); }

  caf::behavior start(acquisition_settings settings) {
    settings_ = std::move(settings);
    const auto& [group, partition] = settings_.of;
    topic_name_ = settings_.image->find_topic(partition.topic)->name;
    core_.emplace(share::letter_origin{group, topic_name_, partition.partition}, settings_.epoch, settings_.allowance);
    configure();
    return {handler<share_request>(), handler<routed_call>(),        handler<fetch_reply>(),
            handler<fetch_wakeup>(),  handler<share_stop_waiting>(), handler<list_offset_reply>(),
            handler<view_update>(),   handler<controller_reply>()};
  }

private:
  using kind = share::peer_message::kind;
  // The tags of requests to the controller.
  static constexpr std::uint64_t topic_request = 0;
  static constexpr std::uint64_t defaults_request = 1;

  template <class Message>
  std::function<void(Message&)> handler() {
    return [this](Message& message) {
      on(message);
      carry_out();
    };
  }

  coordinator::moment now() const { return moment_of(*settings_.node->clock); }
  void configure() {
    const auto& node = *settings_.node;
    core_->configure(metadata::share_config_of(*settings_.image, settings_.of.group, node.defaults, clients_));
    route_ =
        metadata::dead_letter_route_of(*settings_.image, settings_.of.group, core_->config(), node.self, node.defaults);
    core_->set_letter_format({route_.copies_record, route_.follows_kafka});
  }

  void on(share_request& request) {
    promises_.emplace(++requests_, std::move(request.reply));
    idle_at_ms_ = now().ms + acquisition_idle_ms;
    if (const auto& fetch = request.what.fetch; fetch && client_kind_of(*fetch) > clients_) {
      clients_ = client_kind_of(*fetch);
      configure();
    }
    core_->ask(requests_, std::move(request.what), now());
  }

  void on(const share_stop_waiting& message) { core_->stop_waiting(message.fetch.get(), now()); }
  void on(const fetch_wakeup&) { core_->log_grew(); }
  void on(const list_offset_reply& reply) { core_->looked_up(reply.code, reply.found, now()); }

  void on(fetch_reply& reply) {
    core_->was_read({reply.code, reply.log_start, reply.high_watermark, reply.last_stable, std::move(reply.batches),
                     std::move(reply.aborted), reply.has_more, is_read_committed_},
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

  void on(const controller_reply& reply) {
    const auto why = only_error_of(reply);
    if (why == errc::none)
      return;
    if (reply.tag.request == defaults_request)
      spdlog::warn("{} {}: cannot set {}: {}; retrying", name, settings_.label, metadata::share_defaults_config,
                   why.message());
    else if (why != errc::topic_already_exists || is_name_taken()) // otherwise another partition has just created it
      report("it cannot be created: " + why.message());
  }

  bool is_name_taken() const {
    return settings_.image->find_topic(core_->config().dead_letter_topic) != nullptr && preparation().has_value();
  }

  void ask_controller(std::uint64_t request, metadata::command what) {
    caf::anon_send(settings_.node->controller,
                   controller_request{{request, 0}, std::move(what), caf::actor_cast<controller_client>(self_)});
  }

  /// The defaults apply here at once. Storing them extends them to the group's other partitions and clients.
  void store_defaults() {
    if (!core_->config().lacks_stored_defaults || now().ms < defaults_due_ms_)
      return;
    defaults_due_ms_ = now().ms + defaults_retry_ms;
    const metadata::config_change enable{std::string{metadata::share_defaults_config}, metadata::config_operation::set,
                                         "true"};
    ask_controller(defaults_request,
                   metadata::alter_configs{{{metadata::resource_kind::group, settings_.of.group, {enable}}}, false});
  }

  void carry_out() {
    store_defaults();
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
      read.read_committed = is_read_committed_ = out.read->is_committed;
      caf::anon_send(settings_.log, std::move(read));
    }
    if (!out.letters.empty())
      append(std::move(out.letters));
    if (out.letter_error == errc::invalid_record)
      report("it refuses the record; a compacted topic needs a key, and schema validation a registered schema");
    else if (out.letter_error != errc::none && out.letter_error != letters_withheld)
      report(sentence(out.letter_error));
    if (!out.is_drained || now().ms >= drained_until_ms_)
      wake_sessions();
    for (auto& [who, outcome] : out.replies)
      if (auto promise = std::move(promises_.extract(who).mapped())) {
        if (!outcome.acquired.empty())
          note_turn(promise->client().id());
        promise->keep(std::move(outcome), out.is_drained ? mark_drained(promise->client()) : nullptr);
      }
    if (drained_)
      out.due_ms = std::min(out.due_ms, drained_until_ms_);
    if (now().ms < idle_at_ms_)
      out.due_ms = std::min(out.due_ms, idle_at_ms_);
    else if (out.due_ms == coordinator::no_deadline_ms && core_->is_idle())
      self_->send(settings_.manager, acquisition_idle{settings_.of, requests_});
    timer_.set(out.due_ms);
  }

  idle_mark mark_drained(const share_client& session) {
    if (!drained_) {
      drained_ = std::make_shared<std::atomic<bool>>(true);
      drained_until_ms_ = now().ms + drained_max_ms;
    }
    sessions_.emplace(session.id(), session.address());
    return drained_;
  }

  void note_turn(caf::actor_id session) {
    if (!turns_.contains(session) && turns_.size() == turns_max)
      turns_.erase(turns_.begin());
    turns_[session] = ++last_turn_;
  }

  /// The first session to ask gets the records, so the one that has had none for the longest is woken first. Among
  /// those that never had any, each partition begins with another.
  void wake_sessions() {
    if (auto mark = std::exchange(drained_, nullptr))
      *mark = false;
    std::map<std::pair<std::uint64_t, std::size_t>, caf::actor_addr> in_turn;
    auto place = static_cast<std::size_t>(settings_.of.partition.partition.value());
    for (const auto& [id, address] : sessions_)
      in_turn[{turns_.contains(id) ? turns_.at(id) : 0, place++ % sessions_.size()}] = address;
    sessions_.clear();
    for (const auto& [turn, address] : in_turn)
      caf::anon_send(caf::actor_cast<partition_client>(address), fetch_wakeup{{UINT64_MAX, 0}, settings_.of.partition});
  }

  void append(bytes letters) {
    const auto* topic = settings_.image->find_topic(core_->config().dead_letter_topic);
    auto needed = preparation();
    if (!route_.refusal.empty())
      report(route_.refusal);
    else if (needed)
      ask_controller(topic_request, std::move(*needed));
    // A replay finds the default topic only through the stored defaults.
    const auto awaits_defaults = core_->config().uses_failed_jobs_topic && core_->config().lacks_stored_defaults;
    if (needed || awaits_defaults || !route_.refusal.empty())
      return self_->send(self_, routed_call{{.what = kind::append, .code = letters_withheld}});
    auto index = settings_.of.partition.partition.value() % static_cast<std::int32_t>(topic->partitions.size());
    self_->send(settings_.manager, routed_call{{kind::append, {topic->id, partition_id{index}}}, std::move(letters)});
  }

  /// What the controller must do before the dead-letter topic can be written. Nothing if it is ready.
  std::optional<metadata::command> preparation() const {
    const auto& config = core_->config();
    if (config.uses_failed_jobs_topic)
      return metadata::prepare_failed_jobs_topic(*settings_.image, config.dead_letter_topic, settings_.of.group,
                                                 topic_name_);
    if (settings_.image->find_topic(config.dead_letter_topic) != nullptr)
      return std::nullopt;
    metadata::new_topic wanted;
    wanted.name = config.dead_letter_topic;
    // A broker default of compact would refuse letters without a key, and remove those that share one.
    wanted.configs = {{std::string{metadata::dead_letter_enable_config}, "true"},
                      {"message.timestamp.type", "CreateTime"},
                      {"cleanup.policy", "delete"},
                      {"max.message.bytes", std::to_string(limits::large_batch_max_bytes)}};
    return metadata::command{metadata::create_topics{{std::move(wanted)}, false}};
  }

  void report(std::string_view why) {
    settings_.node->metrics->dead_letter_failures.add();
    auto text = fmt::format("cannot write to the dead-letter topic {}: {}; the failed records are kept and hold back "
                            "the queue until it succeeds or {} is changed",
                            core_->config().dead_letter_topic, why, metadata::dead_letter_topic_config);
    if (const auto& warnings = settings_.node->warnings)
      warnings->post("share-partition " + settings_.label, text, now().ms);
    if (now().ms < next_warning_ms_)
      return;
    next_warning_ms_ = now().ms + letter_warning_interval_ms;
    spdlog::warn("{} {}: {}", name, settings_.label, text);
  }

  caf::event_based_actor* self_;
  acquisition_settings settings_;
  std::optional<share::share_partition> core_;
  std::string topic_name_;
  metadata::share_client_kind clients_ = metadata::share_client_kind::kafka; ///< the highest that has fetched
  std::int64_t defaults_due_ms_ = 0;
  metadata::dead_letter_route route_;
  std::map<coordinator::ticket, std::shared_ptr<share_promise>> promises_;
  std::shared_ptr<std::atomic<bool>> drained_;
  std::int64_t drained_until_ms_ = 0;
  std::map<caf::actor_id, caf::actor_addr> sessions_; ///< that have got `drained_`
  std::map<caf::actor_id, std::uint64_t> turns_;      ///< in which each session last got records
  std::uint64_t last_turn_ = 0;
  std::uint64_t requests_ = 0;
  std::int64_t idle_at_ms_ = 0;
  std::int64_t next_warning_ms_ = 0;
  bool is_read_committed_ = false; ///< of the read in flight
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
