#include "runtime/coordinator/share/share_records.hpp"

#include "runtime/coordinator/record_codec.hpp"

namespace troupe::coordinator {

namespace {

enum share_kind : std::int16_t { share_epoch_kind = 10'000, share_member_kind, share_state_kind, share_snapshot_kind };

topic_partition read_share_partition(read_cursor& from) {
  return {read_uuid(from), partition_id{from.number<std::int32_t>()}};
}

void write_share_member(record_writer& to, const share_member& member) {
  to.optional_text(member.rack).text(member.client_id).text(member.client_host);
  to.number(static_cast<std::int32_t>(member.topics.size()));
  for (const auto& topic : member.topics)
    to.text(topic);
  to.number(member.epoch).number(member.previous_epoch).number(static_cast<std::int32_t>(member.assigned.size()));
  for (const auto& one : member.assigned)
    to.uuid(one.topic).number(one.partition.value());
}

share_member read_share_member(read_cursor& from) {
  share_member member;
  member.rack = read_optional_text(from);
  member.client_id = read_text(from);
  member.client_host = read_text(from);
  for (auto left = from.number<std::int32_t>(); left > 0 && from.ok(); --left)
    member.topics.push_back(read_text(from));
  member.epoch = from.number<std::int32_t>();
  member.previous_epoch = from.number<std::int32_t>();
  for (auto left = from.number<std::int32_t>(); left > 0 && from.ok(); --left)
    member.assigned.push_back(read_share_partition(from));
  return member;
}

} // namespace

void write_share_state(record_writer& to, const share_state& state) {
  to.number(state.epoch.value()).number(state.owner).number(state.sequence);
  to.number(state.start.value()).number(state.finished).blob(state.runs);
}

share_state read_share_state(read_cursor& from) {
  return {leader_epoch{from.number<std::int32_t>()}, from.number<std::uint64_t>(), from.number<std::uint64_t>(),
          offset{from.number<std::int64_t>()},       from.number<std::int64_t>(),  std::string{read_blob(from).view()}};
}

bool is_share_key(std::int16_t kind) noexcept { return kind >= share_epoch_kind && kind <= share_snapshot_kind; }

encoded_record encode_share_record(const share_record& what) {
  record_writer key{static_cast<std::int16_t>(share_epoch_kind + what.key.index())};
  key.text(what.group);
  if (const auto* id = std::get_if<std::string>(&what.key))
    key.text(*id);
  else if (const auto* partition = std::get_if<topic_partition>(&what.key))
    key.uuid(partition->topic).number(partition->partition.value());
  else if (const auto* snapshot = std::get_if<share_snapshot_key>(&what.key))
    key.uuid(snapshot->of.topic).number(snapshot->of.partition.value());
  record_writer value{0};
  if (const auto* epoch = std::get_if<std::int32_t>(&what.value))
    value.number(*epoch);
  else if (const auto* member = std::get_if<share_member>(&what.value))
    write_share_member(value, *member);
  else if (const auto* state = std::get_if<share_state>(&what.value))
    write_share_state(value, *state);
  else if (const auto* runs = std::get_if<std::string>(&what.value))
    value.blob(*runs);
  else
    return {std::move(key.out), std::nullopt};
  return {std::move(key.out), std::move(value.out)};
}

result<share_record> decode_share_record(std::string_view key, std::optional<std::string_view> value) {
  read_cursor from{key};
  auto kind = from.number<std::int16_t>();
  share_record what{read_text(from), {}, {}};
  if (kind == share_member_kind)
    what.key = read_text(from);
  else if (kind == share_state_kind)
    what.key = read_share_partition(from);
  else if (kind == share_snapshot_kind)
    what.key = share_snapshot_key{read_share_partition(from)};
  if (from.ok() && value) {
    from = read_cursor{*value};
    if (from.number<std::int16_t>() != 0)
      return fail(errc::unsupported_version, "record of share group " + what.group);
    if (kind == share_epoch_kind)
      what.value = from.number<std::int32_t>();
    else if (kind == share_member_kind)
      what.value = read_share_member(from);
    else if (kind == share_snapshot_kind)
      what.value = std::string{read_blob(from).view()};
    else
      what.value = read_share_state(from);
  }
  if (!from.ok())
    return fail(errc::malformed, "record of share group " + what.group);
  return what;
}

} // namespace troupe::coordinator
