// What the workshop's clients ask of partitions.
#include "runtime/record/builder.hpp"
#include "runtime/record/record_view.hpp"
#include "runtime/record/transactional_producer_id.hpp"
#include "tests/integration/replicas/replica_workshop.hpp"
#include <troupe/check.hpp>

namespace troupe {

namespace {

bytes batch_of(const std::vector<std::string>& values) {
  record::batch_builder builder{{}};
  for (auto& value : values)
    CHECK(builder.add(timestamp_ms{1'700'000'000'000}, std::nullopt, value, {}));
  return builder.build();
}

} // namespace

const partition_actor* replica_workshop::partition_at(int id) {
  auto& view = mail(id).view;
  return view ? view->find(topic_, 0) : nullptr;
}

void replica_workshop::send(int id, const std::string& value, std::int16_t acks, std::uint64_t number) {
  auto& n = *nodes_.at(id);
  if (auto* to = partition_at(id))
    caf::anon_send(*to, append_request{{number, acks == -1 ? 1u : 0u}, batch_of({value}), acks, true, n.client});
}

void replica_workshop::send_numbered(int id, std::int64_t producer, std::int32_t sequence) {
  record::batch_options options;
  options.producer_id = producer_id{producer};
  options.producer_epoch = producer_epoch{0};
  options.base_sequence = sequence;
  record::batch_builder builder{options};
  CHECK(builder.add(timestamp_ms{1'700'000'000'000}, std::nullopt, std::to_string(sequence), {}));
  auto& n = *nodes_.at(id);
  auto* to = partition_at(id);
  if (!to && n.mail.view)
    to = n.mail.view->find_follower(topic_, 0);
  if (to)
    caf::anon_send(*to, append_request{{static_cast<std::uint64_t>(sequence), 1}, builder.build(), -1, true, n.client});
}

std::int64_t replica_workshop::write(const std::string& value, std::int16_t acks) {
  return write(batch_of({value}), acks);
}

std::int64_t replica_workshop::write_batch(const std::vector<std::string>& values) {
  return write(batch_of(values), -1);
}

std::int64_t replica_workshop::put(const std::string& key, std::optional<std::string_view> value) {
  record::batch_builder builder;
  CHECK(builder.add(timestamp_ms{now_ms()}, key, value));
  return write(builder.build(), -1);
}

std::int64_t replica_workshop::put_in_transaction(std::int64_t producer, const std::string& key) {
  record::batch_options options;
  options.producer_id = record::transactional_producer_id(producer_id{producer});
  options.producer_epoch = producer_epoch{0};
  options.base_sequence = 0;
  options.is_transactional = true;
  record::batch_builder builder{options};
  CHECK(builder.add(timestamp_ms{now_ms()}, key, "value"));
  append_request request{{0, 1}, builder.build(), -1, true, {}};
  request.transactional_id = "id";
  return write(std::move(request));
}

std::int64_t replica_workshop::commit(std::int64_t producer) {
  marker_request request;
  request.marker = {record::transactional_producer_id(producer_id{producer}), producer_epoch{0}, true, 0};
  return write(marker_append(request, timestamp_ms{now_ms()}));
}

std::int64_t replica_workshop::write(bytes batch, std::int16_t acks) {
  return write(append_request{{0, acks == -1 ? 1u : 0u}, std::move(batch), acks, true, {}});
}

std::int64_t replica_workshop::write(append_request request) {
  auto id = leader();
  auto* to = id < 0 ? nullptr : partition_at(id);
  if (!to)
    return -1;
  auto count = mail(id).appended.size();
  request.reply_to = nodes_.at(id)->client;
  caf::anon_send(*to, std::move(request));
  pass_until([&] { return mail(id).appended.size() > count; }, std::chrono::seconds{5});
  if (mail(id).appended.size() == count || mail(id).appended.back().code != errc::none)
    return -1;
  return mail(id).appended.back().base_offset.value();
}

std::int64_t replica_workshop::delete_before(std::int64_t before) {
  auto id = leader();
  auto* to = id < 0 ? nullptr : partition_at(id);
  if (!to)
    return -1;
  auto& replies = mail(id).deleted;
  auto count = replies.size();
  caf::anon_send(caf::actor_cast<partition_admin_actor>(*to),
                 delete_records_request{{}, offset{before}, nodes_.at(id)->administrator});
  pass_until([&] { return replies.size() > count; }, std::chrono::seconds{5});
  return replies.size() == count || replies.back().code != errc::none ? -1 : replies.back().low_watermark.value();
}

std::vector<std::string> replica_workshop::read_all() {
  std::vector<std::string> values;
  auto id = leader();
  for (auto from = id < 0 ? offset{0} : offset{counters(id).log_start.value()};;) {
    auto* to = id < 0 ? nullptr : partition_at(id);
    if (!to)
      return values;
    auto count = mail(id).fetched.size();
    caf::anon_send(*to, fetch_request{{}, from, no_leader_epoch, 1 << 20, true, 0, nodes_.at(id)->client});
    pass_until([&] { return mail(id).fetched.size() > count; }, std::chrono::seconds{5});
    if (mail(id).fetched.size() == count || mail(id).fetched.back().batches.empty())
      return values;
    for (auto& slice : mail(id).fetched.back().batches) {
      record::batch_cursor batches{slice.view()};
      while (auto batch = batches.next()) {
        record::decompression_budget budget;
        auto records = record::batch_records::open(*batch, budget);
        CHECK(records.has_value());
        while (auto one = records->next())
          values.emplace_back(one->value.value_or(""));
        from = batch->next_offset();
      }
    }
  }
}

void replica_workshop::fetch_any(int id, std::int64_t from, bool waits, leader_epoch epoch) {
  auto& n = *nodes_.at(id);
  auto* to = partition_at(id);
  if (!to && n.mail.view)
    to = n.mail.view->find_follower(topic_, 0);
  CHECK(to != nullptr, "the node has a replica");
  caf::anon_send(*to, fetch_request{{}, offset{from}, epoch, 1 << 20, true, waits ? 1u : 0u, n.client, true});
  run();
}

std::string replica_workshop::offset_for(std::int64_t timestamp) {
  auto id = leader();
  auto* to = id < 0 ? nullptr : partition_at(id);
  if (!to)
    return "no leader";
  auto count = mail(id).found.size();
  caf::anon_send(*to, list_offset_request{{}, timestamp, no_leader_epoch, nodes_.at(id)->client});
  run();
  if (mail(id).found.size() == count)
    return "no answer";
  auto& found = mail(id).found.back();
  return found.code == errc::none ? std::to_string(found.found.value()) : std::string{name(found.code)};
}

} // namespace troupe
