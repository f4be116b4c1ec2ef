// What one node sends another about a partition: any bytes, and a body of any length. What is read is consistent, and
// is written as the same bytes.
#include "runtime/replication/replica_messages.hpp"
#include "tests/fuzz/fuzz.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::replication;

namespace {

void check(const replica_fetch& m, std::size_t body_size) {
  CHECK(body_size == 0 && m.round != 0);
  CHECK(m.durable_end <= m.from && m.log_start <= m.from && m.log_start >= offset{0});
}

void check(const replica_records& m, std::size_t body_size) {
  CHECK(m.size_bytes == body_size);
  CHECK(m.batches * limits::batch_header_size_bytes <= body_size);
  CHECK(!name(m.code).empty());
}

void check(const repair_fetch& m, std::size_t body_size) {
  CHECK(body_size == 0 && m.round != 0);
  CHECK(m.from >= offset{0} && m.from < m.end);
}

void check(const repair_records& m, std::size_t body_size) {
  CHECK(m.size_bytes == body_size);
  CHECK(m.batches * limits::batch_header_size_bytes <= body_size);
}

void check(const late_append& m, std::size_t body_size) {
  CHECK(body_size != 0 && m.round != 0);
  CHECK(m.acks == -1 || m.acks == 1);
}

void check(const late_appended& m, std::size_t body_size) {
  CHECK(body_size == 0);
  CHECK(m.base_offset >= no_offset && !name(m.code).empty());
}

void check(const replicated_end& m, std::size_t body_size) { CHECK(body_size == 0 && m.end >= offset{0}); }

void check(const remembered_producers& m, std::size_t body_size) {
  CHECK(body_size == 0 && m.end >= offset{0} && std::is_sorted(m.ids.begin(), m.ids.end()));
}

void check(const producer_pressure& m, std::size_t body_size) { CHECK(body_size == 0 && m.idle_limit_ms > 0); }
void check(const eviction_request& m, std::size_t body_size) { CHECK(body_size == 0 && m.end >= offset{0}); }

} // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::input in{data, size};
  std::size_t body_size = in.number<std::uint16_t>();
  auto head = in.rest();
  auto read = decode(head, body_size);
  if (!read)
    return 0;
  std::visit(
      [&](auto& message) {
        check(message, body_size);
        if (std::holds_alternative<remembered_producers>(*read)) // a varlong may be padded
          CHECK(decode(encode(message).view(), 0).value() == *read);
        else
          CHECK(encode(message).view() == head, "there is one way to write it");
      },
      *read);
  return 0;
}
