#include "runtime/tier/manifest.hpp"

#include "runtime/tier/framing.hpp"

#include <algorithm>

namespace troupe::tier {

namespace {

constexpr std::string_view manifest_magic = "TRPLIST";
constexpr std::string_view page_magic = "TRPPAGE";
constexpr std::string_view head_magic = "TRPHEAD";
constexpr std::uint64_t part_max_bytes = std::uint64_t{1} << 44;

void write_text(write_cursor& out, std::string_view text) {
  out.uvarint(static_cast<std::uint32_t>(text.size()));
  out.put(text);
}

std::string read_text(read_cursor& in) { return std::string{in.take(in.uvarint())}; }

void write_history(write_cursor& out, const metadata::tier_history& history) {
  out.uvarint(static_cast<std::uint32_t>(history.writers.size()));
  for (const auto& [token, first_sequence] : history.writers) {
    out.number(token.value());
    out.number(first_sequence);
  }
  out.number(history.unchecked_epoch.value());
  out.number(history.checked_sequence);
  out.number(static_cast<std::uint8_t>(history.is_adopted));
}

metadata::tier_history read_history(read_cursor& in) {
  metadata::tier_history history;
  for (auto count = in.uvarint(); count > 0 && in.ok(); --count) {
    auto& one = history.writers.emplace_back();
    read_named(in, one.token);
    one.first_sequence = in.number<std::uint64_t>();
  }
  read_named(in, history.unchecked_epoch);
  history.checked_sequence = in.number<std::uint64_t>();
  history.is_adopted = in.number<std::uint8_t>() != 0;
  return history;
}

void write_parts(write_cursor& out, std::span<const part> parts) {
  out.uvarint(static_cast<std::uint32_t>(parts.size()));
  for (const auto& one : parts) {
    out.number(static_cast<std::uint8_t>(one.is_page));
    out.uvarint(one.folder);
    out.number(one.id.sequence);
    out.number(one.id.epoch.value());
    out.number(one.id.nonce);
    for (auto number : {one.base.value(), one.end.value(), one.max_timestamp.value(), one.uploaded_at.value()})
      out.number(number);
    out.number(one.data_bytes);
    out.number(one.footer_bytes);
  }
}

part_list read_parts(read_cursor& in, std::size_t folders) {
  part_list parts;
  for (auto count = in.uvarint(); count > 0 && in.ok(); --count) {
    part one;
    one.is_page = in.number<std::uint8_t>() != 0;
    one.folder = in.uvarint();
    one.id.sequence = in.number<std::uint64_t>();
    read_named(in, one.id.epoch);
    one.id.nonce = in.number<std::uint64_t>();
    read_named(in, one.base);
    read_named(in, one.end);
    read_named(in, one.max_timestamp);
    read_named(in, one.uploaded_at);
    one.data_bytes = in.number<std::uint64_t>();
    one.footer_bytes = in.number<std::uint32_t>();
    auto follows = parts.empty() ? one.base >= offset{0} : one.base == parts.back().end;
    if (!follows || one.end <= one.base || one.folder >= folders || one.data_bytes > part_max_bytes
        || std::min(one.max_timestamp, one.uploaded_at) < no_timestamp || one.is_page != (one.footer_bytes == 0))
      in.fail();
    parts.push_back(one);
  }
  return parts;
}

} // namespace

std::string manifest::key_of(const part& one) const {
  return object_key(folders.at(one.folder), one.id, one.is_page ? page_suffix : data_suffix);
}

std::optional<bool> manifest::outcome_of(producer_id producer, offset first) const {
  auto found = std::ranges::find(unfinished, producer, &unfinished_transaction::producer);
  return found != unfinished.end() && found->first == first ? std::optional{found->commits} : std::nullopt;
}

std::span<const part> parts_from(std::span<const part> parts, offset from) {
  return {std::ranges::upper_bound(parts, from, {}, &part::end), parts.end()};
}

part summary_of(std::span<const part> parts) {
  part all{.is_page = true, .base = parts.front().base, .end = parts.back().end};
  for (const auto& one : parts) {
    all.max_timestamp = std::max(all.max_timestamp, one.max_timestamp);
    all.uploaded_at = std::max(all.uploaded_at, one.uploaded_at);
    all.data_bytes += one.data_bytes;
  }
  return all;
}

bytes encode_manifest(const manifest& of) {
  auto write = [&](write_cursor& out) {
    out.uvarint(static_cast<std::uint32_t>(of.folders.size()));
    for (const auto& folder : of.folders)
      write_text(out, folder);
    write_parts(out, of.parts);
    out.uvarint(static_cast<std::uint32_t>(of.epochs.size()));
    for (const auto& [epoch, start] : of.epochs) {
      out.number(epoch.value());
      out.number(start.value());
    }
    out.number(of.compacted_end.value());
    for (const auto& [producer, epoch, first, commits] : of.unfinished) {
      out.number(producer.value());
      out.number(epoch.value());
      out.number(first.value());
      out.number(static_cast<std::uint8_t>(commits));
    }
  };
  return encode_framed(manifest_magic, write, !of.unfinished.empty());
}

result<manifest> decode_manifest(std::string_view data) {
  manifest found;
  auto read = [&](read_cursor& in) {
    for (auto count = in.uvarint(); count > 0 && in.ok(); --count)
      if (!is_partition_folder(found.folders.emplace_back(read_text(in))))
        in.fail();
    found.parts = read_parts(in, found.folders.size());
    storage::epoch_start last{no_leader_epoch, no_offset};
    for (auto count = in.uvarint(); count > 0 && in.ok(); --count) {
      auto& next = found.epochs.emplace_back();
      read_named(in, next.epoch);
      read_named(in, next.start);
      if (next.epoch <= last.epoch || next.start <= last.start)
        in.fail();
      last = next;
    }
    read_named(in, found.compacted_end);
    while (in.ok() && in.remaining() > 0) {
      auto& one = found.unfinished.emplace_back();
      read_named(in, one.producer);
      read_named(in, one.epoch);
      read_named(in, one.first);
      one.commits = in.number<std::uint8_t>() != 0;
    }
  };
  return decode_framed(manifest_magic, data, read).transform([&] { return std::move(found); });
}

bytes encode_page(std::span<const part> objects) {
  return encode_framed(page_magic, [&](write_cursor& out) { write_parts(out, objects); });
}

result<part_list> decode_page(std::string_view data, const part& entry, std::size_t folders) {
  part_list found;
  auto read = [&](read_cursor& in) {
    found = read_parts(in, folders);
    if (found.empty() || std::ranges::any_of(found, &part::is_page) || found.front().base != entry.base
        || found.back().end != entry.end)
      in.fail();
  };
  return decode_framed(page_magic, data, read).transform([&] { return std::move(found); });
}

bytes encode_head(const metadata::tier_state& state) {
  const auto& history = state.history;
  auto has_history = history != metadata::tier_history{};
  auto write = [&](write_cursor& out) {
    out.number(static_cast<std::uint8_t>(state.kind));
    out.number(state.sequence);
    out.number(state.start.value());
    out.number(state.end.value());
    out.number(state.last_epoch.value());
    write_text(out, state.manifest);
    for (auto number : {state.size_bytes, state.max_timestamp.value(), state.uploaded_at.value()})
      out.number(number);
    if (has_history)
      write_history(out, history);
  };
  return encode_framed(head_magic, write, has_history);
}

result<metadata::tier_state> decode_head(std::string_view data) {
  metadata::tier_state found;
  auto read = [&](read_cursor& in) {
    found.kind = static_cast<metadata::tier_kind>(in.number<std::uint8_t>());
    found.sequence = in.number<std::uint64_t>();
    read_named(in, found.start);
    read_named(in, found.end);
    read_named(in, found.last_epoch);
    found.manifest = read_text(in);
    found.size_bytes = in.number<std::int64_t>();
    read_named(in, found.max_timestamp);
    read_named(in, found.uploaded_at);
    if (in.ok() && in.remaining() > 0)
      found.history = read_history(in);
    if (!found.is_valid())
      in.fail();
  };
  return decode_framed(head_magic, data, read).transform([&] { return std::move(found); });
}

} // namespace troupe::tier
