#include "runtime/security/principal_mapper.hpp"

#include "runtime/base/text.hpp"

#include <cctype>

#include <re2/re2.h>

namespace troupe::security {

namespace {

/// From Java's $1 to RE2's \1.
std::string rewrite_of(const std::string& replacement) {
  std::string rewrite;
  for (std::size_t i = 0; i < replacement.size(); ++i) {
    if (replacement[i] == '\\') {
      ++i;
      rewrite.append(replacement[i] == '\\' ? 2 : 1, replacement[i]);
    } else {
      rewrite += replacement[i] == '$' ? '\\' : replacement[i];
    }
  }
  return rewrite;
}

} // namespace

result<principal_mapper> principal_mapper::parse(std::string_view rules) {
  static const RE2 default_rule{R"(\s*DEFAULT\s*(?:,\s*|$))"};
  static const RE2 pattern_rule{R"(\s*RULE:((?:\\.|[^\\/])*)/((?:\\.|[^\\/])*)/([LU]?)\s*(?:,\s*|$))"};
  principal_mapper mapper;
  re2::StringPiece rest{rules.data(), rules.size()};
  do {
    auto label = "rule " + std::to_string(mapper.rules_.size() + 1);
    std::string pattern = ".*";
    std::string replacement = "$0";
    std::string letter_case;
    if (!RE2::Consume(&rest, default_rule) && !RE2::Consume(&rest, pattern_rule, &pattern, &replacement, &letter_case))
      return fail(errc::invalid_config, label + " is neither DEFAULT nor RULE:pattern/replacement/[L|U]");
    rule parsed{std::make_shared<RE2>("^(?:" + pattern + ")$", RE2::Quiet), rewrite_of(replacement), letter_case};
    if (!RE2{pattern, RE2::Quiet}.ok() || !parsed.pattern->ok())
      return fail(errc::invalid_config, label + " has a pattern that is not a valid RE2 expression: " + pattern);
    if (std::string why; !parsed.pattern->CheckRewriteString(parsed.rewrite, &why))
      return fail(errc::invalid_config, label + " refers to a group that its pattern does not have");
    mapper.rules_.push_back(std::move(parsed));
  } while (!rest.empty());
  return mapper;
}

result<std::string> principal_mapper::user_of(std::string_view subject) const {
  for (const auto& candidate : rules_) {
    std::string user;
    if (!RE2::Extract({subject.data(), subject.size()}, *candidate.pattern, candidate.rewrite, &user))
      continue;
    if (user.empty())
      break;
    if (!candidate.letter_case.empty())
      for (auto& c : user) {
        auto byte = static_cast<unsigned char>(c);
        c = static_cast<char>(candidate.letter_case == "L" ? std::tolower(byte) : std::toupper(byte));
      }
    return user;
  }
  return fail(errc::authentication_failed, "ssl_principal_mapping_rules yields no user for " + printable(subject));
}

} // namespace troupe::security
