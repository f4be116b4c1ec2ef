// ReadActor (key 16000), version 0, which only Troupe has: reads the committed state of a placed actor's instance. Any
// broker passes it on to the node that runs the instance.
#pragma once

#include "runtime/wire/message.hpp"

namespace troupe::wire {

/// The values of read_actor_request::kind.
namespace actor_read {
constexpr std::int8_t locate = 0;  ///< only the input topic and the number of instances
constexpr std::int8_t get = 1;     ///< the entry of the one key
constexpr std::int8_t scan = 2;    ///< the entries from `from` up to, but without, `to`
constexpr std::int8_t replies = 3; ///< waits until one of the asks whose ids are `keys` is answered
} // namespace actor_read

constexpr std::int32_t actor_read_rows_max = 10'000;
/// A response ends with the row that takes it past this.
constexpr std::size_t actor_read_max_bytes = 1 << 20;
constexpr std::int32_t actor_read_wait_max_ms = 5'000;

struct read_actor_request {
  static constexpr auto api = api_key::read_actor;
  static constexpr std::string_view label = "read_actor_request";

  std::string actor{};
  std::int8_t kind = actor_read::locate;
  std::int32_t instance = -1; ///< -1 in a get: the one that the key hashes to
  std::string store{};        ///< empty: the only one, or else "state"
  std::vector<bytes> keys{};
  std::optional<bytes> from{};
  std::optional<bytes> to{};
  std::int8_t key_order = 0; ///< 0: bytes; 1: integers; 2: floating-point numbers
  std::int32_t limit = actor_read_rows_max;
  std::int32_t max_wait_ms = 0;

  bool operator==(const read_actor_request&) const = default;
};

template <class F>
void describe(F& f, read_actor_request& m) {
  f("actor", m.actor);
  f("kind", m.kind);
  f("instance", m.instance);
  f("store", m.store);
  f("keys", m.keys);
  f("from", m.from);
  f("to", m.to);
  f("key_order", m.key_order);
  f("limit", m.limit);
  f("max_wait_ms", m.max_wait_ms);
}

/// Errors: RESOURCE_NOT_FOUND (the actor), INVALID_REQUEST, TOPIC_AUTHORIZATION_FAILED;
/// NOT_LEADER_OR_FOLLOWER while the instance starts or moves; LEADER_NOT_AVAILABLE if it is paused or has failed.
struct read_actor_response {
  static constexpr auto api = api_key::read_actor;
  static constexpr std::string_view label = "read_actor_response";

  struct row {
    bytes key;
    bytes value;
    bool is_error = false; ///< of a reply: the handler has failed, and `value` says why

    bool operator==(const row&) const = default;
  };

  std::int32_t throttle_time_ms = 0;
  std::int16_t error_code = 0;
  std::optional<std::string> error_message{};
  std::string input_topic{};
  std::int32_t instances = 0; ///< 0: a queue
  std::vector<row> rows{};
  std::optional<bytes> next_key{};   ///< of a scan that has met a limit: where it continues
  std::vector<std::string> stores{}; ///< of a get or a scan: those that have entries, and the named one if it exists
  std::string caller{}; ///< of a locate: the principal that the client writes beside an idempotency key; empty: none

  bool operator==(const read_actor_response&) const = default;
};

template <class F>
void describe(F& f, read_actor_response& m) {
  f("throttle_time_ms", m.throttle_time_ms);
  f("error_code", m.error_code);
  f("error_message", m.error_message);
  f("input_topic", m.input_topic);
  f("instances", m.instances);
  f("rows", m.rows);
  f("next_key", m.next_key);
  f("stores", m.stores);
  f("caller", m.caller, since(0).tagged(0));
}

template <class F>
void describe(F& f, read_actor_response::row& m) {
  f("key", m.key);
  f("value", m.value);
  f("is_error", m.is_error);
}

} // namespace troupe::wire
