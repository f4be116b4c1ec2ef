// Prints the greetings that the group "hello" has not read yet, and commits them:  hello_consumer 127.0.0.1:9092
#include <troupe/troupe.hpp>

#include <iostream>

int main(int argc, char** argv) {
  troupe::cluster cluster{argc > 1 ? argv[1] : "127.0.0.1:9092"};
  auto print = [](const troupe::message& greeting) {
    std::cout << greeting.offset() << "  " << greeting.key() << ": " << greeting.value() << std::endl;
  };
  auto job = cluster.consume({.group = "hello", .topics = {"greetings"}, .until_end = true}, print);
  return troupe::exit_status(job.run_until_signal());
}
