#define CAF_SUITE directory_locations
#include "caf/test/unit_test.hpp"

#include "runtime/directories/directory_paths.hpp"
#include "runtime/directories/replica_locations.hpp"

using namespace troupe;
using namespace troupe::directories;

namespace {

using spaces = std::vector<free_space>;

topic_partition log_number(std::int32_t n) { return {topic_id{{9}}, partition_id{n}}; }

replica_locations three_directories() {
  return replica_locations{{{"a", topic_id{{1}}}, {"b", topic_id{{2}}}, {"c d", topic_id{{3}}}}};
}

} // namespace

CAF_TEST(a new log goes where there is most room for each log) {
  auto all = three_directories();
  CAF_CHECK_EQUAL(all.choose(spaces{{5}, {90}, {70}}), 1u);
  all.settle(log_number(0), 1);
  CAF_CHECK_EQUAL(all.choose(spaces{{5}, {90}, {70}}), 2u);
  CAF_CHECK_EQUAL(all.choose(spaces{{5, true}, {90}, {8, true}}), 1u);
  all.fail(2, "broken");
  CAF_CHECK_EQUAL(all.choose(spaces{{5}, {90}, {70}}), 1u);
  CAF_CHECK_EQUAL(all.choose(spaces{{50}, {90}, {70}}), 0u);
}

CAF_TEST(the catalog decides between two logs of a partition) {
  auto before = three_directories();
  before.settle(log_number(0), 2);
  before.set_target(log_number(0), 1);
  auto stored = decode_catalog(encode_catalog(before.to_catalog()));
  CAF_REQUIRE(stored && *stored == before.to_catalog());
  auto after = three_directories();
  const std::vector<std::map<topic_partition, offset>> found{{{log_number(0), offset{9}}, {log_number(1), offset{1}}},
                                                             {{log_number(1), offset{5}}, {log_number(2), offset{3}}},
                                                             {{log_number(0), offset{2}}, {log_number(2), offset{4}}}};
  after.restore(*stored, found);
  CAF_CHECK(after.find(log_number(0)).home == 2 && after.find(log_number(0)).target == 1);
  CAF_CHECK_EQUAL(after.find(log_number(1)).home, 0u);
  CAF_CHECK_EQUAL(after.find(log_number(2)).home, 2u);
  CAF_CHECK(after.directories()[0].stale == std::set{log_number(0)});
  CAF_CHECK(after.directories()[1].stale == (std::set{log_number(1), log_number(2)}));
}

CAF_TEST(paths conflict only if one is or contains the other) {
  CAF_CHECK(!path_conflict({"/mnt/disk", "/mnt/disk2", "disk", "../disk"}));
  CAF_CHECK(path_conflict({"/mnt/disk", "/mnt//other/../disk/"}));
  CAF_CHECK(path_conflict({"/mnt/disk/inner", "/mnt/disk"}));
  CAF_CHECK(path_conflict({".", "inner"}));
}
