#include "actors/operations/acl_checks.hpp"

#include <algorithm>

namespace troupe::operations {

result<std::vector<security::acl_binding>> check_new_acls(std::vector<security::acl_binding> acls) {
  auto is_legal = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  for (const auto& acl : acls)
    if (acl.resource == security::acl_resource::topic && acl.name != "*" && !std::ranges::all_of(acl.name, is_legal))
      return fail(errc::invalid_request, "'" + acl.name
                                             + "' matches no topic, whose names have only letters, digits, '.', '_' "
                                               "and '-': give each topic on its own");
  return acls;
}

std::set<std::string> acl_warnings(const std::vector<security::acl_binding>& acls) {
  std::set<std::string> warnings;
  for (const auto& acl : acls)
    for (const auto& name : {acl.name, acl.principal.substr(acl.principal.find(':') + 1)})
      if (name != "*" && name.find_first_of(",*") != std::string::npos && name.find('=') == std::string::npos)
        warnings.insert("'" + name + "' is one literal name, not a list or a pattern");
  return warnings;
}

} // namespace troupe::operations
