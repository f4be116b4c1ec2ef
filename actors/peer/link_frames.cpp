#include "actors/peer/link_frames.hpp"

#include "runtime/base/cursor.hpp"

namespace troupe::peer {

namespace {

constexpr std::uint8_t hello_with_channels_kind = 4;

} // namespace

bytes encode_frame_header(const link_frame& frame) {
  thread_local std::vector<char> header;
  header.clear();
  write_cursor out{header};
  out.number(std::uint32_t{0});
  auto channels = std::holds_alternative<hello>(frame) ? std::get<hello>(frame).channels : std::uint8_t{0};
  out.number(channels > 0 ? hello_with_channels_kind : static_cast<std::uint8_t>(frame.index()));
  out.number(std::visit([](const auto& any) { return any.session; }, frame));
  std::size_t content_bytes = 0;
  if (const auto* part = std::get_if<piece>(&frame)) {
    out.number(part->service);
    out.number(part->head_size);
    out.number(part->message_size);
    content_bytes = part->content.size();
  } else if (const auto* granted = std::get_if<credit>(&frame)) {
    out.number(granted->urgent_bytes);
    out.number(granted->bulk_bytes);
  } else if (const auto* beat = std::get_if<heartbeat>(&frame)) {
    out.number(beat->sent_ns);
    out.number(static_cast<std::uint8_t>(beat->is_answer));
  } else if (channels > 0) {
    out.number(channels);
  }
  out.number_at(0, static_cast<std::uint32_t>(header.size() - sizeof(std::uint32_t) + content_bytes));
  return bytes::copy_of({header.data(), header.size()});
}

result<link_frame> decode_frame(const bytes& body) {
  read_cursor in{body.view()};
  auto kind = in.number<std::uint8_t>();
  auto session = in.number<std::uint64_t>();
  auto whole = [&](auto frame) -> result<link_frame> {
    if (!in.ok() || in.remaining() > 0)
      return fail(errc::malformed, "a frame of kind " + std::to_string(kind) + " has the wrong size");
    return link_frame{std::move(frame)};
  };
  switch (kind) {
  case 0:
    return whole(hello{session});
  case 1: {
    piece part{session, in.number<std::uint8_t>(), in.number<std::uint32_t>(), in.number<std::uint32_t>(), {}};
    part.content.parts.push_back(body.slice(in.position(), in.remaining()));
    in.take(in.remaining());
    return whole(std::move(part));
  }
  case 2:
    return whole(credit{session, in.number<std::uint64_t>(), in.number<std::uint64_t>()});
  case 3:
    return whole(heartbeat{session, in.number<std::int64_t>(), in.number<std::uint8_t>() != 0});
  case hello_with_channels_kind:
    if (auto channels = in.number<std::uint8_t>(); channels > 0)
      return whole(hello{session, channels});
    return fail(errc::malformed, "a hello frame without its number of channels");
  default:
    return fail(errc::malformed, "a frame of the unknown kind " + std::to_string(kind));
  }
}

} // namespace troupe::peer
