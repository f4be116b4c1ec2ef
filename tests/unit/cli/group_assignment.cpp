#define CAF_SUITE group_assignment

#include "cli/group/group_assignment.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe;
using namespace troupe::command;

namespace {

constexpr std::string_view two_topics{"\0\1\0\0\0\2"
                                      "\0\1a\0\0\0\2\0\0\0\0\0\0\0\3"
                                      "\0\1b\0\0\0\0"
                                      "\xff\xff\xff\xff",
                                      6 + 3 + 12 + 3 + 4 + 4};

} // namespace

CAF_TEST(what a member was given) {
  auto found = read_assignment(two_topics);
  CAF_REQUIRE(found);
  CAF_CHECK_EQUAL(found->size(), 2u);
  CAF_CHECK((found->at("a") == std::vector{partition_id{0}, partition_id{3}}));
  CAF_CHECK(found->at("b").empty());
  CAF_CHECK(read_assignment("")->empty());
}

CAF_TEST(what is no assignment is told from one) {
  for (std::size_t size = 1; size < two_topics.size() - 4; ++size)
    CAF_CHECK(!read_assignment(two_topics.substr(0, size)));
  CAF_CHECK(!read_assignment("anything that a group of another kind may put here"));
  CAF_CHECK(!read_assignment(std::string_view{"\0\1\x7f\xff\xff\xff\0\0\x7f\xff\xff\xff", 12}));
}
