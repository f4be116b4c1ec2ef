// Writes a greeting for each name:  hello_producer 127.0.0.1:9092 alice bob
#include <troupe/troupe.hpp>

#include <iostream>

int main(int argc, char** argv) {
  troupe::cluster cluster{argc > 1 ? argv[1] : "127.0.0.1:9092"};
  troupe::producer producer{cluster, {.allow_auto_create_topics = true}};
  for (int i = 2; i < argc; ++i)
    producer.send("greetings", argv[i], "Hello, " + std::string{argv[i]} + "!", [name = argv[i]](auto& written) {
      if (written)
        std::cout << name << ": partition " << written->partition << ", offset " << written->offset << '\n';
    });
  return troupe::exit_status(producer.flush());
}
