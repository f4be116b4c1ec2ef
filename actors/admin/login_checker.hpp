// Identifies the clients of a listener that applications use. It remembers verified Authorization headers, because
// checking a password takes milliseconds and clients send it with every request.
#pragma once

#include "actors/admin/access_control.hpp"
#include "actors/registry/job_queue.hpp"

#include <mutex>

namespace troupe::admin {

struct login_refusal {
  unsigned status = 401; ///< or 503
  std::string why;
  std::chrono::milliseconds delay{}; ///< of the response, against guessing
};

using login_outcome = std::expected<verified_client, login_refusal>;

/// Thread-safe. Create it with std::make_shared. Any change of users or ACLs makes it forget all logins.
class login_checker : public std::enable_shared_from_this<login_checker> {
public:
  using callback = std::function<void(http_request, login_outcome)>;

  login_checker(caf::actor_system& system, admin_environment environment, listener_names names, bool requires_login);

  /// The outcome, unless that needs a slow check. A client without credentials is anonymous, if that is allowed.
  std::optional<login_outcome> check_at_once(const http_request& request, const metadata::image_ptr& image);
  /// Calls `done` once, usually on another thread.
  void check_later(http_request request, metadata::image_ptr image, const callback& done);

private:
  struct entry {
    verified_client client;
    timestamp_ms forget_at;
  };

  login_outcome verify(const http_request& request, const metadata::image_ptr& image);
  std::optional<verified_client> find(const http_request& request, const metadata::image_ptr& image);
  void remember(const http_request& request, const metadata::image_ptr& image, const verified_client& client);

  const admin_environment environment_;
  const listener_names names_;
  const bool requires_login_;
  const std::shared_ptr<registry::job_queue> jobs_;
  std::mutex mutex_;
  metadata::image_ptr image_ = metadata::metadata_image::empty(); ///< whose users the entries were verified against
  std::map<std::string, entry> entries_;
};

} // namespace troupe::admin
