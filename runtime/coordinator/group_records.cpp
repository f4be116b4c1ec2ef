#include "runtime/coordinator/group_records.hpp"

#include "runtime/coordinator/record_codec.hpp"

#include <algorithm>

namespace troupe::coordinator {

namespace {

constexpr std::int16_t oldest_offset_key = 0;
constexpr std::int16_t offset_key = 1;
constexpr std::int16_t generation_key = 2;
constexpr std::int16_t offset_version = 4;
constexpr std::int16_t generation_version = 3;
constexpr std::uint32_t topic_id_tag = 0;
/// Kafka stores an expiry time in version 1 of the value, which has no room for the topic id.
constexpr std::uint32_t expiry_tag = 10'000;
constexpr std::uint32_t link_version_tag = 10'001;
constexpr std::uint32_t logical_time_tag = 10'002;

std::vector<char> encode_value(const stored_offset& what) {
  record_writer to{offset_version};
  to.number(what.at.value()).number(what.epoch.value()).short_text(what.metadata).number(what.committed_at.value());
  auto& id = what.topic.bytes;
  auto expires = what.expires_at != no_timestamp;
  auto is_copied = what.link_version >= 0;
  auto is_ordered = what.logical_time != no_timestamp;
  to.uvarint((what.topic.is_zero() ? 0U : 1U) + (expires ? 1U : 0U) + (is_copied ? 1U : 0U) + (is_ordered ? 1U : 0U));
  if (!what.topic.is_zero())
    to.uvarint(topic_id_tag)
        .uvarint(static_cast<std::uint32_t>(id.size()))
        .raw({reinterpret_cast<const char*>(id.data()), id.size()});
  if (expires)
    to.uvarint(expiry_tag).uvarint(sizeof(std::int64_t)).number(what.expires_at.value());
  if (is_copied)
    to.uvarint(link_version_tag).uvarint(sizeof(std::int64_t)).number(what.link_version);
  if (is_ordered)
    to.uvarint(logical_time_tag).uvarint(sizeof(std::int64_t)).number(what.logical_time.value());
  return std::move(to.out);
}

std::vector<char> encode_value(const stored_generation& what) {
  record_writer to{generation_version};
  to.text(what.protocol_type)
      .number(what.generation)
      .optional_text(what.protocol)
      .optional_text(what.leader)
      .number(what.since.value());
  to.number(static_cast<std::int32_t>(what.members.size()));
  for (auto& m : what.members) {
    to.text(m.who.member).optional_text(m.who.instance).text(m.client_id).text(m.client_host);
    to.number(m.rebalance_timeout_ms).number(m.session_timeout_ms);
    to.blob(m.subscription.view()).blob(m.assignment.view());
  }
  return std::move(to.out);
}

void read_offset_tags(read_cursor& from, stored_offset& into) {
  auto& id = into.topic;
  read_tags(from, [&](std::uint32_t tag, std::string_view value) {
    if (tag == topic_id_tag && value.size() == id.bytes.size())
      std::copy(value.begin(), value.end(), id.bytes.begin());
    else if (tag == expiry_tag && value.size() == sizeof(std::int64_t))
      into.expires_at = timestamp_ms{read_cursor{value}.number<std::int64_t>()};
    else if (tag == link_version_tag && value.size() == sizeof(std::int64_t))
      into.link_version = std::max<std::int64_t>(read_cursor{value}.number<std::int64_t>(), -1);
    else if (tag == logical_time_tag && value.size() == sizeof(std::int64_t))
      into.logical_time = timestamp_ms{read_cursor{value}.number<std::int64_t>()};
  });
}

stored_offset read_offset(read_cursor& from, std::int16_t version) {
  stored_offset what;
  what.at = offset{from.number<std::int64_t>()};
  if (version >= 3)
    what.epoch = leader_epoch{from.number<std::int32_t>()};
  what.metadata = version >= 4 ? read_short_text(from) : read_text(from);
  what.committed_at = timestamp_ms{from.number<std::int64_t>()};
  if (version == 1)
    what.expires_at = timestamp_ms{from.number<std::int64_t>()};
  if (version >= 4)
    read_offset_tags(from, what);
  return what;
}

stored_generation read_generation(read_cursor& from, std::int16_t version) {
  stored_generation what;
  what.protocol_type = read_text(from);
  what.generation = from.number<std::int32_t>();
  what.protocol = read_optional_text(from);
  what.leader = read_optional_text(from);
  if (version >= 2)
    what.since = timestamp_ms{from.number<std::int64_t>()};
  for (auto left = from.number<std::int32_t>(); left > 0 && from.ok(); --left) {
    auto& m = what.members.emplace_back();
    m.who.member = read_text(from);
    if (version >= 3)
      m.who.instance = read_optional_text(from);
    m.client_id = read_text(from);
    m.client_host = read_text(from);
    auto rebalance_timeout_ms = version >= 1 ? from.number<std::int32_t>() : 0;
    m.session_timeout_ms = from.number<std::int32_t>();
    m.rebalance_timeout_ms = version >= 1 ? rebalance_timeout_ms : m.session_timeout_ms;
    m.subscription = read_blob(from);
    m.assignment = read_blob(from);
  }
  return what;
}

template <class Record, class Read>
result<std::optional<group_record>> with_value(Record what, std::optional<std::string_view> value, std::int16_t newest,
                                               Read read) {
  if (value) {
    read_cursor from{*value};
    auto version = from.number<std::int16_t>();
    if (version < 0 || version > newest)
      return fail(errc::unsupported_version,
                  "record value version " + std::to_string(version) + " of group " + what.group);
    what.value = read(from, version);
    if (!from.ok())
      return fail(errc::malformed, "record value of group " + what.group);
  }
  return std::optional<group_record>{std::move(what)};
}

} // namespace

encoded_record encode(const group_record& what) {
  if (auto* one = std::get_if<consumer_record>(&what))
    return encode_consumer_record(*one);
  if (auto* one = std::get_if<share_record>(&what))
    return encode_share_record(*one);
  encoded_record made;
  if (auto* one = std::get_if<offset_record>(&what)) {
    record_writer key{offset_key};
    key.text(one->group).text(one->of.topic).number(one->of.partition);
    made.key = std::move(key.out);
    if (one->value)
      made.value = encode_value(*one->value);
  } else {
    auto& generation = std::get<generation_record>(what);
    record_writer key{generation_key};
    key.text(generation.group);
    made.key = std::move(key.out);
    if (generation.value)
      made.value = encode_value(*generation.value);
  }
  return made;
}

result<std::optional<group_record>> decode(std::string_view key, std::optional<std::string_view> value) {
  read_cursor from{key};
  auto version = from.number<std::int16_t>();
  if (!from.ok())
    return fail(errc::malformed, "record key without a version");
  if (is_consumer_key(version))
    return decode_consumer_record(key, value);
  if (is_share_key(version))
    return decode_share_record(key, value);
  if (version < oldest_offset_key || version > generation_key)
    return std::optional<group_record>{};
  auto group = read_text(from);
  partition_name of;
  if (version != generation_key) {
    of.topic = read_text(from);
    of.partition = from.number<std::int32_t>();
  }
  if (!from.ok())
    return fail(errc::malformed, "truncated record key");
  if (version == generation_key)
    return with_value(generation_record{std::move(group), {}}, value, generation_version, read_generation);
  return with_value(offset_record{std::move(group), std::move(of), {}}, value, offset_version, read_offset);
}

std::optional<std::vector<std::string>> subscribed_topics(std::string_view subscription) {
  read_cursor from{subscription};
  from.number<std::int16_t>(); // every version begins with the topics
  std::vector<std::string> topics;
  for (auto left = from.number<std::int32_t>(); left > 0 && from.ok(); --left)
    topics.push_back(read_text(from));
  return from.ok() ? std::optional{std::move(topics)} : std::nullopt;
}

} // namespace troupe::coordinator
