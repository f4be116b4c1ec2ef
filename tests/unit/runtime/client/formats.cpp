#define CAF_SUITE client_formats
#include "caf/test/unit_test.hpp"

#include "runtime/client/consumer_protocol.hpp"
#include "runtime/client/stream_head.hpp"

using namespace troupe;
using namespace troupe::client;
using namespace std::string_view_literals;

namespace {

constexpr auto two_topics = "\0\1\0\0\0\2"
                            "\0\1a\0\0\0\2\0\0\0\0\0\0\0\3"
                            "\0\1b\0\0\0\0"
                            "\xff\xff\xff\xff"sv;

const partition_set of_two_topics{{"a", partition_id{0}}, {"a", partition_id{3}}};

} // namespace

CAF_TEST(an assignment is read and written) {
  CAF_CHECK(read_assignment(two_topics).value().partitions == of_two_topics);
  CAF_CHECK(read_assignment("").value().partitions.empty());
  auto again = read_assignment(write_assignment({of_two_topics, "data"}).view()).value();
  CAF_CHECK(again.partitions == of_two_topics && again.user_data == "data");
}

CAF_TEST(other bytes are no assignment) {
  for (std::size_t size = 1; size < two_topics.size() - 4; ++size)
    CAF_CHECK(!read_assignment(two_topics.substr(0, size)));
  CAF_CHECK(!read_assignment("anything that a group of another kind may put here"));
  CAF_CHECK(!read_assignment("\0\1\x7f\xff\xff\xff\0\0\x7f\xff\xff\xff"sv));
}

CAF_TEST(subscriptions of older and newer versions are read) {
  const member_subscription mine{{}, {}, {"x", "why"}, "data", of_two_topics, 9};
  std::string text{write_subscription(mine).view()};
  auto read = read_subscription(text + "what newer versions add").value();
  CAF_CHECK(read.topics == mine.topics && read.owned == mine.owned && read.user_data == "data" && read.generation == 9);
  CAF_CHECK(!read_subscription(text.substr(0, 8)));
  CAF_CHECK(read_subscription("\0\0\0\0\0\1\0\1x\xff\xff\xff\xff"sv).value().topics.contains("x"));
  CAF_CHECK(read_subscription("\0\1\0\0\0\1\0\1x\0\0\0\0"sv).value().topics.contains("x"));
}

CAF_TEST(a stream head is read and written) {
  const stream_head head{2, true, 1ULL << 40, 7, 4'096, false, "::1", "User:CN=a b"};
  auto data = write_stream_head(head);
  CAF_CHECK(read_stream_head(data.view()).value() == head);
  CAF_CHECK(!read_stream_head(data.view().substr(0, 26)));
}
