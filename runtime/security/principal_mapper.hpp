// Kafka's ssl.principal.mapping.rules: from a client certificate's subject to a user name.
#pragma once

#include "runtime/net/subject.hpp"
#include "runtime/security/principal.hpp"
#include <troupe/error.hpp>

#include <memory>
#include <optional>
#include <vector>

namespace re2 {
class RE2;
}

namespace troupe::security {

class principal_mapper {
public:
  /// Comma-separated rules, each DEFAULT or RULE:pattern/replacement/[L|U]. Error: invalid_config.
  static result<principal_mapper> parse(std::string_view rules);

  /// Applies to each spelling the first rule whose pattern matches all of it. Error: authentication_failed.
  result<principal> principal_of(const net::subject_names& subject, std::string host) const;

private:
  struct rule {
    std::shared_ptr<const re2::RE2> pattern;
    std::string rewrite; ///< in RE2's syntax
    std::string letter_case;
  };

  struct match {
    const rule* by;
    std::string user; ///< before a change of case
  };

  std::optional<match> first_match(const std::string& subject) const;

  std::vector<rule> rules_;
};

} // namespace troupe::security
