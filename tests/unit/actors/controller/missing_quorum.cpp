#define CAF_SUITE missing_quorum
#include "caf/test/unit_test.hpp"

#include "actors/controller/missing_quorum.hpp"

using namespace troupe;

namespace {

const std::vector three{node_id{1}, node_id{2}, node_id{3}};

bool advises(const std::string& text, const std::string& command) { return text.find(command) != std::string::npos; }

} // namespace

CAF_TEST(a lost majority names the missing and the wiped controllers) {
  CAF_CHECK_EQUAL(explain_missing_quorum({three, {node_id{2}}, true, true}, {node_id{1}, node_id{2}}),
                  "no quorum: it needs 2 of the controllers (nodes 1, 2, 3); cannot reach node 3; node 2 returned with "
                  "an empty disk; start node 3 or repair the network, which loses nothing; only if a majority is lost "
                  "for good, run `troupe recover` on a node that has its data");
}

CAF_TEST(recovery is not advised while a majority is connected) {
  CAF_CHECK(!advises(explain_missing_quorum({three, {}, true, true}, {node_id{1}, node_id{2}}), "troupe recover"));
}

CAF_TEST(bootstrap is advised only while no node reports a cluster) {
  CAF_CHECK(advises(explain_missing_quorum({three}, {node_id{1}}), "troupe bootstrap"));
  auto wiped = explain_missing_quorum({three, {}, false, true}, three);
  CAF_CHECK(advises(wiped, "troupe recover") && !advises(wiped, "troupe bootstrap"));
}
