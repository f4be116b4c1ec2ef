#include "cli/try/local_topology.hpp"

#include "actors/builtin/builtin_actors.hpp"
#include "actors/worker/any_thread/output_buffer.hpp"
#include "cli/program.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/asks/state_read.hpp"

#include "runtime/worker/intake/batch_cursor.hpp"
#include <troupe/refusal.hpp>

#include <spdlog/spdlog.h>

namespace troupe::command {

namespace {

/// More records than this that follow from one record are taken for a cycle.
constexpr std::size_t caused_records_max = 10'000;
/// This many timers may fire, and ten more for each record of the sample, since one that repeats may never end.
constexpr std::size_t fired_timers_max = 100'000;
constexpr std::size_t fired_timers_per_record = 10;
/// How far the clock may advance at the end of the sample.
constexpr std::chrono::milliseconds final_timer_span = std::chrono::days{366};
/// The year 2200. A record may be later, but the handlers' clocks count nanoseconds, which would overflow.
constexpr std::int64_t sample_clock_max_ms = 7'258'118'400'000;
constexpr std::string_view end_of_sample = "the end of the sample";

local_topology::entry local_entry_of(const outgoing_message& record) {
  return {std::optional<std::string>{record.key}, std::optional<std::string>{record.value}};
}

bool reads_local_topic(const actor_definition& actor, std::string_view topic) {
  return std::ranges::count(actor.inputs, topic) + std::ranges::count(actor.tables, topic) > 0;
}

} // namespace

bool local_topology::runs(const actor_definition& actor, const application& types) {
  const auto type = types.types().find(actor.type);
  return type != types.types().end() && (!actor.inputs.empty() || type->second.traits_for({}).is_self_contained);
}

local_topology::local_topology(const std::vector<actor_definition>& actors, const application& types, clock_times times,
                               builtin::lua::trial_settings& scripts)
    : wall_ms_(std::min(times.start_ms, sample_clock_max_ms)), real_ms_(times.real_ms), scripts_(scripts),
      spare_timers_(fired_timers_max), crash_guard_([this](const worker::crash_report& report) {
        spdlog::error("actor {} crashed the process with signal {} at {}", called_actor_, report->signal, origin_);
      }) {
  testing::test_handler_options options{.start_ms = real_ms_, .is_import = true, .actors = actors};
  for (const auto& actor : actors)
    if (const auto type = types.types().find(actor.type); type != types.types().end())
      options.traits[actor.name] = type->second.traits_for(actor.options);
    else if (const auto traits = builtin_traits(actor))
      options.traits[actor.name] = *traits;
  for (const auto& actor : actors) {
    if (!runs(actor, types))
      continue;
    called_actor_ = actor.name;
    const auto type = types.types().at(actor.type).for_options(actor.options);
    actors_.push_back({actor, testing::test_handler{type, actor, options}, actor.outputs, !type.is_stateless(),
                       !type.traits().closes_in_rounds, program_types().types().contains(actor.type)});
    if (!actor.dead_letter_topic.empty())
      actors_.back().outputs.push_back(actor.dead_letter_topic);
    for (const auto& topic : actors_.back().outputs)
      topics_.try_emplace(topic);
  }
}

void local_topology::append_to(const std::string& topic, client::new_record record) {
  if (record.timestamp == no_timestamp)
    record.timestamp = timestamp_ms{wall_ms_};
  const auto batch = client::make_batch(topic, partition_id{0}, offset{0}, {std::move(record)});
  pending_.push_back(worker::batch_cursor{batch.value()}.current());
}

void local_topology::write(const std::string& topic, client::new_record record, const std::string& origin) {
  origin_ = origin;
  spare_timers_ += fired_timers_per_record;
  append_to(topic, std::move(record));
  deliver_pending();
}

void local_topology::ask(const std::string& actor, client::new_record record, const std::string& origin) {
  const auto found = std::ranges::find(actors_, actor, [](const running_actor& one) { return one.definition.name; });
  if (found == actors_.end() || !found->can_reply || !record.key)
    throw std::invalid_argument{origin + ": cannot ask actor '" + actor + "': "
                                + (found == actors_.end() ? "no such actor runs"
                                   : record.key           ? "it has no state, so it keeps no replies"
                                                          : "the line has no \"key\"")};
  const auto id = strings::zero_padded(std::to_string(asks_.size()), worker::ask_id_bytes);
  asks_.push_back({actor, origin, {std::string{record.key->view()}}});
  record.headers.push_back({std::string{worker::ask_header}, bytes::copy_of(worker::ask_header_value(id, actor))});
  write(found->definition.inputs.front(), std::move(record), origin);
}

local_topology::asked* local_topology::find_ask(std::string_view id) {
  const auto position = strings::to_number<std::size_t>(id).value_or(SIZE_MAX);
  return position < asks_.size() ? &asks_[position] : nullptr;
}

void local_topology::advance_to(std::int64_t wall_ms, const std::string& origin) {
  origin_ = "a timer before " + origin;
  wall_ms = std::clamp(wall_ms, wall_ms_, sample_clock_max_ms);
  fire_timers([wall_ms](std::int64_t due_ms) { return due_ms < wall_ms; });
  wall_ms_ = wall_ms;
}

void local_topology::fire_timers(const std::function<bool(std::int64_t)>& should_fire) {
  auto due_ms = [](const running_actor& one) { return one.handler.next_timer_ms().value_or(INT64_MAX); };
  while (!actors_.empty()) {
    auto& actor = *std::ranges::min_element(actors_, {}, due_ms);
    if (!should_fire(due_ms(actor)))
      return;
    if (spare_timers_ == 0 && !scripts_.repeats_timers)
      return spdlog::warn("the timers of actor {} do not end, so they are left out at {}", actor.definition.name,
                          origin_);
    if (spare_timers_ == 0) {
      spdlog::warn("over {} timers have fired, so expired() sets no new ones from {} on", fired_timers_max, origin_);
      scripts_.repeats_timers = false;
      spare_timers_ = fired_timers_max;
    }
    --spare_timers_;
    wall_ms_ = std::max(wall_ms_, due_ms(actor));
    called_actor_ = actor.definition.name;
    actor.handler.set_clock(wall_ms_);
    if (const auto failed = actor.handler.fire_next_timer())
      give_up(actor, {failed->first}, failed->second);
    collect(actor);
    deliver_pending();
  }
}

void local_topology::deliver_pending() {
  for (auto& cause : std::exchange(pending_, {})) {
    pending_.push_back(std::move(cause));
    for (std::size_t count = 0; !pending_.empty(); pending_.pop_front()) {
      const std::string topic{pending_.front().topic()};
      if (++count > caused_records_max)
        throw std::length_error{origin_ + " has led to more than " + std::to_string(caused_records_max)
                                + " records: check for a cycle that feeds topic " + topic};
      const auto record = worker::whole_copy(pending_.front());
      topics_[topic].push_back(local_entry_of(record));
      topics_[topic].back().timestamp = record.timestamp;
      for (auto& actor : actors_)
        if (reads_local_topic(actor.definition, topic))
          deliver(actor, topic, record);
    }
  }
}

void local_topology::deliver(running_actor& actor, const std::string& topic, outgoing_message record) {
  called_actor_ = actor.definition.name;
  if (actor.follows_clock)
    actor.handler.set_clock(wall_ms_);
  else if (origin_ == end_of_sample) // the writer's clock is now ahead of the reader's
    record.timestamp = std::min(record.timestamp, real_ms_);
  try {
    actor.handler.handle(topic, record);
  } catch (const ask_refused& refused) {
    if (auto* ask = ask_behind(actor, record))
      ask->reply.value = refused.text();
    else
      give_up(actor, record, refused.what());
  } catch (const std::exception& thrown) {
    give_up(actor, record, thrown.what());
  } catch (...) {
    give_up(actor, record, "the handler threw an exception that is not a std::exception");
  }
  collect(actor);
}

/// Null unless the record is an ask of the sample to this actor.
local_topology::asked* local_topology::ask_behind(const running_actor& actor, const outgoing_message& input) {
  for (const auto& header : input.headers)
    if (const auto id = worker::ask_id_of(header.value.value_or(""), actor.definition.name);
        id && header.key == worker::ask_header)
      return find_ask(*id);
  return nullptr;
}

void local_topology::add_failure(const running_actor& actor, const outgoing_message& input, std::string_view error) {
  const auto& definition = actor.definition;
  auto* ask = ask_behind(actor, input);
  if (ask != nullptr)
    ask->has_failed = true;
  const auto stops_actor = definition.dead_letter_topic.empty() && ask == nullptr;
  failures_.push_back({definition.name, origin_, std::string{error}, local_entry_of(input), stops_actor});
}

void local_topology::give_up(const running_actor& actor, const outgoing_message& input, std::string_view error) {
  add_failure(actor, input, error);
  if (!actor.definition.dead_letter_topic.empty())
    append_to(actor.definition.dead_letter_topic, worker::to_record(input));
}

void local_topology::collect(running_actor& actor) {
  for (const auto& topic : actor.outputs)
    for (auto& sent : actor.handler.sent(topic)) {
      if (const auto error = sent.header("troupe.error"); error && topic == actor.definition.dead_letter_topic)
        add_failure(actor, sent.forwarded(), *error);
      if (!actor.follows_clock && sent.timestamp() == real_ms_) {
        auto record = worker::to_record(worker::whole_copy(sent));
        record.timestamp = no_timestamp;
        append_to(topic, std::move(record));
      } else {
        pending_.push_back(std::move(sent));
      }
    }
  if (actor.can_reply && !asks_.empty())
    for (auto& [id, reply] : actor.handler.take_stored_replies())
      if (auto* answered = find_ask(id))
        answered->reply.value = std::move(reply);
}

bool local_topology::has_reader(std::string_view topic) const {
  return std::ranges::any_of(actors_, [&](const auto& one) { return reads_local_topic(one.definition, topic); });
}

bool local_topology::has_unfinished_writer(const running_actor& reader) const {
  for (const auto& writer : actors_)
    for (const auto& topic : writer.outputs)
      if (!writer.is_finished && &writer != &reader && reads_local_topic(reader.definition, topic))
        return true;
  return false;
}

void local_topology::finish() {
  origin_ = end_of_sample;
  scripts_.repeats_timers = false;
  const auto end_ms = std::max(wall_ms_, real_ms_) + final_timer_span.count();
  for (std::size_t finished = 0; finished < actors_.size(); ++finished) {
    auto& actor = *std::ranges::min_element(actors_, {}, [&](const running_actor& one) {
      return std::pair{one.is_finished, has_unfinished_writer(one)};
    });
    actor.is_finished = true;
    called_actor_ = actor.definition.name;
    try {
      if (!actor.follows_clock || actor.is_own)
        actor.handler.close_windows();
    } catch (const std::exception& thrown) {
      give_up(actor, {}, thrown.what());
    }
    collect(actor);
    deliver_pending();
    fire_timers([&](std::int64_t) { return actor.handler.next_timer_ms().value_or(INT64_MAX) <= end_ms; });
  }
  fire_timers([end_ms](std::int64_t due_ms) { return due_ms <= end_ms; });
}

local_topology::entries_by_name local_topology::states() const {
  entries_by_name found;
  for (const auto& actor : actors_)
    for (const auto& store : actor.handler.stores()) {
      const auto is_default = store == worker::default_store;
      if (!is_default && !actor.is_own)
        continue;
      const auto name = is_default ? actor.definition.name : actor.definition.name + '/' + store;
      for (const auto& key : actor.handler.keys(store))
        found[name].push_back({key, actor.handler.get(key, store)});
    }
  return found;
}

} // namespace troupe::command
