#include "actors/builtin/http_actor.hpp"

#include "actors/builtin/script_access.hpp"
#include "actors/worker/handler/dead_letters.hpp"
#include "actors/worker/handler/instance_time.hpp"
#include "actors/worker/handler/request_calls.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"

#include <troupe/application.hpp>
#include <troupe/schema_codec.hpp>

namespace troupe::builtin {

namespace {

/// A number of requests per second, or one that ends in /s, /m, /h or /d.
double read_request_rate(option_reader& read) {
  static const std::map<std::string_view, double> unit_seconds{
      {"s", 1}, {"m", 60}, {"min", 60}, {"h", 3'600}, {"d", 86'400}};
  const auto written = strings::lower(read.text("rate"));
  const auto parts = strings::split(written, '/');
  const auto count = strings::to_number<double>(strings::trim(parts[0])).value_or(0);
  const auto unit = unit_seconds.find(parts.size() == 1 ? "s" : strings::trim(parts[1]));
  if (parts.size() <= 2 && unit != unit_seconds.end() && count / unit->second >= 1e-6)
    return count / unit->second;
  if (read.has("rate"))
    read.reject("rate", "must be a positive number of requests per second, or have a unit, such as \"100/m\"");
  return 0;
}

http_options valid_http_options(const metadata::actor_configs& written) {
  option_reader read{written};
  http_options options{read};
  read.reject_unknown();
  read.require_valid();
  return options;
}

/// Marks the dead letter of a response that an output has refused. Its value is the pending reply's id.
constexpr std::string_view response_header = "troupe.http.response";

void erase_own_headers(outgoing_message& record) {
  std::erase_if(record.headers, [](const message_header& header) { return header.key.starts_with("troupe."); });
}

/// A replay of this letter sends the response to the outputs, without another request.
outgoing_message letter_of_response(outgoing_message result) {
  const auto is_failure = std::ranges::any_of(result.headers, [](const message_header& header) {
    return header.key == type_header && header.value == detail::message_name<call_failed>();
  });
  if (is_failure)
    return result;
  const auto posted = posted_record::decode(result.value.value_or(""));
  auto letter = posted.record;
  letter.key = result.key;
  erase_own_headers(letter);
  letter.headers.insert(letter.headers.end(), result.headers.begin(), result.headers.end());
  letter.headers.push_back({response_header, posted.reply_id});
  return letter;
}

/// Reads a result, or the replay of a letter_of_response().
posted_record response_in(const message& input) {
  const auto reply_id = input.header(response_header);
  if (!reply_id)
    return posted_record::decode(input.value());
  posted_record posted{*reply_id, input.topic(), {}, input.forwarded()};
  if (input.key().empty())
    posted.record.key.reset();
  return posted;
}

class http_actor {
public:
  static constexpr bool keeps_keyless_records = true;

  explicit http_actor(node_permissions node) : node_(std::move(node)) {}

  void start(context& in) {
    options_.emplace(valid_http_options(in.options())).endpoint.check_access(node_);
    detail::script_access::state_of(in).letter_of_result = letter_of_response;
  }

  /// Gives each key one instance, whichever client has written it, and lets a rescale move its calls.
  static new_key key_of(const message& input) {
    if (input.header(call_header))
      throw decode_error{"a record to post", input.value(), "the header troupe.call is reserved for results"};
    return {std::string{input.key()}};
  }

  void operator()(const message& input, context& in) const {
    if (!input.header(call_header) || is_ask(input, in))
      call(input, in);
    else if (input.header(type_header) == detail::message_name<call_failed>())
      report_failure(input.value<call_failed>(), *input.header(call_header), in);
    else
      respond(response_in(input), in);
  }

private:
  /// Nothing if the record is not to be posted.
  std::optional<std::string> body_of(const message& input, const context& in) const {
    try {
      if (!record_fields{input}.meets(options_->where))
        return std::nullopt;
      return input.has_value() && options_->endpoint.sends_text() ? input.value<decoded_text>().text
                                                                  : std::string{input.value()};
    } catch (const schema_unavailable& thrown) {
      // A registry that is down or misconfigured is worth waiting for.
      if (!in.has_dead_letter_topic() || !has_no_registry(thrown))
        throw;
      throw decode_error{"text", input.value(), std::string{thrown.what()} + "; for binary values, set content_type"};
    }
  }

