#define CAF_SUITE changes

#include "runtime/base/strings.hpp"
#include "runtime/postgres/change_stream.hpp"
#include "tests/support/check_contains.hpp"
#include "tests/support/seeds.hpp"
#include "tests/unit/runtime/postgres/sample_table.hpp"

#include "caf/test/unit_test.hpp"

#include <random>

using namespace troupe;
using namespace troupe::postgres;
using namespace troupe::test;

namespace {

constexpr oid orders{500};
constexpr std::array<std::string_view, 10> digits{"0", "1", "2", "3", "4", "5", "6", "7", "8", "9"};

change_stream stream_at(stream_position start, copied_ranges copied = {{{lsn{1}}}}, bool skips_truncations = false) {
  change_stream stream{start, skips_truncations};
  stream.follow(sample_table(), std::move(copied));
  stream.describe(sample_relation(), sample_table(), sample_types());
  return stream;
}

result<void> feed(change_stream& stream, std::vector<stream_message> messages, change_batch& batch) {
  for (auto& message : messages)
    if (auto taken = stream.take(message, batch); !taken)
      return taken;
  return {};
}

std::string shown(const source_record& record) {
  return std::string{name_of(record.what)} + ' ' + record.key + ' ' + record.value.value_or("-");
}

tuple row(std::size_t id, std::size_t note = 0) { return {text_cell(digits.at(id)), text_cell(digits.at(note))}; }

std::string wal_data(std::string_view hex) { return 'w' + std::string(24, '\0') + strings::from_hex(hex).value(); }

/// Transactions on the keys 0 to 9, which commit at 10, 20 and so on. Some changes are of another table.
struct history {
  explicit history(std::uint64_t seed) : random(seed) {
    std::map<std::size_t, std::size_t> rows;
    for (std::uint64_t commit = 10; commit <= 200; commit += 10) {
      auto& changes = transactions[lsn{commit}];
      for (auto left = 1 + random() % 5; left > 0; --left)
        changes.push_back(change(rows));
      tables[lsn{commit}] = rows;
    }
  }

  row_change change(std::map<std::size_t, std::size_t>& rows) {
    const std::size_t id = random() % 10;
    const std::size_t other = random() % 10;
    const std::size_t note = random() % 10;
    if (random() % 5 == 0)
      return {operation::insert, oid{9}, {}, row(id)};
    if (rows.emplace(id, note).second)
      return {operation::insert, orders, {}, row(id, note)};
    const auto before = row(id, rows.extract(id).mapped());
    if (random() % 3 == 0)
      return {operation::erase, orders, before};
    const auto new_id = rows.contains(other) ? id : other;
    rows[new_id] = note;
    return {operation::update, orders, before, row(new_id, note)};
  }

  /// What the server sends from there.
  std::vector<stream_message> messages_from(lsn start) const {
    std::vector<stream_message> messages;
    for (auto one = transactions.lower_bound(start); one != transactions.end(); ++one) {
      messages.emplace_back(transaction_begin{one->first});
      messages.insert(messages.end(), one->second.begin(), one->second.end());
      messages.emplace_back(transaction_commit{one->first + 1});
      messages.emplace_back(keepalive{one->first + 10});
    }
    return messages;
  }

  std::mt19937_64 random;
  std::map<lsn, std::vector<row_change>> transactions;
  std::map<lsn, std::map<std::size_t, std::size_t>> tables{{lsn{0}, {}}}; ///< after each commit
};

/// A consumer of the topic. It refuses an insert of a key that it has, and any other change of one that it lacks.
struct replica {
  void apply(const source_record& record) {
    const auto id = strings::to_number<std::size_t>(record.key).value();
    CAF_REQUIRE_EQUAL(rows.erase(id), record.what == operation::insert ? 0U : 1U);
    if (record.value)
      rows[id] = static_cast<std::size_t>(record.value->at(record.value->size() - 3) - '0');
  }

  std::map<std::size_t, std::size_t> rows;
};

/// Copies the keys in three ranges, each from a later snapshot.
copied_ranges copy_in_parts(history& past, replica& copy) {
  copied_ranges copied;
  lsn snapshot{1};
  std::size_t first = 0;
  for (const std::size_t last : {2, 6, 9}) {
    snapshot = snapshot + (1 + past.random() % 60);
    const auto& rows = std::prev(past.tables.lower_bound(snapshot))->second;
    copy.rows.insert(rows.lower_bound(first), rows.upper_bound(last));
    copied.extend(snapshot, last == 9 ? std::nullopt : std::optional{key_values{std::to_string(last)}});
    first = last + 1;
  }
  return copied;
}

/// Reads until it is interrupted, between two messages or at a record. Returns the position to store.
stream_position read_a_while(history& past, stream_position start, const copied_ranges& copied, replica& copy) {
  auto stream = stream_at(start, copied);
  auto messages = past.messages_from(start.commit);
  messages.resize(std::min<std::size_t>(messages.size(), past.random() % 20));
  change_batch batch;
  CAF_REQUIRE(feed(stream, messages, batch));
  std::set<std::size_t> dropped;
  for (const auto& doubt : batch.doubts)
    if (doubt.key > *doubt.last_key)
      dropped.insert(doubt.record);
  for (std::size_t at = 0; at < batch.records.size(); ++at) {
    if (past.random() % 8 == 0)
      return batch.records[at].position;
    if (!dropped.contains(at))
      copy.apply(batch.records[at]);
  }
  stream.skip_idle_wal();
  return stream.position();
}

} // namespace

