// `config check`, a node, `up` and `plan` refuse the same files, with the same message.
#define CAF_SUITE file_checks

#include "cli/command_line.hpp"
#include "tests/unit/cli/temporary_file.hpp"

#include "caf/test/unit_test.hpp"

#include <sstream>

namespace {

/// The exit code and the error stream.
std::pair<int, std::string> run(std::vector<std::string> arguments) {
  std::ostringstream out;
  std::ostringstream err;
  auto code = troupe::command::run_command_line(std::move(arguments), {out, err});
  return {code, err.str()};
}

std::string topic(const std::string& name, const std::string& more = {}) {
  return "[[topic]]\nname = '" + name + "'\n" + more;
}

std::string copy_actor(const std::string& name, const std::string& output, const std::string& more = {}) {
  return "[[actor]]\nname = '" + name + "'\ntype = 'copy'\ninputs = ['in']\noutputs = ['" + output + "']\n" + more;
}

void check_refused(const std::string& text, const std::string& expected, bool needs_cluster_to_plan = false) {
  const temporary_file file{text};
  auto [code, message] = run({"config", "check", file.path()});
  CAF_MESSAGE(message);
  CAF_CHECK_EQUAL(code, 1);
  CAF_REQUIRE(message.find(expected) != message.npos);
  for (const std::string command : {"node", "up", "plan", "apply"})
    if (!needs_cluster_to_plan || command == "node" || command == "up")
      CAF_CHECK_EQUAL(run({command, file.path()}), std::pair(2, message));
}

} // namespace

CAF_TEST(topics that the controller would refuse) {
  for (const auto* name : {"Order Events",
                           "bestell\xC3\xBC"
                           "bersicht",
                           "..", "__cluster_metadata"})
    check_refused(topic(name), "invalid topic name at line 2, column 8 of /");
  check_refused(topic("a.b") + topic("a_b"), "invalid topic name at line 4");
  check_refused(topic("a", "min.compaction.lag.ms = '2h'\nmax.compaction.lag.ms = '1h'\n"),
                "topic 'a' is invalid at line 3");
  std::string large;
  for (const auto* name : {"a", "b", "c", "d", "e"})
    large += topic(name, "partitions = 20000\n");
  CAF_CHECK_EQUAL(run({"config", "check", temporary_file{large}.path()}).first, 0);
  check_refused(large + topic("f"), "raises the number of partitions to 100001 at line 16");
}

CAF_TEST(actors that would fail once they run) {
  check_refused(copy_actor("a", "b-changelog") + copy_actor("b", "out"), "writes to topic 'b-changelog' at line 5");
  check_refused(copy_actor("a", "out", "dead_letter_topic = 'b-changelog'\n") + copy_actor("b", "out"),
                "writes to topic 'b-changelog' at line 6");
  check_refused(copy_actor("a", "__consumer_offsets"), "writes to topic '__consumer_offsets' at line 5");
  check_refused(copy_actor("a", "out", "mode = 'queue'\n") + copy_actor("a-instances", "out"),
                "would share a group at line 8");
}

CAF_TEST(a queue must fit the limits of the brokers) {
  auto queue = copy_actor("a", "out", "mode = 'queue'\n");
  check_refused(queue + "instances = 300\n", "queue 'a' has instances = 300 at line 7", true);
  check_refused(queue + "max_attempts = 11\n", "queue 'a' has max_attempts = 11 at line 7", true);
  const temporary_file raised{"group_share_max_size = 300\n" + queue + "instances = 300\n"};
  CAF_CHECK_EQUAL(run({"config", "check", raised.path()}).first, 0);
}

CAF_TEST(what only a running cluster may have is a warning) {
  const temporary_file file{"[[node]]\n" + topic("in") + copy_actor("a", "gone")};
  auto [code, message] = run({"config", "check", file.path()});
  CAF_CHECK_EQUAL(code, 0);
  CAF_CHECK(message.find("warning: actor 'a' uses the missing topic 'gone' at line 8") != message.npos);
  CAF_CHECK_EQUAL(run({"config", "check", "--strict", file.path()}).first, 1);
}

CAF_TEST(a file that never ends) {
  CAF_CHECK_EQUAL(run({"config", "check", "/dev/zero"}).second,
                  "troupe: cannot read /dev/zero: it is larger than 4 MiB\n");
}
