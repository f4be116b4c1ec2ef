// native-member SERVER TOPIC ASSIGNOR: prints values as a member of the group named TOPIC, until SIGTERM. An assignor
// that it does not know selects the defaults.
#include <troupe/blocking.hpp>
#include <troupe/group_consumer.hpp>
#include <troupe/remote_cluster.hpp>

#include <csignal>
#include <iostream>

using namespace troupe;
using namespace troupe::client;

namespace {

batch_handler::behavior_type print_values(batch_handler::pointer self) {
  return {
      [self](const handed_batch& batch) {
        for (auto& one : batch.records)
          std::cout << *one.value << std::endl;
        self->send(batch.from, batch_done{batch.id});
      },
      [](const partition_notice&) {},
  };
}

} // namespace

int main(int argc, char** argv) {
  if (argc != 4)
    return 2;
  sigset_t terminate;
  sigemptyset(&terminate);
  sigaddset(&terminate, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &terminate, nullptr);
  remote::client_system_config config;
  caf::actor_system system{config};
  remote::remote_cluster cluster{system, {.servers = {argv[1]}}};
  group_options group{.group_id = argv[2], .topics = {argv[2]}};
  for (auto& known : {range_assignor(), round_robin_assignor(), cooperative_sticky_assignor()})
    if (known.name == argv[3]) {
      group.assignors = {known};
      group.heartbeat_interval_ms = 100;
    }
  auto consumer =
      spawn_group_consumer(system, cluster.access(), {group}, [](auto& s) { return s.spawn(print_values); });
  sigwaitinfo(&terminate, nullptr);
  auto closed = ask<consumer_closed>(cluster.access(), consumer.value(), close_consumer{});
  return closed && closed->what == errc::none ? 0 : 1;
}
