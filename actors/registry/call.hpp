// A request on its way to the leader of _schemas, and its reply. Between nodes:
//
//   head    = is_reply:u8 id:u64
//   call    = user alias host:text is_internal alias_grants:u8 method:text count:u32 segment:text*
//             count:u32 (name value:text)* body:text
//   reply   = fate is_cacheable:u8 generation:u64 status:u16 body:text
//   text    = size:u32 byte*
#pragma once

#include "runtime/registry/request.hpp"
#include "runtime/security/principal.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

namespace troupe::registry {

struct user_call {
  request what;
  security::principal user;

  friend bool operator==(const user_call&, const user_call&) = default;
};

enum class call_fate : std::uint8_t {
  answered,
  not_attempted, ///< it may be retried
  unknown,       ///< a change may have been made
};

struct call_reply {
  call_fate fate = call_fate::answered;
  response answer{}; ///< unless it was answered, the error for the client if no retry succeeds
  bool is_cacheable = false;
  /// Cacheable responses are valid while this stays the same. 0: it is not known.
  std::uint64_t generation = 0;

  static call_reply failure(call_fate fate, api_code code, std::string_view why) {
    return {fate, error_response(code, why)};
  }

  friend bool operator==(const call_reply&, const call_reply&) = default;
};

/// Gets exactly one reply: if it is dropped without one, as from the mailbox of a failed actor, it fails. Only one
/// thread at a time uses it.
class pending_call {
public:
  using reply_handler = std::function<void(call_reply)>;

  pending_call(std::shared_ptr<const user_call> asked, reply_handler done)
      : call(std::move(asked)), done_(std::move(done)) {}
  ~pending_call();
  pending_call(const pending_call&) = delete;
  pending_call& operator=(const pending_call&) = delete;

  void reply(call_reply outcome);
  void retry(api_code code, std::string_view why) { reply(call_reply::failure(call_fate::not_attempted, code, why)); }
  /// From now on, dropping it means that its outcome is unknown.
  void mark_attempted() { fate_if_dropped_ = call_fate::unknown; }

  const std::shared_ptr<const user_call> call;

private:
  reply_handler done_;
  call_fate fate_if_dropped_ = call_fate::not_attempted;
};

using pending_ptr = std::shared_ptr<pending_call>;

std::vector<char> encode_call(const user_call& call);
std::vector<char> encode_reply(const call_reply& reply);
std::optional<user_call> decode_call(std::string_view data);
std::optional<call_reply> decode_reply(std::string_view data);

} // namespace troupe::registry
