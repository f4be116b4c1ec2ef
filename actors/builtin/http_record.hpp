// A record of an `http` actor, as its durable call stores it.
#pragma once

#include "runtime/base/strings.hpp"
#include "runtime/worker/state/sized_text.hpp"

#include <troupe/message.hpp>

namespace troupe::builtin {

constexpr auto post_task = "post";
/// Of a dead letter that may have taken effect: the Idempotency-Key for its replay.
constexpr std::string_view kept_key_header = "troupe.http.idempotency-key";
/// The JSON of a key with a schema, if a placeholder of the URL needs it.
constexpr std::string_view decoded_key_header = "troupe.http.key";

/// The argument of a call, with all that a dead letter needs. With the response as its value, it is also the result.
/// It is stored as a sequence of sized() fields, each empty for null or else '=' and the text:
///
///     pending reply | topic | decoded value | timestamp | key | value | for each header: name | value
///
/// Without `needs_response`, the first field begins with '-' instead. Release 0.7.0 takes that for '='.
struct posted_record {
  std::string_view reply_id;
  std::optional<std::string_view> topic;   ///< null for an ask, which makes no dead letter
  std::optional<std::string_view> decoded; ///< the JSON of a value with a schema
  outgoing_message record;
  bool needs_response = true; ///< otherwise a 2xx is a success even if its body is unusable

  std::string_view body() const { return decoded.value_or(record.value.value_or("")); }

  /// The value of the record's last header with this name, in any letter case.
  std::optional<std::string_view> header(std::string_view name) const {
    std::optional<std::string_view> last;
    for (const auto& one : record.headers)
      if (strings::equal_ignoring_case(one.key, name))
        last = one.value;
    return last;
  }

  std::string encode() const {
    auto data = worker::sized(std::string{needs_response ? "=" : "-"}.append(reply_id));
    auto add = [&](std::initializer_list<std::optional<std::string_view>> fields) {
      for (const auto& field : fields)
        data += worker::sized(field ? std::string{"="}.append(*field) : "");
    };
    add({topic, decoded, std::to_string(record.timestamp), record.key, record.value});
    for (const auto& header : record.headers)
      add({header.key, header.value});
    return data;
  }

  /// Accepts any bytes. The result points into `data`.
  static posted_record decode(std::string_view data) {
    const auto needs_response = !worker::split_sized(data).text.starts_with('-');
    auto next = [&] {
      const auto [field, rest] = worker::split_sized(data);
      data = rest;
      return field.empty() ? std::nullopt : std::optional{field.substr(1)};
    };
    posted_record posted{next().value_or(""), next(), next(), {}, needs_response};
    const auto timestamp = strings::to_number<std::int64_t>(next().value_or("")).value_or(-1);
    posted.record = {next(), next(), {}, timestamp};
    while (!data.empty())
      posted.record.headers.push_back({next().value_or(""), next()});
    return posted;
  }
};

} // namespace troupe::builtin