CAF_TEST(a copy in parts and an interrupted stream give each change once) {
  for (auto seed = first_seed(); seed < first_seed() + seeds_wanted(200); ++seed) {
    history past{seed};
    replica copy;
    const auto copied = copy_in_parts(past, copy);
    for (stream_position position{lsn{1}}; position.commit <= past.transactions.rbegin()->first;)
      position = read_a_while(past, position, copied, copy);
    CAF_REQUIRE(copy.rows == past.tables.rbegin()->second);
  }
}

CAF_TEST(messages are decoded whole or not at all) {
  // An update of table 500 from the key 7 to 8, beside an unchanged TOAST value.
  const auto update = wal_data("55000001f44b00027400000001376e4e000274000000013875");
  const auto change = std::get<row_change>(decode_stream_message(update).value());
  CAF_CHECK(change.table == orders && change.before.at(0).text == "7" && change.before.at(1).is == cell::kind::null);
  CAF_CHECK(change.after.at(0).text == "8" && change.after.at(1).is == cell::kind::unchanged);
  for (std::size_t size = 0; size < update.size(); ++size)
    CAF_CHECK(!decode_stream_message(update.substr(0, size)));
  CAF_CHECK(!decode_stream_message(update + 'n'));
  const auto begin = decode_stream_message(wal_data("42000000010000000a00000000000f424000000001"));
  CAF_CHECK_EQUAL(lsn_text(std::get<transaction_begin>(begin.value()).commit), "1/A");
  CAF_CHECK_EQUAL(std::get<transaction_begin>(*begin).committed_ms, 946'684'801'000);
}

CAF_TEST(a new key is a tombstone and an insert with the unchanged values of the old row) {
  auto stream = stream_at({lsn{1}});
  change_batch batch;
  const row_change moved{operation::update, orders, row(1, 5), {text_cell("2"), {cell::kind::unchanged}}};
  CAF_REQUIRE(feed(stream, {transaction_begin{lsn{10}}, moved}, batch));
  CAF_CHECK_EQUAL(strings::join(batch.records, ", ", shown), R"(delete 1 -, insert 2 {"id":2,"note":"5"})");
  CAF_CHECK_EQUAL(position_header(lsn{0x804A9B8}, 3), "000000000804A9B8:0000000003");
}

CAF_TEST(a change under another replica identity has a defect) {
  auto stream = stream_at({lsn{1}});
  auto by_index = sample_relation();
  by_index.columns.front().is_in_identity = false;
  stream.describe(by_index, sample_table(), sample_types());
  change_batch batch;
  CAF_REQUIRE(feed(stream, {transaction_begin{lsn{10}}, row_change{operation::update, orders, {}, row(1)}}, batch));
  CHECK_CONTAINS(batch.records.at(0).defect, "REPLICA IDENTITY");
}

CAF_TEST(a keepalive moves the position only between transactions) {
  auto stream = stream_at({lsn{5}});
  change_batch batch;
  const auto position_after = [&](std::vector<stream_message> messages) {
    CAF_REQUIRE(feed(stream, std::move(messages), batch));
    stream.skip_idle_wal();
    return stream.position().commit.value();
  };
  CAF_CHECK_EQUAL(position_after({keepalive{lsn{3}}}), 5U);
  CAF_CHECK_EQUAL(position_after({keepalive{lsn{8}}}), 8U);
  CAF_CHECK_EQUAL(position_after({transaction_begin{lsn{10}}, keepalive{lsn{50}}}), 10U);
  CAF_CHECK_EQUAL(position_after({transaction_commit{lsn{11}}}), 11U);
}

CAF_TEST(a transaction that was sent in part must come again) {
  const row_change insert{operation::insert, orders, {}, row(1)};
  for (const auto& messages :
       std::vector<std::vector<stream_message>>{{transaction_begin{lsn{20}}},
                                                {keepalive{lsn{20}}},
                                                {transaction_begin{lsn{10}}, insert, transaction_commit{lsn{11}}}}) {
    auto stream = stream_at({lsn{10}, 2});
    change_batch batch;
    CAF_CHECK(feed(stream, messages, batch).error() == errc::corrupt);
  }
}

CAF_TEST(a truncation stops the stream before it unless it is skipped or older than the copy) {
  const std::vector<stream_message> messages{transaction_begin{lsn{10}}, truncation{{oid{9}}}, truncation{{orders}}};
  change_batch batch;
  auto stopped = stream_at({lsn{1}});
  CHECK_CONTAINS(feed(stopped, messages, batch).error().detail, "options.truncate");
  CAF_CHECK_EQUAL(stopped.position().changes, 1U);
  for (auto stream : {stream_at({lsn{1}}, {{{lsn{1}}}}, true), stream_at({lsn{1}}, {{{lsn{11}}}})})
    CAF_CHECK(feed(stream, messages, batch));
}
