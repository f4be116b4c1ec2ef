#include "runtime/postgres/source_state.hpp"

#include "runtime/base/strings.hpp"

#include <nlohmann/json.hpp>

namespace troupe::postgres {

namespace {

using stored_json = nlohmann::json;

std::string dump_state(const stored_json& state) {
  return state.dump(-1, ' ', false, stored_json::error_handler_t::replace);
}

lsn stored_lsn(const stored_json& text) { return parse_lsn(text.get<std::string>()).value(); }

template <class Read>
auto read_state(std::string_view text, Read read) -> result<decltype(read(stored_json{}))> {
  try {
    return read(stored_json::parse(text));
  } catch (const std::exception&) { // its text could quote a key
    return fail(errc::malformed, "the stored state is not that of a postgres_source");
  }
}

/// FNV-1a. It must never change, because a reset finds its slot by it.
std::string slot_hash(std::string_view text) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const auto c : text)
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  std::string bytes;
  for (auto shift = 56; shift >= 0; shift -= 8)
    bytes += static_cast<char>(hash >> shift);
  return strings::hex(bytes);
}

} // namespace

std::string encode_state(const source_state& state) {
  stored_json stored{{"slot", state.slot},
                     {"former_slot", state.former_slot},
                     {"system_id", state.system_id},
                     {"timeline", state.timeline},
                     {"claims", state.claims}};
  if (const auto& at = state.position)
    stored["position"] = {
        {"commit", lsn_text(at->commit)}, {"changes", at->changes}, {"is_after_tombstone", at->is_after_tombstone}};
  return dump_state(stored);
}

std::string encode_state(const table_state& state) {
  auto ranges = stored_json::array();
  for (const auto& range : state.copied.ranges) {
    ranges.push_back({{"snapshot", lsn_text(range.snapshot)}});
    if (range.last_key)
      ranges.back()["last_key"] = *range.last_key;
  }
  return dump_state({{"oid", state.id.value()},
                     {"key", state.key_signature},
                     {"membership", state.membership},
                     {"has_gap", state.has_gap},
                     {"copied", ranges}});
}

result<source_state> decode_source_state(std::string_view text) {
  return read_state(text, [](const stored_json& stored) {
    source_state state{.slot = stored.at("slot"),
                       .former_slot = stored.at("former_slot"),
                       .system_id = stored.at("system_id"),
                       .timeline = stored.at("timeline"),
                       .claims = stored.at("claims")};
    if (const auto at = stored.find("position"); at != stored.end())
      state.position = stream_position{stored_lsn(at->at("commit")), at->at("changes"), at->at("is_after_tombstone")};
    return state;
  });
}

result<table_state> decode_table_state(std::string_view text) {
  return read_state(text, [](const stored_json& stored) {
    table_state state{.id = oid{stored.at("oid").get<std::uint32_t>()},
                      .key_signature = stored.at("key"),
                      .membership = stored.at("membership"),
                      .has_gap = stored.at("has_gap")};
    for (const auto& range : stored.at("copied")) {
      state.copied.ranges.push_back({.snapshot = stored_lsn(range.at("snapshot"))});
      if (range.contains("last_key"))
        state.copied.ranges.back().last_key = range.at("last_key").get<key_values>();
    }
    return state;
  });
}

std::string slot_name(std::string_view cluster_id, std::string_view actor) {
  constexpr std::size_t shown_max_bytes = 39; // the whole name may have 63
  auto shown = strings::lower(actor.substr(0, shown_max_bytes));
  std::ranges::replace_if(
      shown, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); }, '_');
  return "troupe_" + shown + '_' + slot_hash(std::string{cluster_id}.append("/").append(actor));
}

} // namespace troupe::postgres
