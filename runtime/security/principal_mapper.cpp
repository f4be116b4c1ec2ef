#include "runtime/security/principal_mapper.hpp"

#include "runtime/base/bundle.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"

#include <cwctype>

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

std::string with_ascii_case(const std::string& text, const std::string& letter_case) {
  return letter_case.empty() ? text : letter_case == "L" ? strings::lower(text) : strings::upper(text);
}

/// Java changes the case of every letter, and writes two for these two.
std::string with_unicode_case(const std::string& text, const std::string& letter_case) {
  constexpr char32_t sharp_s = 0xdf;
  constexpr char32_t dotted_capital_i = 0x130;
  auto* unicode = unicode_locale();
  if (letter_case.empty() || !unicode)
    return with_ascii_case(text, letter_case);
  auto is_lower = letter_case == "L";
  std::string changed;
  for (std::string_view rest = text; !rest.empty();) {
    auto next = first_character(rest);
    if (!next)
      changed += rest.front();
    else if (next->code_point == (is_lower ? dotted_capital_i : sharp_s))
      changed += is_lower ? "i\xcc\x87" : "SS";
    else
      append_utf8(changed,
                  is_lower ? ::towlower_l(next->code_point, unicode) : ::towupper_l(next->code_point, unicode));
    rest.remove_prefix(next ? next->size_bytes : 1);
  }
  return changed;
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

std::optional<principal_mapper::match> principal_mapper::first_match(const std::string& subject) const {
  for (const auto& candidate : rules_)
    if (std::string user; RE2::Extract(subject, *candidate.pattern, candidate.rewrite, &user))
      return match{&candidate, std::move(user)};
  return std::nullopt;
}

// OpenSSL's spelling keeps all that it had in release 0.2. Java's adds permissions only if it gets to a rule at least
// as early: a subject must not slip past a rule that was written for it into a more generous one.
result<principal> principal_mapper::principal_of(const net::subject_names& subject, std::string host) const {
  auto java = first_match(subject.java);
  auto openssl = first_match(subject.openssl);
  auto java_leads = java && (!openssl || java->by <= openssl->by);
  std::vector<std::string> users;
  auto is_name = [&](const auto& found) { return found && (!found->user.empty() || subject.java.empty()); };
  if (java_leads && is_name(java))
    users.push_back(with_unicode_case(java->user, java->by->letter_case));
  if (is_name(openssl))
    users.push_back(with_ascii_case(openssl->user, openssl->by->letter_case));
  if (users.empty())
    return fail(errc::authentication_failed,
                "ssl_principal_mapping_rules yields no user for " + printable(subject.java));
  if (!java_leads && is_name(java))
    users.push_back(with_unicode_case(java->user, java->by->letter_case));
  auto client = principal::of_user(users.front(), std::move(host));
  if (users.back() != users.front()) {
    client.alias = principal::of_user(users.back()).name;
    client.alias_grants = java_leads;
  }
  return client;
}

} // namespace troupe::security
