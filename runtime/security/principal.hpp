// The identity under which a request is authorized.
#pragma once

#include <string>
#include <string_view>

namespace troupe::security {

constexpr std::string_view user_prefix = "User:";

struct principal {
  std::string name = "User:ANONYMOUS"; ///< type and name, as in an ACL
  std::string host = "127.0.0.1";      ///< the client's IP address; loopback for a native client
  bool is_internal = false;            ///< the node itself: exempt from ACLs and quotas; no login yields it
  bool is_console = false;             ///< acts through the console, whose requests the traffic metrics leave out
  /// A second name, if the two spellings of a certificate's subject give two. Its DENY ACLs and quotas always apply.
  std::string alias = {};
  bool alias_grants = false; ///< its ALLOW ACLs and super user entry apply too

  static principal of_user(std::string_view user, std::string host = "127.0.0.1") {
    return {std::string{user_prefix}.append(user), std::move(host), false};
  }
  static principal internal() { return {"Node:internal", "127.0.0.1", true}; }

  /// The name without its type, as in a quota.
  std::string_view user() const { return std::string_view{name}.substr(name.find(':') + 1); }

  bool operator==(const principal&) const = default;
};

} // namespace troupe::security
