#include "actors/admin/console/record_matcher.hpp"

#include "actors/admin/console/schema_access.hpp"
#include "runtime/schema_client/legacy_text.hpp"

#include <re2/re2.h>

namespace troupe::admin {

namespace {

using schema_client::record_part;

/// Longer than a request, so that no failed lookup is repeated.
constexpr std::int64_t failed_lookup_ms = 60'000;

} // namespace

result<record_matcher> record_matcher::open(const api_call& call) {
  const auto& arguments = call.arguments;
  record_matcher made{call};
  RE2::Options options{RE2::Quiet};
  options.set_literal(!arguments.flag("regex"));
  options.set_case_sensitive(arguments.flag("regex"));
  made.pattern_ = std::make_shared<RE2>(arguments.text("filter"), options);
  if (!made.pattern_->ok())
    return fail(errc::invalid_argument, "'filter' is not a valid RE2 expression: " + made.pattern_->error());
  made.field_ = arguments.text("field");
  if (auto where = arguments.text("where"); !where.empty()) {
    auto condition = schema_client::field_condition::parse(where);
    if (!condition)
      return fail(std::move(condition));
    made.conditions_.push_back(std::move(*condition));
  }
  return made;
}

schema_client::reply<void> record_matcher::authorize(const schema_client::registry_client& registry, std::int32_t id) {
  auto [verdict, is_new] = verdicts_.try_emplace(id);
  if (!is_new)
    return verdict->second;
  auto uses = registry.versions_of_id(id);
  if (!uses && uses.error() != errc::not_found)
    verdict->second = schema_client::fail(std::move(uses));
  else if (!uses || std::ranges::none_of(*uses, [&](const auto& use) { return may_see_subject(*call_, use.subject); }))
    verdict->second = schema_client::reply<void>{
        fail(errc::permission_denied, "the record's schema needs Describe on a topic that uses it")};
  return verdict->second;
}

record_matcher::decoding record_matcher::decode(const client::received_record& record, record_part part) {
  if (!has_schema_registry(call_->request.environment) || !schema_client::has_schema_id(record, part))
    return std::nullopt;
  if (!schemas_)
    schemas_ = registry_for(*call_).transform([](const schema_client::registry_client& registry) {
      return schema_client::schema_cache{registry, {.failure_ms = failed_lookup_ms}};
    });
  if (!*schemas_)
    return decoding{std::in_place, std::unexpect, schemas_->error()};
  if (!call_->has_time())
    return decoding{std::in_place, std::unexpect, error{errc::timed_out, "looking up schemas took too long"}};
  if (!call_->request.environment.schemas && !call_->may_describe_cluster()) {
    const auto& schemas = **schemas_;
    auto data = (part == record_part::key ? record.key : record.value).value_or("");
    auto allowed = schemas.open(data, schema_client::id_header_of(record, part)).and_then([&](const auto& opened) {
      return authorize(schemas.registry(), opened.writer->id);
    });
    if (!allowed)
      return decoding{std::in_place, std::unexpect, allowed.error()};
  }
  return schema_client::decode_part(**schemas_, record, part);
}

bool record_matcher::matches(const client::received_record& record) {
  if (pattern_->pattern().empty() && conditions_.empty())
    return true;
  const auto decoded_key = decode(record, record_part::key);
  const auto decoded_value = decode(record, record_part::value);
  auto note_failure = [this](const decoding& decoded) {
    if (decoded && !*decoded && decoded->error() != errc::not_found && decoded->error() != errc::invalid_record)
      blind_spot_ = decoded->error().detail;
  };
  note_failure(decoded_key);
  note_failure(decoded_value);
  auto text_of = [](const decoding& decoded, std::optional<std::string_view> raw) {
    return decoded && *decoded ? std::string_view{(*decoded)->json} : raw;
  };
  auto key = text_of(decoded_key, record.key);
  auto value = text_of(decoded_value, record.value);
  auto found_in = [&](std::string_view name, const std::optional<std::string_view>& text) {
    return text && (field_.empty() || field_ == name) && schema_client::contains_match(*text, *pattern_);
  };
  auto in_header = [&](const record::header_view& header) {
    return found_in("headers", header.key) || found_in("headers", header.value);
  };
  const auto headers = record.headers();
  return (pattern_->pattern().empty() || found_in("key", key) || found_in("value", value)
          || std::ranges::any_of(headers, in_header))
         && schema_client::meets_all(conditions_, key, value, schema_client::lookup_in(headers));
}

void record_matcher::annotate(const client::received_record& record, shown_record& shown) {
  for (auto [part, data] : {std::pair{record_part::key, &shown.key}, {record_part::value, &shown.value}}) {
    auto decoded = decode(record, part);
    if (!decoded || !*data)
      continue;
    auto& into = (*data)->decoding;
    if (*decoded)
      into = {(*decoded)->writer->id, (*decoded)->json.substr(0, (*data)->max_bytes), (*decoded)->json.size()};
    else
      into = {.error = decoded->error().detail};
  }
}

} // namespace troupe::admin
