#include "cli/try/local_topology.hpp"

#include "actors/worker/commit/output_buffer.hpp"
#include "runtime/worker/intake/batch_cursor.hpp"

namespace troupe::command {

namespace {

/// More records than this that follow from one record are taken for a cycle.
constexpr std::size_t caused_records_max = 10'000;
/// How far each actor's clock advances at the end of the sample.
constexpr std::chrono::days final_timer_span{366};
constexpr std::string_view end_of_sample = "the end of the sample";

local_topology::entry local_entry_of(const outgoing_message& record) {
  return {std::optional<std::string>{record.key}, std::optional<std::string>{record.value}};
}

bool reads_local_topic(const actor_definition& actor, std::string_view topic) {
  return std::ranges::count(actor.inputs, topic) + std::ranges::count(actor.tables, topic) > 0;
}

} // namespace

local_topology::local_topology(const std::vector<actor_definition>& actors, const application& types,
                               std::int64_t wall_ms)
    : wall_ms_(wall_ms) {
  const testing::test_handler_options options{.start_ms = wall_ms, .is_import = true, .actors = actors};
  for (const auto& actor : actors) {
    if (!types.types().contains(actor.type))
      continue;
    actors_.push_back({actor,
                       testing::test_handler{types.types().at(actor.type).for_options(actor.options), actor, options},
                       actor.outputs});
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
  append_to(topic, std::move(record));
  deliver_pending();
}

void local_topology::deliver_pending() {
  for (auto& cause : std::exchange(pending_, {})) {
    pending_.push_back(std::move(cause));
    for (std::size_t count = 0; !pending_.empty(); pending_.pop_front()) {
      const std::string topic{pending_.front().topic()};
      if (++count > caused_records_max)
        throw std::length_error{origin_ + " has led to more than " + std::to_string(caused_records_max)
                                + " records: check for a cycle that feeds topic " + topic};
      auto record = pending_.front().forwarded();
      if (origin_ == end_of_sample) // the writer's clock is now ahead of the reader's
        record.timestamp = std::min(record.timestamp, wall_ms_);
      topics_[topic].push_back(local_entry_of(record));
      for (auto& actor : actors_)
        if (reads_local_topic(actor.definition, topic))
          call(actor, record, [&] { actor.handler.handle(topic, record); });
    }
  }
}

void local_topology::call(running_actor& actor, const outgoing_message& input, const std::function<void()>& step) {
  const auto& definition = actor.definition;
  auto add_failure = [&](const outgoing_message& record, std::string_view error) {
    failures_.push_back(
        {definition.name, origin_, std::string{error}, local_entry_of(record), definition.dead_letter_topic});
  };
  try {
    step();
  } catch (const std::exception& thrown) {
    add_failure(input, thrown.what());
    if (!definition.dead_letter_topic.empty())
      append_to(definition.dead_letter_topic, worker::to_record(input));
  }
  for (const auto& topic : actor.outputs)
    for (auto& sent : actor.handler.sent(topic)) {
      if (const auto error = sent.header("troupe.error"); error && topic == definition.dead_letter_topic)
        add_failure(sent.forwarded(), *error);
      pending_.push_back(std::move(sent));
    }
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
  for (std::size_t finished = 0; finished < actors_.size(); ++finished) {
    auto& actor = *std::ranges::min_element(actors_, {}, [&](const running_actor& one) {
      return std::pair{one.is_finished, has_unfinished_writer(one)};
    });
    actor.is_finished = true;
    call(actor, {}, [&] {
      actor.handler.close_windows();
      actor.handler.advance(final_timer_span);
    });
    deliver_pending();
  }
}

local_topology::entries_by_name local_topology::states() const {
  entries_by_name found;
  for (const auto& actor : actors_)
    for (const auto& key : actor.handler.keys())
      found[actor.definition.name].push_back({key, actor.handler.get(key)});
  return found;
}

} // namespace troupe::command
