// avro-cases COUNT: prints what Troupe makes of the random cases of seeds 1 to COUNT, for AvroJudge.java to check.
// Each line has a kind, the seed and the kind's columns, separated by tabs. Payloads are in hexadecimal.
#include "runtime/schema/schema.hpp"
#include "tests/unit/runtime/schema_formats/random_avro.hpp"

#include <iostream>

using namespace troupe;
using namespace troupe::schema;

namespace {

void print_case(std::string_view kind, std::uint64_t seed, std::initializer_list<std::string_view> columns) {
  std::cout << kind << '\t' << seed;
  for (auto column : columns)
    std::cout << '\t' << column;
  std::cout << '\n';
}

std::string hexadecimal(std::string_view data) {
  std::string text;
  for (auto byte : data)
    text += {"0123456789abcdef"[(byte >> 4) & 15], "0123456789abcdef"[byte & 15]};
  return text;
}

schema_ptr print_schema(std::uint64_t seed, const std::string& text) {
  auto parsed = parse(format::avro, text);
  auto checked = parsed.and_then([](const schema_ptr& valid) { return valid->check_strictly(); });
  if (!checked) {
    print_case("invalid", seed, {text, checked.error().detail});
    return nullptr;
  }
  print_case("schema", seed, {text, (*parsed)->text(), (*parsed)->normalized()});
  return *parsed;
}

void print_pair(std::uint64_t seed) {
  random_source random{seed};
  auto [reader_text, writer_text] = schema_tests::random_avro_pair(random);
  auto reader = print_schema(seed, reader_text);
  auto writer = print_schema(seed, writer_text);
  if (!reader || !writer)
    return;
  auto is_compatible = can_read(*reader, *writer).empty();
  print_case(is_compatible ? "compatible" : "incompatible", seed, {reader_text, writer_text});
  auto json = schema_tests::random_avro_record(random, writer_text);
  // The payload of a schema that is only bytes follows Confluent, not Apache Avro.
  if (!json || writer->text() == "\"bytes\"" || reader->text() == "\"bytes\"")
    return;
  auto data = writer->encode(*json).value();
  print_case("record", seed,
             {writer_text, *json, hexadecimal(data), writer->decode(data, {.style = json_style::exact}).value()});
  auto evolved = writer->decode(data, {reader.get(), json_style::exact});
  // The verdict may rest on a union's branch from another namespace, while a reader takes the one with the full name.
  if (is_compatible && !evolved && !evolved.error().detail.ends_with("not UTF-8"))
    print_case("unreadable", seed, {reader_text, writer_text, hexadecimal(data), evolved.error().detail});
  else if (is_compatible && evolved)
    print_case("evolved", seed, {reader_text, writer_text, hexadecimal(data), *evolved});
}

void print_logical(std::uint64_t seed) {
  random_source random{seed};
  auto number = static_cast<std::int64_t>(random.next()) >> random.below(64);
  auto with = [](std::string_view attributes) {
    return parse(format::avro, "[{" + std::string{attributes} + "}]").value();
  };
  auto print = [&](std::string_view attributes, const std::string& json) {
    auto type = with(attributes);
    auto text = type->decode(type->encode(json).value()).value();
    print_case("logical", seed, {type->text(), hexadecimal(type->encode(text).value()), json, text});
  };
  print(R"("type":"int","logicalType":"date")", std::to_string(number % 700'000));
  print(R"("type":"long","logicalType":"time-micros")", std::to_string(random.below(86'400'000'000)));
  print(R"("type":"long","logicalType":"timestamp-millis")", std::to_string(number % 60'000'000'000'000));
  print(R"("type":"long","logicalType":"local-timestamp-micros")", std::to_string(number % 60'000'000'000'000'000));
  auto decimal = std::to_string(number) + "e" + std::to_string(static_cast<int>(random.below(12)) - 4);
  print(R"("type":"bytes","logicalType":"decimal","precision":30,"scale":4)", decimal);
  print(R"("type":"fixed","name":"F","size":14,"logicalType":"decimal","precision":30,"scale":4)", decimal);
  print(R"("type":"bytes","logicalType":"big-decimal")", decimal);
}

} // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::cerr << "usage: avro-cases COUNT\n";
    return 2;
  }
  for (std::uint64_t seed = 1, count = std::stoull(argv[1]); seed <= count; ++seed) {
    print_pair(seed);
    if (seed % 10 == 0)
      print_logical(seed);
  }
}
