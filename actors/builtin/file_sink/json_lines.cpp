#include "actors/builtin/file_sink/json_lines.hpp"

#include "runtime/base/time_text.hpp"
#include "runtime/security/crypto.hpp"

namespace troupe::builtin {

namespace {

constexpr std::int64_t end_of_year_9999_ms = 253'402'300'799'999;

/// Null for bytes that only look as if they had a schema.
const json::value* decoded_part(record_fields& record, const field_path& part) {
  try {
    return &record.document_with(part);
  } catch (const decode_error&) {
    return nullptr;
  } catch (const schema_unavailable& thrown) {
    if (!has_no_registry(thrown))
      throw;
    return nullptr;
  }
}

} // namespace

std::string_view json_lines::line_of(const message& input) {
  static const field_path whole_key{.is_on_key = true, .name = "key"};
  static const field_path whole_value{.name = "value"};
  record_.reset(input);
  const auto releaser = record_.releaser();
  line_.clear();
  if (columns_.empty()) {
    line_ += R"({"topic":)";
    json::print_string(line_, input.topic());
    line_.append(R"(,"partition":)").append(std::to_string(input.partition()));
    line_.append(R"(,"offset":)").append(std::to_string(input.offset()));
    line_.append(R"(,"timestamp":)").append(std::to_string(input.timestamp()));
    print_part(whole_key, input.key());
    print_part(whole_value, input.value());
    line_ += '}';
  } else {
    columns_.print(line_, record_);
  }
  line_ += '\n';
  return line_;
}

/// Bytes that are not UTF-8 get a field of another name, because null stands for a tombstone.
void json_lines::print_part(const field_path& part, std::string_view bytes) {
  const auto* document = decoded_part(record_, part);
  const auto start = line_.size();
  line_.append(",\"").append(part.name).append("\":");
  if (document != nullptr && !document->is(json::kind::string))
    return json::print(line_, *document);
  if (json::print_string(line_, document != nullptr ? std::string_view{document->text} : bytes))
    return;
  line_.resize(start);
  line_.append(",\"").append(part.name).append("_base64\":\"").append(security::to_base64(bytes)).append("\"");
}

const std::string& json_lines::folder_of(std::int64_t timestamp_ms) {
  const auto is_hourly = folders_ == folder_period::hour;
  const std::chrono::milliseconds length = std::chrono::hours{is_hourly ? 1 : 24};
  const auto time_ms = std::clamp<std::int64_t>(timestamp_ms, 0, end_of_year_9999_ms);
  if (const auto period = time_ms / length.count(); period != period_) {
    // DuckDB would silently replace a field named `date` by the value of a folder named `date=`.
    folder_ =
        format_utc(is_hourly ? "utc_date=%Y-%m-%d/utc_hour=%H" : "utc_date=%Y-%m-%d", troupe::timestamp_ms{time_ms});
    period_ = period;
  }
  return folder_;
}

} // namespace troupe::builtin
