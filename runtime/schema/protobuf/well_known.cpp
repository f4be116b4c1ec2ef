#include "runtime/schema/protobuf/well_known.hpp"

#include "runtime/schema/json/number.hpp"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/field_mask_util.h>
#include <google/protobuf/util/time_util.h>
#include <google/protobuf/wrappers.pb.h>

namespace troupe::schema::protobuf {

namespace {

namespace pb = google::protobuf;
using pb::util::FieldMaskUtil;
using pb::util::TimeUtil;

constexpr std::int32_t nanos_per_second = 1'000'000'000;

const pb::Descriptor* well_known_named(std::string_view full_name) {
  static const auto files = std::array{pb::Any::descriptor()->file(),       pb::Duration::descriptor()->file(),
                                       pb::FieldMask::descriptor()->file(), pb::Struct::descriptor()->file(),
                                       pb::Timestamp::descriptor()->file(), pb::BoolValue::descriptor()->file()};
  for (const auto* file : files)
    for (int i = 0; i < file->message_type_count(); ++i)
      if (file->message_type(i)->full_name() == full_name)
        return file->message_type(i);
  return nullptr;
}

bool is_valid(const pb::Timestamp& time) {
  return time.seconds() >= TimeUtil::kTimestampMinSeconds && time.seconds() <= TimeUtil::kTimestampMaxSeconds
         && time.nanos() >= 0 && time.nanos() < nanos_per_second;
}

bool is_valid(const pb::Duration& span) {
  return span.seconds() >= TimeUtil::kDurationMinSeconds && span.seconds() <= TimeUtil::kDurationMaxSeconds
         && span.nanos() > -nanos_per_second && span.nanos() < nanos_per_second
         && (span.seconds() == 0 || span.nanos() == 0 || (span.seconds() < 0) == (span.nanos() < 0));
}

/// TimeUtil's parser accepts any exponent and overflows.
std::optional<pb::Duration> parse_duration(std::string_view text) {
  constexpr std::size_t nano_digits = 9;
  auto number = text.ends_with('s') ? json::number::parse(text.substr(0, text.size() - 1)) : std::nullopt;
  if (!number || number->exponent < -std::int64_t{nano_digits} || number->magnitude() > 12)
    return std::nullopt;
  auto digits = std::string(nano_digits + 1, '0') + number->digits;
  digits.append(static_cast<std::size_t>(number->exponent + std::int64_t{nano_digits}), '0');
  const auto sign = number->is_negative ? -1 : 1;
  pb::Duration span;
  span.set_seconds(sign * std::stoll(digits.substr(0, digits.size() - nano_digits)));
  span.set_nanos(sign * std::stoi(digits.substr(digits.size() - nano_digits)));
  return is_valid(span) ? std::optional{span} : std::nullopt;
}

std::optional<std::string> mask_text(const pb::FieldMask& mask) {
  std::string text;
  auto is_plain = [](const std::string& path) { return !path.empty() && path.find(',') == std::string::npos; };
  if (std::ranges::all_of(mask.paths(), is_plain) && FieldMaskUtil::ToJsonString(mask, &text))
    return text;
  return std::nullopt;
}

} // namespace

bool is_well_known(const pb::Descriptor& type) {
  return type.well_known_type() != pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED;
}

const pb::Descriptor& trusted_definition(const pb::Descriptor& type) {
  const auto* own = is_well_known(type) ? well_known_named(type.full_name()) : nullptr;
  return own ? *own : type;
}

bool is_wrapper(const pb::Descriptor& type) { return type.file() == pb::BoolValue::descriptor()->file(); }

bool is_null_value(const pb::EnumDescriptor* type) { return type && type->full_name() == "google.protobuf.NullValue"; }

const pb::Descriptor* type_of_url(const pb::DescriptorPool& pool, std::string_view url) {
  const std::string full_name{url.substr(url.rfind('/') + 1)};
  const auto* own = well_known_named(full_name);
  return own ? own : pool.FindMessageTypeByName(full_name);
}

std::optional<std::string> well_known_text(const pb::Descriptor& type, const std::string& data) {
  const pb::LogSilencer quiet;
  if (pb::Timestamp time; &type == pb::Timestamp::descriptor() && time.ParseFromString(data) && is_valid(time))
    return TimeUtil::ToString(time);
  if (pb::Duration span; &type == pb::Duration::descriptor() && span.ParseFromString(data) && is_valid(span))
    return TimeUtil::ToString(span);
  if (pb::FieldMask mask; &type == pb::FieldMask::descriptor() && mask.ParseFromString(data))
    return mask_text(mask);
  return std::nullopt;
}

std::optional<std::string> well_known_data(const pb::Descriptor& type, const std::string& text) {
  if (text.find('\0') != std::string::npos)
    return std::nullopt;
  if (pb::Timestamp time; &type == pb::Timestamp::descriptor() && TimeUtil::FromString(text, &time) && is_valid(time))
    return time.SerializeAsString();
  if (auto span = &type == pb::Duration::descriptor() ? parse_duration(text) : std::nullopt)
    return span->SerializeAsString();
  if (pb::FieldMask mask; &type == pb::FieldMask::descriptor() && FieldMaskUtil::FromJsonString(text, &mask))
    return mask.SerializeAsString();
  return std::nullopt;
}

} // namespace troupe::schema::protobuf
