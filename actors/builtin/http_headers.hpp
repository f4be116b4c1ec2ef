// The headers that the options of an `http` actor add to its requests.
#pragma once

#include "actors/builtin/http_header_lines.hpp"
#include "actors/builtin/http_record.hpp"
#include "actors/builtin/option_reader.hpp"

namespace troupe::builtin {

class http_headers {
public:
  explicit http_headers(option_reader& read);

  /// The lines for libcurl: `own`, then the fixed headers, then the forwarded ones. Only the first of a name counts.
  std::vector<std::string> lines(header_list own, const posted_record& posted) const;

  const header_list& fixed() const noexcept { return fixed_; }

private:
  void add_fixed(option_reader& read, const std::string& key, const std::string& line);

  header_list fixed_;
  std::vector<std::string> forwarded_;
};

} // namespace troupe::builtin
