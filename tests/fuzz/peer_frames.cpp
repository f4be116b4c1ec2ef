// Frames on a peer link. Whatever decodes must survive a round trip.
#include "actors/peer/link_frames.hpp"
#include "tests/fuzz/fuzz.hpp"

using namespace troupe;
using namespace troupe::peer;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto body = bytes::copy_of(fuzz::input{data, size}.rest());
  auto frame = decode_frame(body);
  if (!frame)
    return 0;
  auto header = encode_frame_header(*frame);
  std::string again{header.view().substr(sizeof(std::uint32_t))};
  if (auto* part = std::get_if<piece>(&*frame))
    again += part->content.parts.at(0).view();
  CHECK(again.size() == size);
  CHECK(encode_frame_header(decode_frame(bytes::copy_of(again)).value()) == header);
  return 0;
}
