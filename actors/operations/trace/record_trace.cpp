#include "actors/operations/trace/record_trace.hpp"

#include "actors/admin_client/actor_admin.hpp"
#include "actors/operations/moment.hpp"
#include "actors/operations/trace/trace_search.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::operations {

namespace {

constexpr std::size_t trace_shown_characters = 80;
constexpr std::size_t trace_window_records_max = 20;

std::string trace_excerpt(std::string_view data) {
  std::size_t size = 0;
  for (std::size_t count = 0; count < trace_shown_characters && size < data.size(); ++count)
    size += first_character(data.substr(size)).value_or(utf8_character{.size_bytes = 1}).size_bytes;
  return printable(data.substr(0, size)) + (size < data.size() ? "..." : "");
}

std::string trace_place(const std::string& topic, std::int32_t partition, std::int64_t record_offset) {
  return topic + '-' + std::to_string(partition) + " offset " + std::to_string(record_offset);
}

std::string trace_time(std::int64_t time_ms) { return time_ms < 0 ? "no time" : utc_text(timestamp_ms{time_ms}); }

std::string place_and_time(const worker::cause_position& at) {
  return trace_place(at.topic, at.partition, at.offset) + "  " + trace_time(at.timestamp_ms);
}

bool is_trace_denied(const error& why) {
  return why == errc::topic_authorization_failed || why == errc::permission_denied;
}

std::string trace_obstacle(const std::string& topic, const error& why) {
  return is_trace_denied(why) ? "you may not read topic '" + topic + "'" : printable(why.detail);
}

class tracer {
public:
  tracer(admin_client& admin, const trace_request& request)
      : request_(request), logs_(admin, request.has_time), actors_(admin_requests::list_actors(admin)) {}

  result<record_trace> run() {
    auto start = request_.offset ? record_at_offset() : record_of_key();
    if (!start)
      return fail(std::move(start));
    seen_.insert(start->position);
    const auto depth = add_causes(*start);
    steps_.push_back({trace_step::role::start, depth, *start});
    add_effects(*start, depth + 1);
    return record_trace{std::move(steps_), {partly_searched_.begin(), partly_searched_.end()}, logs_.fetched_records()};
  }

private:
  result<traced_record> record_at_offset() {
    const auto& topic = request_.topic;
    if (!request_.partition) {
      auto held = logs_.spans_of(topic);
      if (!held)
        return fail(held.error().code, trace_obstacle(topic, held.error()));
      if (held->size() > 1)
        return fail(errc::invalid_argument,
                    "topic '" + topic + "' has " + std::to_string(held->size()) + " partitions: choose one");
    }
    const auto partition = request_.partition.value_or(0);
    auto found = logs_.read_one(topic, partition, *request_.offset);
    if (!found)
      return fail(found.error().code,
                  trace_place(topic, partition, *request_.offset) + ": " + trace_obstacle(topic, found.error()));
    return found;
  }

  result<traced_record> record_of_key() {
    const auto span = request_.span * trace_key_span_factor;
    auto found = find_by_key(logs_, request_.topic, request_.key, request_.time_ms, span);
    if (!found)
      return fail(found.error().code, trace_obstacle(request_.topic, found.error()));
    if (*found)
      return std::move(**found);
    return fail(errc::not_found, "topic '" + request_.topic + "' has no record with key '" + trace_excerpt(request_.key)
                                     + "' in the last " + std::to_string(span) + " offsets of each partition"
                                     + (request_.time_ms ? " up to " + trace_time(*request_.time_ms) : ""));
  }

  // --- causes ---

  /// Returns the depth of `start`.
  std::size_t add_causes(const traced_record& start) {
    std::vector<traced_record> chain{start}; // the latest first
    std::size_t depth = 0;
    while (chain.back().cause && chain.back().cause->reason.has_record()) {
      const auto wanted = chain.back().cause->reason.record;
      auto found = read_cause(wanted, chain.size());
      if (!found) {
        add_note(trace_step::role::cause, depth++, place_and_time(wanted) + "  stopped: " + found.error().detail);
        break;
      }
      chain.push_back(std::move(*found));
    }
    if (chain.back().cause && chain.back().cause->reason.kind == worker::cause_kind::window)
      depth = add_window(chain.back());
    for (; chain.size() > 1; chain.pop_back())
      steps_.push_back({trace_step::role::cause, depth++, std::move(chain.back())});
    return depth;
  }

  /// The detail of an error is safe to print.
  result<traced_record> read_cause(const worker::cause_position& wanted, std::size_t count) {
    if (count > trace_records_max)
      return fail(errc::too_large,
                  "a trace has at most " + std::to_string(trace_records_max) + " causes; trace this record to go on");
    if (!seen_.insert(wanted).second)
      return fail(errc::malformed, "it is named as its own cause");
    auto found = logs_.read_one(wanted.topic, wanted.partition, wanted.offset);
    if (!found)
      return fail(found.error().code, trace_obstacle(wanted.topic, found.error()));
    if (found->position != wanted)
      return fail(errc::not_found, "another record has this offset; the topic was replaced, or is of another cluster");
    return found;
  }

