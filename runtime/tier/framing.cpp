#include "runtime/tier/framing.hpp"

#include "runtime/base/checksum_trailer.hpp"

namespace troupe::tier {

namespace {

constexpr char frame_version = '1';
constexpr char extended_frame_version = '2';
constexpr std::size_t frame_checksum_bytes = 4;

} // namespace

bytes encode_framed(std::string_view magic, const std::function<void(write_cursor&)>& write, bool is_extended) {
  std::vector<char> raw;
  write_cursor out{raw};
  out.put(magic);
  out.number(is_extended ? extended_frame_version : frame_version);
  write(out);
  append_checksum_trailer(raw);
  return bytes::copy_of({raw.data(), raw.size()});
}

result<void> decode_framed(std::string_view magic, std::string_view data,
                           const std::function<void(read_cursor&)>& read) {
  if (data.size() <= magic.size() + frame_checksum_bytes || !data.starts_with(magic))
    return fail(errc::corrupt, "invalid header");
  auto covered = data.substr(0, data.size() - frame_checksum_bytes);
  if (!has_checksum_trailer(data, data.size()))
    return fail(errc::corrupt, "checksum mismatch");
  if (auto version = covered[magic.size()]; version != frame_version && version != extended_frame_version)
    return fail(errc::wrong_format, "a newer release wrote it");
  read_cursor in{covered.substr(magic.size() + 1)};
  read(in);
  if (!in.ok() || in.remaining() != 0)
    return fail(errc::corrupt, "invalid content at " + std::to_string(in.position()));
  return {};
}

} // namespace troupe::tier
