// Replication messages, each after a byte with its length. The position never moves back, and records follow it.
#include "runtime/postgres/change_stream.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::postgres;
  const column_definition id{.name = "id", .number = 1, .type = oid{23}};
  const table_definition table{.wanted = {"orders", {"public", "orders"}}, .id = oid{1}, .columns = {id}, .key = {id}};
  const type_map types{{oid{23}, {scalar_kind::integer}}, {oid{1007}, {scalar_kind::integer, 1}}};
  change_stream stream{{.commit = lsn{2}}, false};
  stream.follow(table, {{{lsn{3}, key_values{"5"}}, {lsn{200}}}});
  for (std::string_view rest{reinterpret_cast<const char*>(data), size}; !rest.empty();) {
    const auto bytes = rest.substr(1, static_cast<unsigned char>(rest.front()));
    rest.remove_prefix(1 + bytes.size());
    auto message = decode_stream_message(bytes);
    if (!message)
      continue;
    if (const auto* described = std::get_if<relation>(&*message); described && described->table == table.id)
      stream.describe(*described, table, types);
    const auto before = stream.position();
    change_batch batch;
    const auto taken = stream.take(*message, batch);
    CHECK(taken ? stream.position() >= before : stream.position() == before);
    for (const auto& record : batch.records)
      CHECK(before <= record.position && record.position < stream.position());
    stream.skip_idle_wal();
  }
  return 0;
}