  /// Adds the records of the window that `output` names, and then the window. Returns the depth of `output`.
  std::size_t add_window(const traced_record& output) {
    const auto& window = output.cause->reason.window;
    std::optional<std::string> key;
    if (worker::key_digest(output.key.value_or("")) == window.key_digest)
      key = output.key.value_or("");
    if (actors_ && actors_->contains(output.cause->actor))
      for (const auto& topic : actors_->at(output.cause->actor).inputs)
        add_window_records(topic, window);
    for (const auto& step : steps_)
      if (step.record)
        key = step.record->key.value_or("");
    const std::size_t depth = steps_.empty() ? 0 : 1;
    add_note(trace_step::role::cause, depth,
             "window from " + trace_time(window.start_ms) + " until " + trace_time(window.end_ms) + " of "
                 + (key ? "key " + trace_excerpt(*key) : "the key with CRC-32C " + std::to_string(window.key_digest)));
    return depth + 1;
  }

  void add_window_records(const std::string& topic, const worker::window_range& window) {
    auto found = find_window_records(logs_, topic, window, {request_.span, trace_window_records_max});
    if (!found)
      return add_note(trace_step::role::cause, 0, topic + "  stopped: " + trace_obstacle(topic, found.error()));
    if (!found->is_complete)
      partly_searched_.insert(topic);
    const auto left_out = found->count - found->records.size();
    for (auto& record : found->records)
      steps_.push_back({trace_step::role::cause, 0, std::move(record)});
    if (left_out > 0)
      add_note(trace_step::role::cause, 0, "and " + std::to_string(left_out) + " more in " + topic);
  }

  // --- effects ---

  /// trace_records_max bounds the recursion.
  void add_effects(const traced_record& cause, std::size_t depth) {
    if (!actors_)
      return add_note(trace_step::role::effect, depth,
                      "stopped: cannot list the actors that read it: " + printable(actors_.error().detail));
    const auto readers = readers_of(cause.position.topic);
    auto silent = readers;
    for (const auto& [topic, is_listed] : topics_written_by(readers)) {
      auto found = find_effects(logs_, topic, cause, readers, {request_.span, trace_records_max - effects_});
      if (!found && (is_listed || found.error() != errc::not_found)) {
        add_note(trace_step::role::effect, depth, topic + "  stopped: " + trace_obstacle(topic, found.error()));
        erase_writers(silent, topic);
      }
      if (!found)
        continue;
      if (!found->is_complete)
        partly_searched_.insert(topic);
      effects_ += found->records.size();
      for (const auto& effect : found->records) {
        silent.erase(effect.cause->actor);
        steps_.push_back({trace_step::role::effect, depth, effect});
        if (seen_.insert(effect.position).second) // a window may be the effect of several records
          add_effects(effect, depth + 1);
      }
      if (found->count > found->records.size()) {
        erase_writers(silent, topic);
        add_note(trace_step::role::effect, depth,
                 topic + "  stopped: " + std::to_string(found->count - found->records.size())
                     + " more, but a trace has at most " + std::to_string(trace_records_max) + " effects");
      }
    }
    for (const auto& name : silent)
      add_note(trace_step::role::effect, depth, reader_note(actors_->at(name)));
  }

  void erase_writers(std::set<std::string>& names, const std::string& topic) const {
    std::erase_if(names, [&](const auto& name) { return std::ranges::count(actors_->at(name).outputs, topic) > 0; });
  }

  std::set<std::string> readers_of(const std::string& topic) const {
    std::set<std::string> names;
    for (const auto& [name, actor] : *actors_)
      if (std::ranges::count(actor.inputs, topic) > 0)
        names.insert(name);
    return names;
  }

  /// Each with whether it is among the outputs. A topic for dead letters may not exist before the first of them.
  std::map<std::string, bool> topics_written_by(const std::set<std::string>& names) const {
    std::map<std::string, bool> topics;
    for (const auto& name : names) {
      const auto& actor = actors_->at(name);
      if (actor.causes == metadata::actor_causes::omitted)
        continue;
      for (const auto& topic : actor.outputs)
        topics[topic] = true;
      if (actor.may_have_letters())
        topics.emplace(metadata::letter_topic(actor), false);
    }
    return topics;
  }

  static std::string reader_note(const metadata::actor_definition& actor) {
    const auto subject = "input of " + actor.name + " (" + printable(actor.type) + "), ";
    if (actor.causes == metadata::actor_causes::omitted)
      return subject + "which has causes = false";
    return subject + (actor.outputs.empty() ? "which lists no outputs" : "with no output found");
  }

  void add_note(trace_step::role role, std::size_t depth, std::string text) {
    steps_.push_back({.is = role, .depth = depth, .note = std::move(text)});
  }

  const trace_request& request_;
  trace_logs logs_;
  result<admin_requests::actors_by_name> actors_;
  std::vector<trace_step> steps_;
  std::set<worker::cause_position> seen_;
  std::set<std::string> partly_searched_;
  std::size_t effects_ = 0; ///< at most trace_records_max
};

} // namespace

result<record_trace> trace_record(admin_client& admin, const trace_request& request) {
  return tracer{admin, request}.run();
}

std::string step_text(const trace_step& step) {
  if (!step.record)
    return step.note;
  const auto& record = *step.record;
  auto text = place_and_time(record.position);
  if (record.cause) {
    text += "  by " + record.cause->actor + " version " + std::to_string(record.cause->version);
    if (const auto kind = record.cause->reason.kind;
        kind != worker::cause_kind::none && kind != worker::cause_kind::record)
      text.append(" (").append(worker::name_of(kind)).append(")");
  }
  if (record.is_repeat)
    text += " (repeat)";
  if (record.key)
    text += "  key " + trace_excerpt(*record.key);
  return text + "  " + (record.value ? trace_excerpt(*record.value) : "(null)");
}

} // namespace troupe::operations
