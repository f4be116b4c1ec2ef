#define CAF_SUITE incarnations
#include "caf/test/unit_test.hpp"

#include "runtime/worker/failures/incarnations.hpp"
#include "runtime/worker/instance/instance_offsets.hpp"

using namespace troupe;
using namespace troupe::worker;

namespace {

using numbers = std::set<std::int64_t>;

const client::named_partition input{"in", partition_id{0}};

/// What an instance of that incarnation commits after it has started with `commits`.
client::offset_map run_as(std::int64_t incarnation, const client::offset_map& commits) {
  instance_offsets offsets{"a-repartition"};
  offsets.load(commits, {input}, incarnation);
  offsets.move_to({{input, {offset{10}}}}, {}, nullptr);
  return {{input, {offset{10}, no_leader_epoch, to_metadata(offsets.mark(input, crash_tracker{{.max_attempts = 3}}))}}};
}

} // namespace

CAF_TEST(an actor that starts without offsets has only its own letters) {
  CAF_CHECK(incarnations_of(7, {"in"}, {}) == numbers{7});
  auto commits = run_as(7, {});
  commits[{"dead", partition_id{0}}] = {offset{3}};
  CAF_CHECK(incarnations_of(7, {"in"}, commits) == numbers{7});
}

CAF_TEST(the letters go with the offsets to each later definition) {
  CAF_CHECK((incarnations_of(8, {"in"}, run_as(7, {})) == numbers{7, 8}));
  CAF_CHECK((incarnations_of(9, {"in"}, run_as(8, run_as(7, {}))) == numbers{7, 8, 9}));
}

CAF_TEST(so do those of an older release) {
  const auto older = run_as(unrecorded_incarnation, {});
  CAF_CHECK_EQUAL(older.at(input).metadata, "");
  CAF_CHECK((incarnations_of(7, {"in"}, older) == numbers{unrecorded_incarnation, 7}));
  CAF_CHECK((incarnations_of(7, {"in"}, run_as(7, older)) == numbers{unrecorded_incarnation, 7}));
}

CAF_TEST(a commit has a bounded number of them) {
  client::offset_map commits;
  for (std::int64_t incarnation = 1; incarnation <= 100; ++incarnation)
    commits = run_as(incarnation, commits);
  const auto kept = parse_input_mark(commits.at(input).metadata).incarnations;
  CAF_CHECK(kept.size() == incarnations_max && kept.contains(100));
}
