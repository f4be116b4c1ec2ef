// Asking actors and reading their stores.
#include "actors/admin/console/api.hpp"
#include "actors/admin/shown_record.hpp"
#include "actors/application/open_windows.hpp"
#include "actors/operations/actor_traits.hpp"

#include <troupe/actor_calls.hpp>

namespace troupe::admin {

namespace {

constexpr std::size_t listed_entry_max_bytes = 4'096;
/// Enough for a whole entry, also of binary data.
constexpr std::size_t whole_entry_max_bytes = 4 * limits::mib;

json actor_entry_json(std::string_view key, std::string_view value, std::size_t max_bytes) {
  record::record_view entry;
  entry.key = key;
  entry.value = value;
  auto shown = record_json(show_record(0, offset{0}, no_timestamp, entry, max_bytes, 0));
  return {{"key", std::move(shown["key"])}, {"value", std::move(shown["value"])}};
}

std::chrono::milliseconds actor_call_timeout(const api_call& call) {
  return std::chrono::milliseconds{call.admin.options().timeout_ms};
}

ask_options message_options(const api_call& call) {
  const auto& http = call.request.http;
  return {actor_call_timeout(call), std::string{http.header("idempotency-key")}, call.arguments.text("type"),
          std::string{http.header("traceparent")}};
}

result<json> post_actor_ask(api_call& call) {
  const auto& arguments = call.arguments;
  const auto connection = client_connection(call);
  return actor_calls{connection.access()}
      .ask(arguments.text("name"), arguments.text("key"), arguments.text("value"), message_options(call))
      .transform([](const std::string& reply) {
        return json{{"reply", actor_entry_json({}, reply, whole_entry_max_bytes)["value"]}};
      });
}

result<json> post_actor_tell(api_call& call) {
  const auto& arguments = call.arguments;
  const auto connection = client_connection(call);
  return actor_calls{connection.access()}
      .tell(arguments.text("name"), arguments.text("key"), arguments.text("value"), message_options(call))
      .transform(acknowledged);
}

result<json> get_actor_entries(api_call& call) {
  const auto& arguments = call.arguments;
  const actor_calls actors{call.admin.access()};
  const auto limit = arguments.integer<std::size_t>("limit", 100);
  const read_options options{arguments.text("store"), arguments.integer("instance", -1), limit + 1,
                             actor_call_timeout(call)};
  json out{{"entries", json::array()}, {"has_more", false}};
  if (arguments.flag("only_stores"))
    return actors.stores(arguments.text("name"), options).transform([](const auto& names) {
      return json{{"stores", names}};
    });
  if (arguments.has("key"))
    return actors.get(arguments.text("name"), arguments.text("key"), options).transform([&](const auto& found) {
      if (found)
        out["entries"].push_back(actor_entry_json(arguments.text("key"), *found, whole_entry_max_bytes));
      return out;
    });
  const auto from = arguments.optional_text("from");
  const auto to = arguments.optional_text("to");
  return actors.scan(arguments.text("name"), from, to, options).transform([&](const auto& entries) {
    for (std::size_t i = 0; i < std::min(limit, entries.size()); ++i)
      out["entries"].push_back(actor_entry_json(entries[i].first, entries[i].second, listed_entry_max_bytes));
    out["has_more"] = entries.size() > limit;
    out["next_key"] =
        entries.size() > limit ? actor_entry_json(entries[limit].first, {}, whole_entry_max_bytes)["key"] : json();
    return out;
  });
}

result<json> get_open_windows(api_call& call) {
  const auto& arguments = call.arguments;
  const auto limit = arguments.integer<std::size_t>("limit", 100);
  auto windows = application_support::read_open_windows(
      call.admin, arguments.text("name"), operations::read_traits(call.admin, arguments.text("name")),
      arguments.has("key") ? std::optional{arguments.text("key")} : std::nullopt,
      {.limit = limit + 1, .timeout = actor_call_timeout(call)});
  if (!windows)
    return fail(std::move(windows));
  json out{{"windows", json::array()}, {"has_more", windows->size() > limit}};
  windows->resize(std::min(limit, windows->size()));
  for (const auto& window : *windows)
    out["windows"]
        .emplace_back(actor_entry_json(window.key, window.value, listed_entry_max_bytes))
        .update({{"window", window.name}, {"start", window.start_ms}, {"end", window.end_ms}});
  return out;
}

} // namespace

route_list actor_call_api() {
  auto name = parameter::text("name").required();
  const std::vector message{name, parameter::text("key", limits::mib).required(), parameter::text("value", limits::mib),
                            parameter::text("type")};
  return {{"actors/ask", route_kind::write, post_actor_ask, message, metadata::quota_type::producer_byte_rate, true},
          {"actors/tell", route_kind::write, post_actor_tell, message, metadata::quota_type::producer_byte_rate, true},
          {"windows",
           route_kind::read,
           get_open_windows,
           {name, parameter::text("key"), parameter::integer("limit", 1, 500)},
           metadata::quota_type::consumer_byte_rate,
           true},
          {"entries",
           route_kind::read,
           get_actor_entries,
           {name, parameter::text("store"), parameter::text("key"), parameter::text("from"), parameter::text("to"),
            parameter::integer("instance"), parameter::integer("limit", 1, 500), parameter::flag("only_stores")},
           metadata::quota_type::consumer_byte_rate,
           true}};
}

} // namespace troupe::admin
