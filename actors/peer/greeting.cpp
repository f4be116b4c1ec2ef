#include "actors/peer/greeting.hpp"

#include "runtime/base/cursor.hpp"
#include <troupe/check.hpp>

#include <algorithm>

namespace troupe::peer {

namespace {

constexpr std::uint32_t greeting_magic = 0x54725065; // "TrPe"

enum class frame_kind : std::uint8_t { greeting = 1, verdict = 2, commit = 3, channel = 4 };

constexpr std::uint16_t frame_version = 5;
/// Still that of a commit. Any other frame of this version is from 0.1.0, which announces no protocol range.
constexpr std::uint16_t first_frame_version = 4;

constexpr std::uint16_t version_of(frame_kind kind) {
  return kind == frame_kind::commit ? first_frame_version : frame_version;
}

/// Nobody's sentence or name is longer; what is gets cut, so that a frame always fits.
constexpr std::size_t text_max_bytes = 256;
constexpr std::string_view expected_cluster_feature = "cluster=";
static_assert(3 * text_max_bytes + 64 <= greeting_max_bytes);

void put_text(write_cursor& out, std::string_view text) {
  text = text.substr(0, text_max_bytes);
  out.number(static_cast<std::uint16_t>(text.size()));
  out.put(text);
}

std::string take_bytes(read_cursor& in) {
  auto size = in.number<std::uint16_t>();
  if (size > text_max_bytes)
    in.fail();
  return std::string{in.take(in.ok() ? size : 0)};
}

/// Ends up in logs: without what would break their lines.
std::string take_text(read_cursor& in) {
  auto text = take_bytes(in);
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

void put_range(write_cursor& out, metadata::version_range range) {
  out.number(range.min);
  out.number(range.max);
}

metadata::version_range take_range(read_cursor& in) {
  metadata::version_range range{in.number<std::int16_t>(), in.number<std::int16_t>()};
  if (range.min < 0 || range.min > range.max)
    in.fail();
  return range;
}

void put_versions(write_cursor& out, const peer_versions& versions) {
  put_range(out, versions.protocol);
  out.number(static_cast<std::uint8_t>(versions.features.size()));
  for (auto& [feature, range] : versions.features) {
    put_text(out, feature);
    put_range(out, range);
  }
}

peer_versions take_versions(read_cursor& in) {
  peer_versions versions{take_range(in), {}};
  for (auto left = in.number<std::uint8_t>(); left > 0 && in.ok(); --left) {
    auto feature = take_text(in);
    versions.features[feature] = take_range(in);
  }
  return versions;
}

/// In the format of a CAF 0.17 node id: its type, a process id, and a host id of 20 bytes. Neither id may be zero.
void put_machine_id(write_cursor& out, const greeting& from) {
  constexpr std::uint64_t default_type = 0x3e9aab9bac79; // caf::atom("default")
  std::vector<char> id;
  write_cursor fields{id};
  fields.number(default_type);
  fields.number(std::uint32_t{1});
  fields.number(std::uint64_t{1});
  fields.number(from.node.value());
  fields.number(from.incarnation.value());
  put_text(out, {id.data(), id.size()});
}

void put_greeting(write_cursor& out, const greeting& from) {
  out.number(from.node.value());
  out.number(from.wanted.value());
  out.number(from.incarnation.value());
  out.number(from.session);
  put_text(out, from.cluster_id);
  put_machine_id(out, from);
  auto versions = from.versions;
  if (!from.expected_cluster.empty())
    versions.features[std::string{expected_cluster_feature} + from.expected_cluster] = {0, 0};
  put_versions(out, versions);
}

greeting take_greeting(read_cursor& in) {
  greeting from;
  from.node = node_id{in.number<std::int32_t>()};
  from.wanted = node_id{in.number<std::int32_t>()};
  from.incarnation = peer_incarnation{in.number<std::uint64_t>()};
  from.session = in.number<std::uint64_t>();
  from.cluster_id = take_text(in);
  take_bytes(in); // machine_id
  from.versions = take_versions(in);
  std::erase_if(from.versions.features, [&](const auto& feature) {
    const auto is_cluster = feature.first.starts_with(expected_cluster_feature);
    if (is_cluster)
      from.expected_cluster = feature.first.substr(expected_cluster_feature.size());
    return is_cluster;
  });
  return from;
}

/// An empty frame of this kind, to be finished with `seal`.
std::vector<char> begin_frame(frame_kind kind) {
  std::vector<char> frame;
  write_cursor out{frame};
  out.number(std::uint32_t{0});
  out.number(greeting_magic);
  out.number(version_of(kind));
  out.number(static_cast<std::uint8_t>(kind));
  return frame;
}

std::vector<char> seal(std::vector<char> frame) {
  auto size = frame.size() - greeting_frame_header_bytes;
  CHECK(size <= greeting_max_bytes);
  store_be(frame.data(), static_cast<std::uint32_t>(size));
  return frame;
}

result<frame_kind> take_kind(read_cursor& in) {
  if (in.number<std::uint32_t>() != greeting_magic)
    return fail(errc::malformed, "the data received is not a Troupe peer handshake");
  const auto version = in.number<std::uint16_t>();
  const auto kind = static_cast<frame_kind>(in.number<std::uint8_t>());
  if (!in.ok())
    return fail(errc::malformed, "the handshake message is truncated");
  if (version == version_of(kind))
    return kind;
  if (version == first_frame_version)
    return fail(errc::unsupported_version, outdated_release("it"));
  return fail(errc::unsupported_version, "it speaks version " + std::to_string(version)
                                             + " of the handshake, this node version "
                                             + std::to_string(version_of(kind)));
}

std::unexpected<error> unexpected_frame() { return fail(errc::malformed, "unexpected handshake message"); }

bool well_formed(const read_cursor& in, const greeting& from) {
  return in.ok() && in.remaining() == 0 && from.node.value() >= 0;
}

} // namespace

std::vector<char> encode(const greeting& from) {
  auto frame = begin_frame(from.channel > 0 ? frame_kind::channel : frame_kind::greeting);
  write_cursor out{frame};
  if (from.channel > 0)
    out.number(from.channel);
  put_greeting(out, from);
  return seal(std::move(frame));
}

std::vector<char> encode(const verdict& from) {
  auto frame = begin_frame(frame_kind::verdict);
  write_cursor out{frame};
  out.number(static_cast<std::uint8_t>(from.code));
  put_text(out, from.sentence);
  put_greeting(out, from.mine);
  return seal(std::move(frame));
}

std::vector<char> encode_commit() { return seal(begin_frame(frame_kind::commit)); }

std::string outdated_release(std::string_view node) {
  const std::string previous{peer_protocol::release_of_lowest};
  return std::string{node} + " runs a release before " + previous + ": upgrade it to " + previous
         + " first, or stop all nodes and start them with this release";
}

result<std::size_t> body_size(std::string_view frame_header) {
  CHECK(frame_header.size() == greeting_frame_header_bytes);
  auto size = load_be<std::uint32_t>(frame_header.data());
  if (frame_header.starts_with("\x16\x03"))
    return fail(errc::malformed, "it speaks TLS, and this node does not (peer TLS is not configured here)");
  if (frame_header.starts_with("\x15\x03"))
    return fail(errc::malformed, "it wants TLS, and this node does not speak it (peer TLS is not configured here)");
  if (size > greeting_max_bytes)
    return fail(errc::too_large, "the data received is not a Troupe peer handshake");
  return std::size_t{size};
}

result<greeting> decode_greeting(std::string_view body) {
  read_cursor in{body};
  auto kind = take_kind(in);
  if (!kind)
    return fail(std::move(kind));
  auto channel = *kind == frame_kind::channel ? in.number<std::uint8_t>() : std::uint8_t{0};
  if (*kind != frame_kind::greeting && channel == 0)
    return unexpected_frame();
  auto from = take_greeting(in);
  from.channel = channel;
  if (!well_formed(in, from))
    return fail(errc::malformed, "malformed handshake message");
  return from;
}

result<verdict> decode_verdict(std::string_view body) {
  read_cursor in{body};
  auto kind = take_kind(in);
  if (!kind)
    return fail(std::move(kind));
  if (*kind != frame_kind::verdict)
    return unexpected_frame();
  verdict said;
  auto code = in.number<std::uint8_t>();
  said.code = static_cast<verdict_code>(std::min(code, static_cast<std::uint8_t>(verdict_code::refused)));
  said.sentence = take_text(in);
  said.mine = take_greeting(in);
  if (!well_formed(in, said.mine))
    return fail(errc::malformed, "malformed handshake response");
  return said;
}

result<void> decode_commit(std::string_view body) {
  read_cursor in{body};
  auto kind = take_kind(in);
  if (!kind)
    return fail(std::move(kind));
  if (*kind != frame_kind::commit || in.remaining() != 0)
    return unexpected_frame();
  return {};
}

} // namespace troupe::peer
