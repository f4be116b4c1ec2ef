#define CAF_SUITE placement
#include "caf/test/unit_test.hpp"

#include "runtime/worker/placement/placement.hpp"

#include <algorithm>

using namespace troupe::worker;
using members = std::vector<std::size_t>;

CAF_TEST(each new member gets an even share and nothing else moves) {
  for (std::size_t count = 1; count < 20; ++count) {
    std::vector<instance_place> instances(count);
    for (std::size_t size = 1; size < 7; ++size) {
      auto placed = place_instances(instances, size, count);
      members load(size);
      for (std::size_t i = 0; i < count; ++i) {
        CAF_REQUIRE(placed[i] == instances[i].owner || placed[i] == size - 1);
        instances[i].owner = placed[i];
        ++load[placed[i]];
      }
      CAF_REQUIRE(std::ranges::max(load) - std::ranges::min(load) <= 1);
      CAF_REQUIRE(place_instances(instances, size, count) == placed);
    }
  }
}

CAF_TEST(pinned instances go to their member and the others even out the load) {
  CAF_CHECK_EQUAL(place_instances({{1, 0}, {1, 0}, {{}, 0}, {0, {}}}, 2, 0), (members{0, 0, 0, 1}));
}

CAF_TEST(the rotation spreads single instances) {
  for (std::size_t rotation = 0; rotation < 6; ++rotation)
    CAF_CHECK_EQUAL(place_instances({instance_place{}}, 3, rotation), members{rotation % 3});
}
