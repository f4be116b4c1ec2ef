#include "runtime/postgres/sink_positions.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/schema/json/value.hpp"

#include <algorithm>

namespace troupe::postgres {

namespace {

/// An error has room for this many commands.
constexpr std::size_t shown_rewinds_max = 4;

template <class Number>
std::optional<Number> position_member(const schema::json::value& entry, std::string_view name) {
  const auto* member = entry.find(name);
  return member != nullptr ? strings::to_number<Number>(member->text) : std::nullopt;
}

std::optional<sink_positions::value_type> decode_sink_position(const schema::json::value& entry) {
  const auto* topic = entry.find_string("topic");
  const auto partition = position_member<std::int32_t>(entry, "partition");
  const auto first = position_member<std::int64_t>(entry, "first");
  const auto next = position_member<std::int64_t>(entry, "next");
  const auto newest_ms = position_member<std::int64_t>(entry, "newest_ms");
  const auto* refused = entry.find("refused");
  if (topic == nullptr || !partition || !first || !next || !newest_ms || refused == nullptr)
    return std::nullopt;
  sink_position position{*first, *next, *newest_ms};
  for (const auto& member : refused->items) {
    const auto offset = strings::to_number<std::int64_t>(member.key);
    if (!offset)
      return std::nullopt;
    position.refused.emplace(*offset, member.text);
  }
  return sink_positions::value_type{sink_positions::key_type{*topic, *partition}, std::move(position)};
}

std::string lost_rows_problem(std::vector<std::string> rewinds, const std::string& actor) {
  const auto has_more = rewinds.size() > shown_rewinds_max;
  rewinds.resize(std::min(rewinds.size(), shown_rewinds_max));
  return "the database lacks rows that the actor has committed, so it was restored or replaced, or the actor now has a "
         "table in another database or schema. To write them again, run `troupe actor pause "
         + actor + "`, " + strings::join(rewinds, ", ") + " and `troupe actor resume " + actor + "`"
         + (has_more ? ", which then names further partitions" : "") + ". To do without them, run `troupe actor reset "
         + actor + " --keep-offsets`";
}

} // namespace

void sink_position::note_commit(std::int64_t committed_offset) {
  first = committed_offset;
  refused.erase(refused.begin(), refused.lower_bound(first));
}

void sink_position::add(std::int64_t offset, std::int64_t timestamp_ms) {
  next = offset + 1;
  newest_ms = std::max(newest_ms, timestamp_ms);
}

std::string encode_sink_positions(const sink_positions& positions) {
  auto literal = [](std::string_view text) {
    std::string printed;
    schema::json::print_string(printed, text);
    return printed;
  };
  auto refusal = [&](const auto& one) { return literal(std::to_string(one.first)) + ':' + literal(one.second); };
  auto entry = [&](const sink_positions::value_type& one) {
    const auto& [input, at] = one;
    return "{\"topic\":" + literal(input.topic) + ",\"partition\":" + std::to_string(input.partition)
           + ",\"first\":" + std::to_string(at.first) + ",\"next\":" + std::to_string(at.next) + ",\"newest_ms\":"
           + std::to_string(at.newest_ms) + ",\"refused\":{" + strings::join(at.refused, ",", refusal) + "}}";
  };
  return '[' + strings::join(positions, ",", entry) + ']';
}

result<sink_positions> decode_sink_positions(std::string_view json) {
  const auto entries = schema::json::parse(json, schema::json::input::record);
  if (!entries || !entries->is(schema::json::kind::array))
    return fail(errc::malformed, "the positions are not a JSON array");
  sink_positions positions;
  for (const auto& entry : entries->items) {
    auto decoded = decode_sink_position(entry);
    if (!decoded)
      return fail(errc::malformed, "a position lacks a member, or has an invalid one");
    positions.insert(std::move(*decoded));
  }
  return positions;
}

std::string rewound_input_problem(const sink_partition& input, const sink_position& in_database,
                                  const std::string& actor) {
  return "the database has " + input.to_string() + " up to offset " + std::to_string(in_database.next)
         + ", but the topic or the actor's offsets were restored or moved to an earlier position. Run `troupe actor "
           "reset "
         + actor + " --keep-offsets` to write from there, or leave out --keep-offsets to write all input again";
}

std::optional<std::string> sink_position_problem(const sink_positions& in_database,
                                                 const std::map<sink_partition, sink_commit>& in_troupe,
                                                 const std::string& actor) {
  std::vector<std::string> rewinds;
  for (const auto& [input, committed] : in_troupe) {
    const auto found = in_database.find(input);
    const auto position = found != in_database.end() ? found->second : sink_position{};
    if (committed.offset < position.first)
      return rewound_input_problem(input, position, actor);
    if (position.next < committed.written && position.next < committed.offset)
      rewinds.push_back("`troupe group reset-offsets " + actor + " --topic " + input.topic + " --partition "
                        + std::to_string(input.partition) + " --to " + std::to_string(position.next) + "`");
  }
  return rewinds.empty() ? std::nullopt : std::optional{lost_rows_problem(std::move(rewinds), actor)};
}

} // namespace troupe::postgres
