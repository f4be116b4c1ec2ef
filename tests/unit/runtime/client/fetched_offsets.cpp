#define CAF_SUITE fetched_offsets

#include "runtime/client/fetched_offsets.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;

CAF_TEST(a partition with an error is not taken for one without a commit) {
  wire::offset_fetch_response single;
  single.topics = {{"orders", {}, {{0, 7, 2, "note", 0}, {1, -1, -1, {}, 0}, {2, -1, -1, {}, 88}}}};
  wire::offset_fetch_response batched;
  batched.groups = {{"billing", single.topics, 0}, {"denied", {}, 30}};
  for (const auto& response : {single, batched}) {
    const auto found = client::offsets_in(response).front();
    CAF_CHECK(
        (found.offsets == client::offset_map{{{"orders", partition_id{0}}, {offset{7}, leader_epoch{2}, "note"}}}));
    CAF_CHECK_EQUAL(found.errors.size(), 1u);
    CAF_CHECK_EQUAL(found.first_error_code(), 88);
  }
  CAF_CHECK_EQUAL(client::offsets_in(batched).at(1).group, "denied");
  CAF_CHECK_EQUAL(client::offsets_in(batched).at(1).first_error_code(), 30);
}
