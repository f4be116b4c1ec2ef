// Reads the windows of an actor that have not closed yet.
#pragma once

#include <troupe/actor_calls.hpp>
#include <troupe/admin.hpp>
#include <troupe/handler_traits.hpp>

namespace troupe::application_support {

struct open_window {
  std::string key;
  std::int64_t start_ms = 0;
  std::int64_t end_ms = 0;
  std::string name;
  std::string value; ///< the committed aggregate so far

  friend auto operator<=>(const open_window&, const open_window&) = default;
};

/// Of one key or of all, sorted. `options.store` is not used. Errors as actor_calls::scan().
result<std::vector<open_window>> read_open_windows(admin_client& admin, const std::string& actor,
                                                   const handler_traits& traits, const std::optional<std::string>& key,
                                                   troupe::read_options options);

} // namespace troupe::application_support
