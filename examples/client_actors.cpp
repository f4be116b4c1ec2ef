// Writes a record and reads it back with the producer and consumer actors:  client_actors DIRECTORY
#include <troupe/blocking.hpp>
#include <troupe/consumer.hpp>
#include <troupe/embedded_node.hpp>
#include <troupe/producer.hpp>

#include <iostream>

namespace client = troupe::client;

client::batch_handler::behavior_type forwarder(client::batch_handler::pointer self, const caf::actor& parent) {
  return {
      [self, parent](const client::handed_batch& batch) {
        for (const auto& record : batch.records)
          caf::anon_send(parent, std::string{record.value.value_or("null")});
        self->send(batch.from, client::batch_done{batch.id});
      },
      [](const client::partition_notice&) {},
  };
}

int complain(const troupe::error& what) {
  std::cerr << what.message() << '\n';
  return 1;
}

int main(int argc, char** argv) {
  troupe::embedded_node node{{.data_directory = argc > 1 ? argv[1] : "troupe-data"}};
  if (auto started = node.start(); !started)
    return complain(started.error());
  const auto& cluster = node.access();
  caf::scoped_actor self{node.system()};

  auto producer = client::spawn_producer(node.system(), cluster, {.topic = "orders", .allow_auto_create_topics = true});
  if (!producer)
    return complain(producer.error());
  auto listener = caf::actor_cast<client::delivery_listener>(self);
  self->send(*producer, client::send_records{1, {client::make_record("alice", "3 apples")}, listener});
  client::delivery sent;
  self->receive([&](const client::delivery_report& report) { sent = report.deliveries.at(0); });
  if (auto closed = client::ask<client::producer_closed>(cluster, *producer, client::close_producer{}); !closed)
    return complain(closed.error());
  if (!sent.is_written())
    return complain(sent.what);

  auto make_handler = [parent = caf::actor{self}](caf::actor_system& system) {
    return system.spawn(forwarder, parent);
  };
  client::assignment wanted{"orders", sent.partition, client::start_point::at(sent.base_offset)};
  auto consumer = client::spawn_consumer(node.system(), cluster, {.assignments = {wanted}}, make_handler);
  if (!consumer)
    return complain(consumer.error());
  self->receive([&](const std::string& value) { std::cout << sent.base_offset.value() << ": " << value << '\n'; });
  auto closed = client::ask<client::consumer_closed>(cluster, *consumer, client::close_consumer{});
  return closed ? 0 : complain(closed.error());
}