  void call(const message& input, context& in) const {
    const auto body = body_of(input, in);
    if (!body)
      return;
    auto& state = detail::script_access::state_of(in);
    state.sends_replies_to_outputs = true;
    const auto pending = in.reply_later();
    posted_record posted{pending.id, {}, {}, input.forwarded()};
    if (state.time().outputs.is_late_replay(state))
      posted.record.timestamp = in.now(); // its response is sent by a later call
    posted.needs_response = !pending.id.empty() || !in.outputs().empty();
    if (!is_ask(input, in))
      posted.topic = input.topic();
    if (*body != input.value())
      posted.decoded = *body;
    if (!input.header(worker::replay_header) || input.header("troupe.error")) // it may be another actor's dead letter
      std::erase_if(posted.record.headers,
                    [](const auto& one) { return strings::equal_ignoring_case(one.key, kept_key_header); });
    const auto key = options_->endpoint.url.uses_key() && input.has_key() ? input.key<decoded_text>().text : "";
    erase_header(posted.record, decoded_key_header);
    if (!key.empty() && key != input.key())
      posted.record.headers.push_back({decoded_key_header, key});
    if (const auto filled = options_->endpoint.url.filled_from(posted); !filled)
      throw decode_error{"a record that fits the URL", input.value(), filled.error().detail};
    auto options = options_->call;
    if (input.key().empty()) {
      posted.record.key.reset();
      options.is_ordered = false;
    }
    in.call(post_task, posted.encode(), options);
  }

  static void respond(posted_record posted, context& in) {
    auto& response = posted.record;
    if (!response.value) // it was unusable, and the actor had no outputs when it made the call
      return;
    const auto has_replied = in.reply(pending_reply{std::string{posted.reply_id}}, *response.value);
    auto& state = detail::script_access::state_of(in);
    state.sends_replies_to_outputs = true;
    const auto reply_topic = posted.header(worker::reply_to_header);
    if (has_replied && posted.topic && reply_topic && worker::takes_replies(state, *reply_topic))
      return; // the reply has gone to that output
    if (!in.passes_time_on())
      response.timestamp = -1;
    erase_header(response, schema::value_schema_id_header);
    erase_own_headers(response);
    for (const auto& topic : in.outputs())
      in.send(topic, response);
  }

  static void report_failure(const call_failed& failure, std::string_view call_id, context& in) {
    auto posted = posted_record::decode(failure.argument);
    in.fail_reply(pending_reply{std::string{posted.reply_id}}, failure.error);
    if (!posted.topic)
      return;
    auto& state = detail::script_access::state_of(in);
    const auto is_cancelled = failure.reason == call_failure::cancelled;
    if (is_cancelled && !state.settings.definition.may_have_letters())
      return in.warn("dropping the cancelled record, because the actor has no dead_letter_topic");
    erase_header(posted.record, decoded_key_header);
    // A refused record gets a new key, because a service may repeat its response to a key that it knows.
    if (failure.may_have_happened && !posted.header(kept_key_header))
      posted.record.headers.push_back({kept_key_header, call_id});
    if (is_cancelled)
      worker::send_own_letter(state, posted.record, failure.error, *posted.topic);
    else
      in.dead_letter(posted.record, failure.error, *posted.topic);
  }

  node_permissions node_;
  std::optional<http_options> options_;
};

} // namespace

http_options::http_options(option_reader& read) : endpoint(read), where(read.conditions("where")) {
  task.returns_argument = true;
  task.is_adaptive = true;
  task.rate = read_request_rate(read);
  task.grace = read.duration("grace", task.grace);
  task.short_grace = read.has("grace") ? task.grace : task.short_grace;
  task.timeout = read.duration("timeout", task.timeout);
  call.deadline = read.duration("deadline", std::chrono::days{7});
  const auto concurrency = strings::to_number<int>(read.text("concurrency", "128")).value_or(0);
  task.concurrency = std::clamp(concurrency, 1, handler_concurrency_max);
  if (task.concurrency != concurrency)
    read.reject("concurrency", "must be a number from 1 to " + std::to_string(handler_concurrency_max));
  const auto ordered = strings::lower(read.text("ordered", "true"));
  call.is_ordered = ordered == "true";
  if (!call.is_ordered && ordered != "false")
    read.reject("ordered", "must be true or false");
}

handler_type http_type(const node_permissions& node) {
  auto type =
      handler_type::from([node] { return http_actor{node}; }).with_traits([](handler_traits& traits, const auto&) {
        traits.passes_time_on = true;
        traits.ignores_event_time = true;
        traits.sends_as_calls_end = true;
        traits.posts_records = true;
      });
  // The URL is not part of a call, so correcting it also helps the calls that are open.
  return type.with_tasks([node](application& tasks, const metadata::actor_configs& written) {
    const auto options = valid_http_options(written);
    auto post = [node, endpoint = std::make_shared<const http_endpoint>(options.endpoint)](const std::string& argument,
                                                                                           const attempt& current) {
      auto posted = posted_record::decode(argument);
      const auto response = endpoint->send(node, posted, current);
      posted.decoded.reset();
      posted.record.value = response;
      return posted.encode();
    };
    tasks.add_task(post_task, post, options.task);
  });
}

} // namespace troupe::builtin
