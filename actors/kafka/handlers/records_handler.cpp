// DeleteRecords and DescribeProducers: what administrators ask of partitions.
#include "actors/kafka/handlers/partition_questions.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/wire/delete_records.hpp"
#include "runtime/wire/describe_producers.hpp"

#include <optional>

namespace troupe::kafka {

namespace {

struct delete_records_api : questions_by_name {
  using request = wire::delete_records_request;
  using response = wire::delete_records_response;
  using reply = delete_records_reply;

  static std::int32_t timeout_ms(const request& all) { return all.timeout_ms; }
  static response::delete_records_partition_result unanswered(const request::delete_records_partition& wanted) {
    return {wanted.partition_index, -1, 0};
  }
  static errc check_topic(std::string_view name) {
    return metadata::is_internal_topic(name) ? errc::invalid_topic : errc::none;
  }
  static errc check(const request::delete_records_partition& wanted, wire::api_version) {
    return wanted.offset < -1 ? errc::offset_out_of_range : errc::none;
  }
  static void ask(const partition_actor& partition, const request::delete_records_partition& wanted, request_tag tag,
                  const session_client& self) {
    caf::anon_send(admin_of(partition), delete_records_request{tag, offset{wanted.offset}, self});
  }
  static void fill(response::delete_records_partition_result& answer, const reply& done) {
    answer.low_watermark = done.low_watermark.value();
  }
};

struct describe_producers_api : questions_by_name {
  using request = wire::describe_producers_request;
  using response = wire::describe_producers_response;
  using reply = active_producers_reply;

  static const auto& partitions(const request::topic_request& topic) { return topic.partition_indexes; }
  static std::int32_t partition(std::int32_t index) { return index; }
  static std::int32_t partition(const response::partition_response& of) { return of.partition_index; }
  static partition_match find(const broker_view& view, const topic_match& topic, std::int32_t index) {
    return find_replica_here(view, topic, index); // KIP-664: followers answer too
  }
  static response::partition_response unanswered(std::int32_t index) { return {index, 0, std::nullopt, {}}; }
  static void ask(const partition_actor& partition, std::int32_t, request_tag tag, const session_client& self) {
    caf::anon_send(admin_of(partition), active_producers_request{tag, self});
  }
  static void fill(response::partition_response& answer, const reply& found) {
    for (auto& one : found.producers)
      answer.active_producers.push_back({one.id.value(), one.epoch.value(), one.last_sequence,
                                         one.last_timestamp.value(), one.coordinator_epoch,
                                         one.transaction_start.value()});
  }
};

} // namespace

result<operation_ptr> handle_delete_records(const operation_context& context, const wire::request_header& header,
                                            const bytes& body) {
  return ask_partitions<delete_records_api>(context, header, body);
}

result<operation_ptr> handle_describe_producers(const operation_context& context, const wire::request_header& header,
                                                const bytes& body) {
  return ask_partitions<describe_producers_api>(context, header, body);
}

} // namespace troupe::kafka
