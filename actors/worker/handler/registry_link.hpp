// How codecs reach a cluster's schema registry. It depends on no schema library, so that a program without such
// codecs links none.
#pragma once

#include <troupe/client_security.hpp>
#include <troupe/codec.hpp>

#include <algorithm>
#include <atomic>
#include <mutex>

namespace troupe::detail {

struct registry_address {
  struct response {
    int status = 0;
    std::string body;
  };

  std::string urls{};
  std::string properties_file{}; ///< replaces `security`
  security::client_security security{};
  bool allows_cleartext_login = false;
  /// Instead of the above, for a registry in this process. It may block.
  std::function<result<response>(const std::string& method, const std::string& target, const std::string& body)> call{};
};

/// Thread-safe.
class registry_link {
public:
  /// With `immediate`, the registry responds in the calling thread without blocking, so codecs use no clock or thread.
  enum class timing : bool { blocking, immediate };

  /// `locate` is called for each request, on any thread, and may block.
  explicit registry_link(std::function<result<registry_address>()> locate, timing time = timing::blocking)
      : locate_(std::move(locate)), time_(time) {}

  result<registry_address> locate() const { return locate_(); }
  bool is_immediate() const noexcept { return time_ == timing::immediate; }

  /// How often a codec has thrown schema_unavailable. A handler that is a CAF actor only reports that it has failed.
  std::atomic<std::uint64_t> refusals{0};

  /// The codecs' caches, which are created from this link at the first call. All calls name the same type.
  template <class Session>
  Session& session() {
    std::call_once(has_session_, [this] { session_ = std::make_shared<Session>(*this); });
    return *static_cast<Session*>(session_.get());
  }

private:
  const std::function<result<registry_address>()> locate_;
  const timing time_;
  std::once_flag has_session_;
  std::shared_ptr<void> session_; ///< destroyed first, because its threads call locate()
};

} // namespace troupe::detail

namespace troupe::worker {

/// A handler that waited for the registry until its timeout would use up an attempt of a good record.
inline troupe::detail::schema_access schemas_for_handler(std::shared_ptr<troupe::detail::registry_link> link,
                                                         std::int64_t handler_timeout_ms) {
  constexpr std::int64_t patience_max_ms = 500;
  return {std::move(link), std::chrono::milliseconds{std::min(handler_timeout_ms / 10, patience_max_ms)}};
}

} // namespace troupe::worker
