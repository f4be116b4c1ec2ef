#include "actors/builtin/http_url.hpp"

#include "runtime/base/text.hpp"
#include "runtime/schema_client/field_identity.hpp"
#include "runtime/schema_client/record_filter.hpp"
#include "runtime/security/http_client.hpp"

namespace troupe::builtin {

namespace {

/// Most servers refuse a longer request line.
constexpr std::size_t filled_url_max_bytes = 8'000;

/// Decodes the key and the value of a record when they are first used.
class url_fields {
public:
  explicit url_fields(const posted_record& posted) : posted_(posted) {}

  /// The error continues "the field".
  result<std::string> text_of(const schema_client::field_path& field) {
    using schema::json::kind;
    const auto name = schema_client::header_name_of(field);
    if (const auto header = name ? schema_client::lookup_in(posted_.record.headers)(*name) : std::nullopt)
      return std::string{*header};
    const auto decoded_key = posted_.header(decoded_key_header);
    if (field.is_on_key && field.steps.empty() && !decoded_key && posted_.record.key)
      return std::string{*posted_.record.key}; // as JSON, the keys 1.10 and 1.1 would be the same
    auto& document = field.is_on_key ? key_ : value_;
    if (!document) {
      const auto key = decoded_key ? decoded_key : posted_.record.key;
      const auto value = posted_.decoded ? posted_.decoded : posted_.record.value;
      document = schema_client::document_of(field.is_on_key ? key : value);
    }
    const auto* found = schema_client::find_field(*document, field.steps);
    if (found == nullptr || found->is(kind::null))
      return fail(errc::invalid_record, "is missing or null");
    if (found->is(kind::array) || found->is(kind::object))
      return fail(errc::invalid_record, "is " + describe(*found));
    return schema_client::identity_of(*found);
  }

private:
  const posted_record& posted_;
  std::optional<schema::json::value> key_;
  std::optional<schema::json::value> value_;
};

/// Such a segment would name the collection or its parent, at least on a server that decodes or trims it.
bool names_no_resource(std::string_view segment) { return segment.find_first_not_of("./; ") == segment.npos; }

} // namespace

result<http_url> http_url::parse(const std::string& written) {
  http_url url;
  url.written_ = written;
  const auto authority = written.find("://");
  const auto path = authority == written.npos ? written.npos : written.find_first_of("/?#", authority + 3);
  for (auto begin = written.find_first_of("{}"); begin != written.npos;) {
    const auto last = written.find_first_of("{}", begin + 1);
    if (written[begin] != '{' || last == written.npos || written[last] != '}')
      return fail(errc::invalid_config, "a placeholder looks like {id}; write %7B and %7D for the braces themselves");
    if (begin < path || written.find('#') < begin)
      return fail(errc::invalid_config, "only the path and the query can have placeholders");
    auto field = schema_client::field_path::parse(std::string_view{written}.substr(begin + 1, last - begin - 1));
    if (!field)
      return fail(errc::invalid_config, "in a placeholder, " + field.error().detail);
    url.placeholders_.push_back({begin, last + 1, std::move(*field), begin < written.find('?')});
    begin = written.find_first_of("{}", last + 1);
  }
  auto sample = written; // a field's name may have characters that a URL may not
  for (const auto& one : url.placeholders_)
    sample.replace(one.begin, one.end - one.begin, one.end - one.begin, 'x');
  return security::comparable_url(sample).transform([&](const auto&) { return std::move(url); });
}

bool http_url::uses_key() const {
  return std::ranges::any_of(placeholders_, [](const placeholder& one) { return one.field.is_on_key; });
}

std::string http_url::fixed_part() const {
  if (placeholders_.empty())
    return written_;
  const auto& first = placeholders_.front();
  return written_.substr(0, first.is_in_path ? written_.rfind('/', first.begin) + 1 : written_.find('?'));
}

result<std::string> http_url::filled_from(const posted_record& posted) const {
  if (placeholders_.empty())
    return written_;
  url_fields fields{posted};
  std::string url;
  std::size_t copied = 0;
  for (const auto& one : placeholders_) {
    const auto text = fields.text_of(one.field);
    const auto subject = "the URL's field '" + printable(one.field.name) + "' ";
    if (!text)
      return fail(errc::invalid_record, subject + text.error().detail);
    if (one.is_in_path && names_no_resource(*text))
      return fail(errc::invalid_record, subject + "is empty, or has only dots, slashes, semicolons or blanks");
    url.append(written_, copied, one.begin - copied).append(security::percent_encoded(*text));
    copied = one.end;
  }
  url.append(written_, copied);
  if (url.size() > filled_url_max_bytes)
    return fail(errc::invalid_record,
                "the URL would have more than " + std::to_string(filled_url_max_bytes) + " bytes");
  if (const auto valid = security::comparable_url(url); !valid)
    return fail(errc::invalid_record, "a field does not fit: " + valid.error().detail);
  return url;
}

} // namespace troupe::builtin
