// The rules for a cluster link's name and settings.
#pragma once

#include "runtime/base/error.hpp"
#include "runtime/metadata/link_state.hpp"

#include <memory>

namespace re2 {
class RE2;
}

namespace troupe::metadata {

/// Error invalid_request, here and below.
result<void> validate_link_name(std::string_view name);
/// Does not look into `source`, which the broker parses when it connects.
result<void> validate(const link_settings& settings);

/// Selects names by regular expressions (RE2) that match the whole name.
class name_filter {
public:
  /// An invalid pattern matches nothing.
  explicit name_filter(const std::vector<std::string>& included, const std::vector<std::string>& excluded = {});

  bool matches(std::string_view name) const;

private:
  std::vector<std::shared_ptr<const re2::RE2>> included_;
  std::vector<std::shared_ptr<const re2::RE2>> excluded_;
};

} // namespace troupe::metadata
