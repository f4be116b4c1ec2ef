// A durable log inside your own process, without a server or a socket:  embedded_node DIRECTORY
// It records each start in a topic and prints all of them.
#include <troupe/embedded_node.hpp>
#include <troupe/troupe.hpp>

#include <iostream>

#include <unistd.h>

int main(int argc, char** argv) {
  troupe::embedded_node node{{.data_directory = argc > 1 ? argv[1] : "troupe-data"}};
  if (auto started = node.start(); !started)
    return troupe::exit_status(started);

  troupe::cluster cluster{node.access()}; // from here on, the same as with a remote cluster
  troupe::producer producer{cluster, {.allow_auto_create_topics = true}};
  producer.send("starts", "process", ::getpid());
  if (auto written = producer.flush(); !written)
    return troupe::exit_status(written);

  int starts = 0;
  auto print = [&](const troupe::message& start) {
    std::cout << "start " << ++starts << ": process " << start.value<int>() << '\n';
  };
  auto read = cluster.consume({.topics = {"starts"}, .until_end = true}, print).wait();
  std::cout << "started " << starts << (starts == 1 ? " time\n" : " times\n");
  return troupe::exit_status(read);
}
