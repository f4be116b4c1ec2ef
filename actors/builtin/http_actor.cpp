#include "actors/builtin/http_actor.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/schema/framing.hpp"
#include "runtime/worker/sized_text.hpp"

#include <troupe/application.hpp>
#include <troupe/schema_codec.hpp>

namespace troupe::builtin {

namespace {

constexpr auto post_task = "post";

/// The argument of a call, with all that a dead letter needs. With the response as its value, it is also the result.
/// It is stored as a sequence of sized() fields, each empty for null or else '=' and the text:
///
///     pending reply | topic | decoded value | timestamp | key | value | for each header: name | value
struct posted_record {
  std::string_view reply_id;
  std::optional<std::string_view> topic;   ///< null for an ask, which makes no dead letter
  std::optional<std::string_view> decoded; ///< the JSON of a value with a schema
  outgoing_message record;

  std::string encode() const {
    std::string data;
    auto add = [&](std::initializer_list<std::optional<std::string_view>> fields) {
      for (const auto& field : fields)
        data += worker::sized(field ? std::string{"="}.append(*field) : "");
    };
    add({reply_id, topic, decoded, std::to_string(record.timestamp), record.key, record.value});
    for (const auto& header : record.headers)
      add({header.key, header.value});
    return data;
  }

  /// The result points into `data`.
  static posted_record decode(std::string_view data) {
    auto next = [&] {
      const auto [field, rest] = worker::split_sized(data);
      data = rest;
      return field.empty() ? std::nullopt : std::optional{field.substr(1)};
    };
    posted_record posted{next().value_or(""), next(), next(), {}};
    const auto timestamp = codec<std::int64_t>::decode(next().value_or(""));
    posted.record = {next(), next(), {}, timestamp};
    while (!data.empty())
      posted.record.headers.push_back({next().value_or(""), next()});
    return posted;
  }
};

http_options valid_http_options(const metadata::actor_configs& written) {
  option_reader read{written};
  http_options options{read};
  read.reject_unknown();
  read.require_valid();
  return options;
}

class http_actor {
public:
  explicit http_actor(node_permissions node) : node_(std::move(node)) {}

  void start(context& in) { options_.emplace(valid_http_options(in.options())).endpoint.check_access(node_); }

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
      report_failure(input.value<call_failed>(), in);
    else
      respond(posted_record::decode(input.value()), in);
  }

private:
  void call(const message& input, context& in) const {
    if (!record_fields{input}.meets(options_->where))
      return;
    const auto body = input.has_value() ? input.value<decoded_text>().text : "";
    const auto pending = in.reply_later();
    posted_record posted{pending.id, {}, {}, input.forwarded()};
    if (!is_ask(input, in))
      posted.topic = input.topic();
    if (body != input.value())
      posted.decoded = body;
    auto options = options_->call;
    if (input.key().empty()) {
      posted.record.key.reset();
      options.is_ordered = false;
    }
    in.call(post_task, posted.encode(), options);
  }

  static void respond(posted_record posted, context& in) {
    auto& response = posted.record;
    const auto has_replied = in.reply(pending_reply{std::string{posted.reply_id}}, response.value.value_or(""));
    if (has_replied && posted.topic
        && std::ranges::count(response.headers, std::string_view{"reply-to"}, &message_header::key) > 0)
      return; // the reply has gone to that output
    response.timestamp = -1;
    erase_header(response, schema::value_schema_id_header);
    std::erase_if(response.headers, [](const message_header& header) { return header.key.starts_with("troupe."); });
    for (const auto& topic : in.outputs())
      in.send(topic, response);
  }

  static void report_failure(const call_failed& failure, context& in) {
    const auto posted = posted_record::decode(failure.argument);
    in.fail_reply(pending_reply{std::string{posted.reply_id}}, failure.error);
    if (posted.topic)
      in.dead_letter(posted.record, failure.error, *posted.topic);
  }

  node_permissions node_;
  std::optional<http_options> options_;
};

} // namespace

http_options::http_options(option_reader& read) : endpoint(read), where(read.conditions("where")) {
  task.returns_argument = true;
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
  auto type = handler_type::from([node] { return http_actor{node}; });
  // The URL is not part of a call, so correcting it also helps the calls that are open.
  return type.with_tasks([node](application& tasks, const metadata::actor_configs& written) {
    const auto options = valid_http_options(written);
    auto post = [node, endpoint = options.endpoint](const std::string& argument, const attempt& current) {
      auto posted = posted_record::decode(argument);
      const auto body = std::exchange(posted.decoded, {}).value_or(posted.record.value.value_or(""));
      const auto response = endpoint.post(node, posted.record.key.value_or(""), body, current);
      posted.record.value = response;
      return posted.encode();
    };
    tasks.add_task(post_task, post, options.task);
  });
}

} // namespace troupe::builtin
