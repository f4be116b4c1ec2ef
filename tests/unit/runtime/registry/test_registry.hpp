// A registry whose writes commit at once, with the log that it has written.
#pragma once

#include "runtime/registry/json.hpp"
#include "runtime/registry/registry.hpp"

#include <ranges>

namespace troupe::test {

using nlohmann::json;

/// An Avro record with these int fields. A name that ends with '?' has a default.
inline std::string avro_record(const std::vector<std::string>& fields, const std::string& name = "Order") {
  json record{{"type", "record"}, {"name", name}, {"fields", json::array()}};
  for (const auto& field : fields) {
    auto& one = record["fields"].emplace_back(json{{"name", field.substr(0, field.find('?'))}, {"type", "int"}});
    if (field.ends_with('?'))
      one["default"] = 0;
  }
  return record.dump();
}

struct test_registry {
  /// "POST /subjects/a/versions?normalize=true"
  static registry::request request_of(std::string_view line, std::string body) {
    auto words = [](std::string_view text, char separator) {
      std::vector<std::string> all;
      for (auto part : text | std::views::split(separator))
        all.emplace_back(part.begin(), part.end());
      return all;
    };
    auto parts = words(line.substr(line.find('/') + 1), '?');
    parts.resize(2);
    registry::request what{std::string{line.substr(0, line.find(' '))}, words(parts[0], '/'), {}, std::move(body)};
    for (const auto& pair : words(parts[1], '&'))
      what.query[pair.substr(0, pair.find('='))] = pair.substr(pair.find('=') + 1);
    return what;
  }

  registry::response send(const registry::request& what) {
    auto made = registry::decide(state, what, rules);
    registry::apply_records(state, made.records);
    log.insert(log.end(), made.records.begin(), made.records.end());
    return made.answer;
  }

  json call(std::string_view line, const json& body = {}) {
    return json::parse(send(request_of(line, body.is_null() ? "" : body.dump())).body);
  }
  /// 0 if it succeeds.
  int error_of(std::string_view line, const json& body = {}) {
    auto answer = call(line, body);
    return answer.is_object() ? answer.value("error_code", 0) : 0;
  }
  std::string text(std::string_view line) { return send(request_of(line, "")).body; }

  /// The id, or the negated error code.
  int add(const std::string& subject, const std::string& schema, json more = json::object()) {
    more["schema"] = schema;
    auto answer = call("POST /subjects/" + subject + "/versions", more);
    return answer.value("id", -answer.value("error_code", 0));
  }

  /// A record that another registry wrote.
  result<void> replay(std::string_view key, std::optional<std::string_view> value) {
    auto& record = log.emplace_back();
    record.key.assign(key.begin(), key.end());
    if (value)
      record.value.emplace(value->begin(), value->end());
    return registry::state_editor{state}.replay(key, value);
  }

  /// Keeps the last record of each key among the first `cleaned` ones unless it is a tombstone, and loads the log.
  void compact_and_reload(std::size_t cleaned = SIZE_MAX) {
    cleaned = std::min(cleaned, log.size());
    std::map<std::vector<char>, std::size_t> last;
    for (std::size_t i = 0; i < cleaned; ++i)
      last[log[i].key] = i;
    std::vector<coordinator::encoded_record> kept;
    for (std::size_t i = 0; i < log.size(); ++i)
      if (i >= cleaned || (last[log[i].key] == i && log[i].value))
        kept.push_back(log[i]);
    log = std::move(kept);
    state = {};
    registry::apply_records(state, log);
  }

  registry::registry_state state;
  registry::request_rules rules;
  std::vector<coordinator::encoded_record> log;
};

} // namespace troupe::test
