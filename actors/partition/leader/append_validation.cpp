#include "actors/partition/leader/append_validation.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/record/recompress.hpp"
#include "runtime/record/validator.hpp"
#include <troupe/check.hpp>

namespace troupe {

namespace {

std::string_view reason(errc code) {
  return code == errc::invalid_record ? "the record has no key, which a compacted topic needs" : sentence(code);
}

/// What the topic wants all batches to be compressed with; nothing: what their producers chose.
std::optional<record::compression> compression_of(const metadata::topic_options& topic) {
  switch (topic.compression) {
  case metadata::compression_option::producer:
    break;
  case metadata::compression_option::uncompressed:
    return record::compression::none;
  case metadata::compression_option::gzip:
    return record::compression::gzip;
  case metadata::compression_option::snappy:
    return record::compression::snappy;
  case metadata::compression_option::lz4:
    return record::compression::lz4;
  case metadata::compression_option::zstd:
    return record::compression::zstd;
  }
  return std::nullopt;
}

std::optional<int> level_of(const metadata::topic_options& topic, record::compression codec) {
  switch (codec) {
  case record::compression::gzip:
    return topic.gzip_level;
  case record::compression::lz4:
    return topic.lz4_level;
  case record::compression::zstd:
    return topic.zstd_level;
  default:
    return std::nullopt;
  }
}

/// Ends the error message for a batch beyond the limits that hold whatever max.message.bytes says.
std::string batch_limits_text() {
  return "; a batch may have " + std::to_string(limits::large_batch_max_bytes) + " bytes and decompress to "
         + std::to_string(limits::decompressed_large_batch_max_bytes);
}

std::int64_t widened(std::int64_t limit_ms, std::int64_t doubt_ms) {
  return limit_ms + std::clamp<std::int64_t>(doubt_ms, 0, INT64_MAX - limit_ms);
}

record::validation_rules rules_of(const metadata::topic_options& topic, const append_request& request,
                                  timestamp_ms now) {
  record::validation_rules rules;
  rules.max_message_bytes = static_cast<std::size_t>(topic.max_message_bytes);
  rules.timestamps = topic.message_timestamp_type == metadata::timestamp_type::log_append_time
                         ? record::timestamp_type::log_append_time
                         : record::timestamp_type::create_time;
  rules.now = now;
  rules.timestamp_before_max_ms = topic.message_timestamp_before_max_ms;
  rules.timestamp_after_max_ms = topic.message_timestamp_after_max_ms;
  rules.compacted = topic.cleanup_compact;
  rules.zstd_allowed = request.zstd_allowed;
  rules.warrant = request.warrant;
  rules.needs_sequence = !request.from_coordinator;
  return rules;
}

// What counts for max.message.bytes is what the producer sent, and again what is kept.
errc recompress_for_topic(const partition_context& context, bytes& batch, record::compression to, append_reply& reply) {
  auto view = record::batch_view::parse(batch.view());
  CHECK(view.has_value(), "a batch that was validated can be read");
  record::decompression_budget budget;
  auto packed = record::recompress(*view, to, level_of(context.options, to), budget, limits::large_batch_max_bytes);
  if (!packed) {
    reply.message = packed.error().message();
    if (packed.error() == errc::too_large)
      reply.message += batch_limits_text();
    return packed.error().code;
  }
  if (packed->size() > static_cast<std::size_t>(context.options.max_message_bytes)) {
    reply.message = std::to_string(packed->size()) + " bytes with the topic's compression.type where "
                    + std::to_string(context.options.max_message_bytes) + " are allowed";
    return errc::too_large;
  }
  batch = std::move(*packed);
  return errc::none;
}

} // namespace

errc validate_append(const partition_context& context, std::uint64_t segment_bytes, append_request& request,
                     append_reply& reply) {
  if (auto why = context.why_reserved(); !why.empty() && !request.from_coordinator) {
    reply.message = why;
    return errc::invalid_topic;
  }
  auto rules = rules_of(context.options, request, context.wall());
  auto topic_allows = request.batch.size() <= rules.max_message_bytes;
  rules.max_message_bytes = std::min(rules.max_message_bytes, limits::large_batch_max_bytes);
  record::decompression_budget budget{limits::decompressed_large_batch_max_bytes};
  std::vector<record::record_error> refused;
  auto valid = record::validate_batch(request.batch.view(), rules, budget, &refused);
  if (!valid && valid.error() == errc::invalid_timestamp) { // it may be right by another of the clocks in doubt
    rules.timestamp_before_max_ms = widened(rules.timestamp_before_max_ms, rules.now - context.expiry_wall());
    rules.timestamp_after_max_ms = widened(rules.timestamp_after_max_ms, context.latest_wall() - rules.now);
    budget = record::decompression_budget{limits::decompressed_large_batch_max_bytes};
    refused.clear();
    valid = record::validate_batch(request.batch.view(), rules, budget, &refused);
  }
  if (!valid) {
    reply.message = valid.error().message();
    if (valid.error() == errc::too_large && topic_allows)
      reply.message += batch_limits_text();
    for (auto& record : refused)
      reply.refused.push_back({record.index, std::string{reason(record.code)}});
    return valid.error().code;
  }
  record::settle_timestamps(request.batch, *valid, rules.timestamps);
  if (auto wanted = compression_of(context.options); wanted && *wanted != valid->compression)
    if (auto code = recompress_for_topic(context, request.batch, *wanted, reply); code != errc::none)
      return code;
  if (request.batch.size() > segment_bytes)
    return errc::batch_beyond_segment;
  if (rules.timestamps == record::timestamp_type::log_append_time)
    reply.log_append_time = valid->max_timestamp;
  return errc::none;
}

} // namespace troupe
