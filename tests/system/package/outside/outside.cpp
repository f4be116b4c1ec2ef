// What somebody else's project does with Troupe: a node inside of this process, a producer, a consumer, a test node,
// a Kafka request.
#include <troupe/check.hpp>
#include <troupe/consumer.hpp>
#include <troupe/embedded_node.hpp>
#include <troupe/kafka_messages.hpp>
#include <troupe/kafka_request.hpp>
#include <troupe/producer.hpp>
#include <troupe/remote_cluster.hpp>
#include <troupe/test_cluster.hpp>
#include <troupe/test_node.hpp>

#include <algorithm>
#include <cstdio>
#include <filesystem>

#include <caf/all.hpp>
#include <lua5.4/lua.hpp>

using namespace troupe;

namespace {

client::batch_handler::behavior_type reader(client::batch_handler::pointer self, caf::actor boss) {
  return {
      [=](const client::handed_batch& batch) {
        for (auto& record : batch.records)
          caf::anon_send(boss, std::string{record.value.value_or("")});
        self->send(batch.from, client::batch_done{batch.id});
      },
      [](const client::partition_notice&) {},
  };
}

bool produces_and_consumes(const std::string& folder) {
  embedded_node node{{.data_directory = folder}};
  if (!node.start())
    return false;
  caf::scoped_actor self{node.system()};
  auto producer =
      client::spawn_producer(node.system(), node.access(), {.topic = "t", .allow_auto_create_topics = true});
  auto consumer = client::spawn_consumer(node.system(), node.access(), {.assignments = {{.topic = "t"}}},
                                         [boss = caf::actor_cast<caf::actor>(self)](caf::actor_system& system) {
                                           return client::batch_handler{system.spawn(reader, boss)};
                                         });
  self->send(*producer, client::send_records{0, {client::make_record("hello")}, {}});
  std::string read;
  self->receive([&](const std::string& value) { read = value; });
  self->send_exit(*producer, caf::exit_reason::user_shutdown);
  self->send_exit(*consumer, caf::exit_reason::user_shutdown);
  return read == "hello" && node.stop();
}

bool tests_without_a_disk() {
  testing::test_node node;
  return node.create_topic("t") && node.write("t", {{"key", "value"}}) && node.records("t").size() == 1;
}

bool sends_a_kafka_request() {
  testing::test_node node;
  CHECK(node.create_topic("t"));
  const auto response =
      client::call<wire::metadata_response>(node.access(), client::destination::any_broker(), wire::metadata_request{});
  return response && std::ranges::any_of(response->topics, [](const auto& topic) { return topic.name == "t"; });
}

bool says_what_is_wrong() {
  caf::actor_system_config config;
  caf::actor_system system{config};
  remote::remote_cluster cluster{system, {.servers = {"nowhere"}}};
  return cluster.wait(std::chrono::milliseconds{1}).error() == errc::invalid_argument;
}

bool runs_a_script_beside_its_own_lua() {
  const std::unique_ptr<lua_State, decltype(&lua_close)> own{luaL_newstate(), lua_close};
  testing::test_cluster cluster{{.topology = R"(
    node = [{allow_scripts = true}]
    topic = [{name = "in"}]
    actor = [{name = "a", type = "lua", inputs = ["in"], options.script = "function handle(r, s) return {pcall(error)} end"}]
  )"}};
  return cluster.client().ask("a", "key", "").value_or("") == "[false]" && luaL_dostring(own.get(), "return 1") == 0;
}

} // namespace

int main() {
  auto folder = std::filesystem::temp_directory_path() / "troupe-outside";
  std::filesystem::remove_all(folder);
  auto passed = produces_and_consumes(folder) && tests_without_a_disk() && sends_a_kafka_request()
                && says_what_is_wrong() && runs_a_script_beside_its_own_lua();
  std::filesystem::remove_all(folder);
  std::puts(passed ? "ok" : "failed");
  return passed ? 0 : 1;
}
