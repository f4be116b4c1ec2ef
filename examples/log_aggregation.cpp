// Follows log files into a topic, through their rotation, and counts the lines of each until LINES have arrived:
//
//     log_aggregation DIRECTORY LINES FILE...
//
// It shows a producer that several threads share. The built-in actor file_source also remembers its position.
#include <troupe/embedded_node.hpp>
#include <troupe/troupe.hpp>

#include <fstream>
#include <iostream>
#include <thread>

#include <sys/stat.h>

/// Reads a renamed file to its end before its successor. The key keeps the lines of one file in order.
void follow(const std::stop_token& stop, const std::string& path, troupe::producer& producer) {
  std::ifstream file;
  ino_t inode = 0;
  std::string line;
  for (; !stop.stop_requested(); std::this_thread::sleep_for(std::chrono::milliseconds{20})) {
    struct stat status {};
    auto is_replaced = ::stat(path.c_str(), &status) == 0 && status.st_ino != inode;
    file.clear();
    for (std::string part; std::getline(file, part);)
      if (line += part; !file.eof())
        producer.send("logs", path, std::exchange(line, {})); // waits if the node is slower than the file
    if (is_replaced) {
      if (!line.empty())
        producer.send("logs", path, std::exchange(line, {}));
      file = std::ifstream{path};
      inode = status.st_ino;
    }
    if (auto written = producer.flush(); !written)
      std::quick_exit(troupe::exit_status(written));
  }
}

int main(int argc, char** argv) {
  auto left = argc > 3 ? std::strtol(argv[2], nullptr, 10) : 0;
  if (left < 1) {
    std::cerr << "usage: log_aggregation DIRECTORY LINES FILE...\n";
    return 2;
  }
  troupe::embedded_node node{{.data_directory = argv[1]}};
  if (auto started = node.start(); !started)
    return troupe::exit_status(started);
  troupe::cluster cluster{node.access()};
  if (auto topic = troupe::admin_client{cluster}.await_topic("logs", true); !topic)
    return troupe::exit_status(troupe::fail(std::move(topic)));
  troupe::producer producer{cluster};
  std::vector<std::jthread> followers;
  for (int i = 3; i < argc; ++i)
    followers.emplace_back(follow, argv[i], std::ref(producer));

  std::map<std::string, int> counts;
  auto count = [&](const troupe::message& line, troupe::context& context) {
    ++counts[line.key<std::string>()];
    if (--left == 0)
      context.stop();
  };
  auto outcome = cluster.consume({.topics = {"logs"}}, count).run_until_signal();
  for (const auto& [file, lines] : counts)
    std::cout << file << ": " << lines << " lines\n";
  return troupe::exit_status(outcome);
}
