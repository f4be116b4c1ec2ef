// Servers that answer from a table, in virtual time.
#pragma once

#include "runtime/schema_client/schema_cache.hpp"
#include "tests/support/manual_clock.hpp"

#include <map>

#include <nlohmann/json.hpp>

namespace client_tests {

using namespace troupe;
using namespace troupe::schema_client;

template <class T>
std::string error_of(const T& outcome) {
  return outcome ? "no error" : std::string{name(outcome.error().code)} + ": " + outcome.error().detail;
}

struct scripted_registry {
  enum class health { up, refusing, silent };

  registry_client client(std::initializer_list<std::string> names = {"a"}) {
    std::vector<endpoint> endpoints;
    for (const auto& server : names)
      endpoints.push_back({server, [this, server](const request& call) { return exchange(server, call); }});
    return registry_client{endpoints, {9'000, clock, [this](std::int64_t ms) { clock->advance_ms(ms); }}};
  }

  result<response> exchange(const std::string& server, const request& call) {
    servers_asked += server;
    requests.push_back(call.method + ' ' + call.target);
    last_body = call.body;
    if (states[server] == health::refusing)
      return fail(errc::io_error, "refused");
    if (states[server] == health::silent) {
      clock->advance_ms(call.timeout_ms);
      return fail(errc::timed_out, "silent");
    }
    auto found = responses.find(requests.back());
    return found != responses.end() ? found->second : response{404, R"({"error_code":40403,"message":"Not found"})"};
  }

  void serve(const std::string& target, const nlohmann::json& body) { responses["GET " + target] = {200, body.dump()}; }
  std::int64_t now_ms() const { return clock->monotonic_ns() / ns_per_ms; }

  std::shared_ptr<manual_clock> clock = std::make_shared<manual_clock>();
  std::map<std::string, health> states;
  std::map<std::string, response> responses; ///< by "METHOD TARGET"
  std::vector<std::string> requests;
  std::string servers_asked;
  std::string last_body;
};

} // namespace client_tests
