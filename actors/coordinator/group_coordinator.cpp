#include "actors/coordinator/group_coordinator.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr auto reload_delay = std::chrono::milliseconds{100};

/// What the partition says of a batch that it has not taken. Of any other one it is not known what becomes of it.
bool is_refusal(errc code) {
  switch (code) {
  case errc::not_enough_replicas:
  case errc::no_space:
  case errc::too_large:
  case errc::batch_beyond_segment:
  case errc::invalid_record:
  case errc::invalid_timestamp:
    return true;
  default:
    return false;
  }
}

/// As clients of a coordinator know it: they try again where it will pass.
errc for_clients(errc code) {
  return code == errc::not_enough_replicas || code == errc::no_space ? errc::coordinator_not_available : code;
}

bool is_deposed(errc code) {
  return code == errc::not_leader || code == errc::fenced_leader_epoch || code == errc::shutting_down;
}

} // namespace

void group_coordinator_state::start(group_coordinator_settings settings) {
  settings_ = std::move(settings);
  share_ = std::make_unique<coordinator_share>(settings_.metrics);
  log_ = shard_log{settings_.log, settings_.epoch};
  begin_anew();
}

void group_coordinator_state::begin_anew() {
  turn_away(errc::not_coordinator);
  core_ = std::make_unique<coordinator::group_shard>(settings_.groups, random_source{settings_.seed++}.next());
  refuses_with_ = errc::coordinator_loading;
  unreadable_ = 0;
  share_->loads();
  log_.begin(partition_client{self_});
}

coordinator::moment group_coordinator_state::now() const {
  return {settings_.clock->monotonic_ns() / ns_per_ms, settings_.clock->wall()};
}

// --- loading ---

void group_coordinator_state::on(const epoch_end_reply& reply) { take(log_.on(reply), reply.code); }

void group_coordinator_state::on(const fetch_reply& reply) {
  if (!refuses_with_)
    return;
  auto progress = log_.on(reply, [this](std::string_view key, std::optional<std::string_view> value) {
    auto record = coordinator::decode(key, value);
    if (!record && unreadable_++ == 0)
      spdlog::error("group_coordinator: __consumer_offsets-{} has a record that cannot be read: {}",
                    settings_.partition, record.error().message());
    if (record && *record)
      core_->replay(**record);
  });
  take(progress, reply.code);
}

void group_coordinator_state::take(shard_log::progress progress, errc code) {
  if (progress == shard_log::progress::loaded) {
    serve();
  } else if (progress == shard_log::progress::failed) {
    refuses_with_ = is_deposed(code) ? errc::not_coordinator : errc::coordinator_loading;
    self_->delayed_send(self_, reload_delay, shard_reload{});
  }
}

void group_coordinator_state::serve() {
  refuses_with_.reset();
  core_->loaded(now());
  auto counts = core_->count();
  if (counts.groups > 0 || unreadable_ > 0)
    spdlog::info("group_coordinator: __consumer_offsets-{} is loaded: {} groups, {} offsets, {} unreadable records",
                 settings_.partition, counts.groups, counts.offsets, unreadable_);
  forget_all_that_is_gone();
}

/// Whatever was committed is of topics that the image knows, or of earlier ones, perhaps with the same names.
void group_coordinator_state::forget_all_that_is_gone() {
  carry_out(core_->forget([this](auto& name, auto& id) {
    auto* known = settings_.image->find_topic(name);
    return !known || (!id.is_zero() && known->id != id);
  }));
}

// --- serving ---

/// What was committed may be answered only while nobody else can have taken a later commit.
bool group_coordinator_state::may_be_deposed() const {
  return settings_.lease && !settings_.lease->holds(settings_.clock->monotonic_ns());
}

void group_coordinator_state::ask(group_request& request) {
  auto code = refuses_with_.value_or(errc::none);
  if (code == errc::none && std::holds_alternative<coordinator::fetch_offsets>(request.what) && may_be_deposed())
    code = errc::coordinator_not_available;
  if (code != errc::none) {
    self_->send(request.reply_to, group_reply{request.tag, code, {}});
    return;
  }
  auto who = next_ticket_++;
  askers_.emplace(who, asker{request.tag, std::move(request.reply_to)});
  carry_out(core_->ask(who, request.group, request.what, now()));
}

