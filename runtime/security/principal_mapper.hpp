// Kafka's ssl.principal.mapping.rules: from a client certificate's subject to a user name.
#pragma once

#include "runtime/base/error.hpp"

#include <memory>
#include <vector>

namespace re2 {
class RE2;
}

namespace troupe::security {

class principal_mapper {
public:
  /// Comma-separated rules, each DEFAULT or RULE:pattern/replacement/[L|U]. Error: invalid_config.
  static result<principal_mapper> parse(std::string_view rules);

  /// Applies the first rule whose pattern matches the whole subject. Error: authentication_failed.
  result<std::string> user_of(std::string_view subject) const;

private:
  struct rule {
    std::shared_ptr<const re2::RE2> pattern;
    std::string rewrite; ///< in RE2's syntax
    std::string letter_case;
  };

  std::vector<rule> rules_;
};

} // namespace troupe::security
