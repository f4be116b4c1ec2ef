// The URL of an `http` actor, whose path and query may have placeholders for the fields of a record.
//
//     https://shop.example.com/orders/{id}?region={key.region}&by={header.user}
#pragma once

#include "actors/builtin/http_record.hpp"
#include "runtime/schema_client/field_path.hpp"

namespace troupe::builtin {

class http_url {
public:
  /// The error does not quote the URL.
  static result<http_url> parse(const std::string& written);

  const std::string& written() const { return written_; }
  bool has_placeholders() const { return !placeholders_.empty(); }
  bool uses_key() const;
  /// Every filled URL is this one or lies below it, so a node that allows it allows them all.
  std::string fixed_part() const;

  /// With each field percent-encoded. Error: invalid_record, if a field is missing or would name another resource.
  result<std::string> filled_from(const posted_record& posted) const;

private:
  struct placeholder {
    std::size_t begin = 0; ///< of '{' in `written_`
    std::size_t end = 0;   ///< after '}'
    schema_client::field_path field;
    bool is_in_path = false;
  };

  std::string written_;
  std::vector<placeholder> placeholders_;
};

} // namespace troupe::builtin
