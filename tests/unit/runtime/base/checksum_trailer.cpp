#define CAF_SUITE checksum_trailers
#include "caf/test/unit_test.hpp"

#include "runtime/base/checksum_trailer.hpp"

using namespace troupe;

CAF_TEST(the trailer covers every byte before it) {
  std::string content = "123456789";
  append_checksum_trailer(content);
  CAF_CHECK_EQUAL(content, "123456789\xe3\x06\x92\x83");
  CAF_CHECK(has_checksum_trailer(content + "rest", content.size()));
  for (std::size_t i = 0; i < content.size(); ++i) {
    auto damaged = content;
    damaged[i] ^= 1;
    CAF_CHECK(!has_checksum_trailer(damaged, content.size()));
    CAF_CHECK(!has_checksum_trailer(content.substr(0, i), content.size()));
    CAF_CHECK(!has_checksum_trailer(content, i));
  }
}
