#include "actors/worker/handler/output_causes.hpp"

#include "actors/worker/any_thread/topology_view.hpp"
#include "actors/worker/handler/arrival.hpp"
#include "runtime/base/strings.hpp"

namespace troupe::worker {

namespace {

struct stored_cause_parts {
  std::string_view reason;
  std::optional<std::string_view> repeat;
};

stored_cause_parts split_stored_cause(std::string_view stored) {
  const auto separator = stored.find('\0');
  if (separator == stored.npos)
    return {stored, std::nullopt};
  return {stored.substr(0, separator), stored.substr(separator + 1)};
}

/// Any client can write the header, so only a time is kept.
std::string join_stored_cause(std::string reason, std::optional<std::string_view> repeat) {
  if (repeat)
    reason.append(1, '\0').append(std::to_string(strings::to_number<std::int64_t>(*repeat).value_or(0)));
  return reason;
}

cause_reason reason_in_headers(const message& carrier) {
  return parse_cause(carrier.header(cause_header).value_or("")).value_or(cause{}).reason;
}

/// A replayed dead letter stands for the record that has failed, which its own cause names.
void append_reason_of(std::string& out, cause_kind kind, const message& input, bool is_replayed) {
  if (!is_replayed) {
    out.append(name_of(kind)).append(1, ' ');
    append_position(out, input.topic(), input.partition(), input.offset(), input.timestamp());
    return;
  }
  auto reason = reason_in_headers(input);
  if (reason.has_record() && kind != cause_kind::record)
    reason.kind = kind;
  out += encode_reason(reason);
}

std::optional<std::string_view> repeat_of(const call_state& call) {
  if (call.stored_cause)
    return split_stored_cause(*call.stored_cause).repeat;
  return call.record != nullptr ? call.record->header(repeat_header) : std::nullopt;
}

void erase_copied_cause(client::new_record& output) {
  std::erase_if(output.headers, [](const client::new_header& one) { return one.key == cause_header; });
}

} // namespace

void output_causes::follow(const call_settings& settings) {
  if (is_finalized_ || !settings.actors)
    return;
  const auto catalog = settings.actors->topics();
  is_finalized_ = catalog && catalog->image->level() >= metadata::metadata_level::named_causes;
  const auto& actor = settings.definition;
  if (!is_finalized_ || actor.causes == metadata::actor_causes::omitted)
    return;
  text_ = encode_cause({.actor = actor.name, .version = actor.version}) + ' ';
  author_bytes_ = text_.size();
}

void output_causes::add_cause(client::new_record& output) {
  std::string_view text = text_;
  if (text.size() == author_bytes_) // it has no reason
    text.remove_suffix(1);
  output.headers.push_back({std::string{cause_header}, client::make_record(text).value});
}

void output_causes::mark(const call_state& call, client::new_record& output) {
  erase_copied_cause(output);
  if (const auto repeat = repeat_of(call);
      repeat && std::ranges::count(output.headers, repeat_header, &client::new_header::key) == 0)
    output.headers.push_back({std::string{repeat_header}, client::make_record(*repeat).value});
  if (author_bytes_ == 0)
    return;
  text_.resize(author_bytes_);
  if (call.stored_cause)
    text_ += split_stored_cause(*call.stored_cause).reason;
  else if (call.record != nullptr)
    append_reason_of(text_, cause_kind::record, *call.record, call.is_replay);
  add_cause(output);
}

void output_causes::mark_letter(const call_state& call, const message& input, client::new_record& letter) {
  // The result of a call is in no topic.
  if (call.stored_cause && input.header(call_header))
    return mark(call, letter);
  const auto kind = arrival_of(call, input);
  const auto carries_cause =
      kind == arrival::replayed_record || kind == arrival::replayed_row || forwarded_timer(call.settings, input);
  erase_copied_cause(letter);
  if (author_bytes_ == 0)
    return;
  text_.resize(author_bytes_);
  append_reason_of(text_, cause_kind::record, as_input(call.settings, input), carries_cause);
  add_cause(letter);
}

std::string output_causes::to_store(const call_state& call, cause_kind kind) const {
  if (!is_finalized_)
    return {};
  std::string reason;
  if (author_bytes_ > 0 && call.stored_cause) {
    auto earlier = parse_reason(split_stored_cause(*call.stored_cause).reason).value_or(cause_reason{});
    if (earlier.has_record())
      earlier.kind = kind;
    reason = encode_reason(earlier);
  } else if (author_bytes_ > 0 && call.record != nullptr) {
    append_reason_of(reason, kind, *call.record, call.is_replay);
  }
  return join_stored_cause(std::move(reason), repeat_of(call));
}

std::string cause_of_timer(std::string_view stored, std::int64_t due_ms) {
  const auto [reason, repeat] = split_stored_cause(stored);
  const auto had_fired = repeat && due_ms <= strings::to_number<std::int64_t>(*repeat);
  return std::string{had_fired ? stored : reason};
}

std::string cause_in_headers(const message& carrier) {
  return join_stored_cause(encode_reason(reason_in_headers(carrier)), carrier.header(repeat_header));
}

} // namespace troupe::worker
