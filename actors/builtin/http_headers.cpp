#include "actors/builtin/http_headers.hpp"

#include "runtime/security/http_client.hpp"

#include <set>

namespace troupe::builtin {

namespace {

/// With letters and digits, this is printable ASCII.
constexpr std::string_view header_punctuation = R"( !"#$%&'()*+,-./:;<=>?@[\]^_`{|}~)";

} // namespace

http_headers::http_headers(option_reader& read) : forwarded_(read.list("forward_headers")) {
  for (const auto& line : read.list("headers"))
    add_fixed(read, "headers", line);
  constexpr std::string_view table_prefix = "headers.";
  for (const auto& [key, value] : read.stored())
    if (key.starts_with(table_prefix))
      add_fixed(read, key, key.substr(table_prefix.size()) + ':' + read.text(key));
  for (const auto& name : forwarded_)
    if (const auto problem = name.find('*') != name.npos ? "it takes no wildcards" : header_name_problem(name);
        !problem.empty())
      read.reject("forward_headers", "is invalid: " + problem);
}

void http_headers::add_fixed(option_reader& read, const std::string& key, const std::string& line) {
  auto header = parse_header_line(line);
  if (!header)
    return read.reject(key, "is invalid: " + header.error().detail);
  // A node of 0.9.0 refuses to run the actor with these names, and lists their values.
  if (RE2::FullMatch(header->first, "(?i)(proxy-)?authorization|cookie|.*(api-?key|token|secret)"))
    read.since(metadata_level::masked_headers, {key});
  fixed_.push_back(std::move(*header));
}

std::vector<std::string> http_headers::lines(header_list own, const posted_record& posted) const {
  own.insert(own.end(), fixed_.begin(), fixed_.end());
  for (const auto& name : forwarded_)
    if (const auto value = posted.header(name))
      own.emplace_back(name, security::percent_encoded(strings::trim(*value, " "), header_punctuation));
  std::vector<std::string> all;
  std::set<std::string> names;
  for (const auto& [name, value] : own)
    if (names.insert(strings::lower(name)).second)
      all.push_back(value.empty() ? name + ';' : name + ": " + value); // libcurl drops "Name:"
  return all;
}

} // namespace troupe::builtin