void group_coordinator_state::carry_out(coordinator::shard_output out) {
  for (auto write : out.writes)
    append(write);
  for (auto& answer : out.answers) {
    auto found = askers_.extract(answer.to);
    if (!found.empty())
      self_->send(found.mapped().reply_to,
                  group_reply{found.mapped().tag, for_clients(answer.code), std::move(answer.what)});
  }
  share_->serves(core_->count());
  arm();
}

void group_coordinator_state::append(coordinator::write_id write) {
  record::batch_builder builder;
  auto time = settings_.clock->wall();
  for (auto& record : core_->records_of(write)) {
    auto [key, value] = coordinator::encode(record);
    std::string_view key_view{key.data(), key.size()};
    auto value_view = value ? std::optional{std::string_view{value->data(), value->size()}} : std::nullopt;
    if (!builder.add(time, key_view, value_view)) {
      carry_out(core_->written(write, errc::too_large, now()));
      return;
    }
  }
  log_.append(write, builder.build());
}

void group_coordinator_state::on(const append_reply& reply) {
  if (!log_.is_current(reply.tag) || refuses_with_)
    return;
  if (reply.code == errc::none || is_refusal(reply.code)) {
    carry_out(core_->written(reply.tag.request, reply.code, now()));
    // What was refused may have been the end of a topic's offsets.
    if (std::exchange(was_refused_, reply.code != errc::none) && !was_refused_)
      forget_all_that_is_gone();
    return;
  }
  spdlog::info("group_coordinator: __consumer_offsets-{} is reloading: {}", settings_.partition, sentence(reply.code));
  begin_anew();
}

/// Topics are gone.
void group_coordinator_state::on(const metadata_update& update) {
  settings_.image = update.image;
  if (refuses_with_)
    return;
  if (update.delta->everything) {
    forget_all_that_is_gone();
    return;
  }
  auto& removed = update.delta->removed_topics;
  if (!removed.empty())
    carry_out(core_->forget([&](auto& name, auto& id) {
      return std::any_of(removed.begin(), removed.end(),
                         [&](auto& one) { return one->name == name && (id.is_zero() || one->id == id); });
    }));
}

void group_coordinator_state::arm() {
  auto due_ms = core_->due_ms();
  if (due_ms >= armed_ms_)
    return;
  armed_ms_ = due_ms;
  std::chrono::milliseconds wait{std::max<std::int64_t>(due_ms - now().ms, 1)};
  self_->delayed_send(self_, wait, shard_due{due_ms});
}

void group_coordinator_state::on_due(shard_due message) {
  if (message.at_ms != armed_ms_)
    return; // an earlier one took its place
  armed_ms_ = std::numeric_limits<std::int64_t>::max();
  if (!refuses_with_)
    carry_out(core_->tick(now()));
}

void group_coordinator_state::turn_away(errc why) {
  for (auto& [ticket, waiting] : askers_)
    caf::anon_send(waiting.reply_to, group_reply{waiting.tag, why, {}});
  askers_.clear();
}

group_coordinator_actor::behavior_type
group_coordinator(group_coordinator_actor::stateful_pointer<group_coordinator_state> self,
                  group_coordinator_settings settings) {
  auto* state = &self->state;
  if (settings.host)
    self->monitor(settings.host);
  self->set_down_handler([self](const caf::down_msg&) { self->quit(); });
  state->start(std::move(settings));
  return {
      [state](const append_reply& m) { state->on(m); },
      [state](const fetch_reply& m) { state->on(m); },
      [state](const fetch_wakeup& m) { state->on(m); },
      [](const list_offset_reply&) {}, // comes with the interface of those who read partitions
      [state](const epoch_end_reply& m) { state->on(m); },
      [state](group_request& m) { state->ask(m); },
      [state](const metadata_update& m) { state->on(m); },
      [self](shard_lost) { self->quit(); },
      [state](shard_due m) { state->on_due(m); },
      [state](shard_reload) { state->begin_anew(); },
  };
}

} // namespace troupe
