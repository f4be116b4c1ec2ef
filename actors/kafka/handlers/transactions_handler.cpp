// AddPartitionsToTxn, AddOffsetsToTxn and EndTxn.
#include "actors/kafka/handlers/topic_lookup.hpp"
#include "actors/kafka/handlers/transaction_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/coordinator/shard.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/record/transactional_producer_id.hpp"
#include "runtime/wire/add_offsets_to_txn.hpp"
#include "runtime/wire/add_partitions_to_txn.hpp"
#include "runtime/wire/end_txn.hpp"

namespace troupe::kafka {

namespace {

constexpr wire::api_version producer_fenced_since = 2;

class add_partitions_to_txn_operation final : public transaction_operation<wire::add_partitions_to_txn_response> {
public:
  void start(const operation_context& context, const wire::request_header& header,
             wire::add_partitions_to_txn_request& request) {
    version_ = header.version;
    if (version_ < batched_since)
      return add(context, request, false, response_.topics);
    response_.transactions.reserve(request.transactions.size()); // the steps point into it
    for (auto& one : request.transactions) {
      response_.transactions.push_back({one.transactional_id, {}});
      add(context, one, one.verify_only, response_.transactions.back().topics);
    }
  }

private:
  static constexpr wire::api_version batched_since = 4;
  static constexpr wire::api_version abortable_since = 5;

  /// All partitions are added, or none.
  void add(const operation_context& context, const auto& transaction, bool verify_only,
           std::vector<wire::topic_errors>& results) {
    coordinator::add_to_transaction command{identity_in(transaction), {}, verify_only};
    std::vector<std::int16_t*> codes;
    results.reserve(transaction.topics.size());
    for (auto& topic : transaction.topics) {
      auto* known = context.view.image->find_topic(topic.name);
      auto& partitions = results.emplace_back(wire::topic_errors{topic.name, {}}).partitions;
      partitions.reserve(topic.partitions.size());
      for (auto index : topic.partitions) {
        auto exists = known && known->find_partition(partition_id{index});
        partitions.push_back({index, wire::number(exists ? wire::error_code::operation_not_attempted
                                                         : wire::error_code::unknown_topic_or_partition)});
        codes.push_back(&partitions.back().error_code);
        if (exists)
          command.partitions.push_back({{}, {known->id, partition_id{index}}});
      }
    }
    if (command.partitions.size() < codes.size())
      return;
    if (!verify_only)
      return ask(context, transaction.transactional_id, std::move(command), fills(std::move(codes)));
    // Each partition has its own result.
    std::map<coordinator::transaction_partition, std::vector<std::int16_t*>> distinct;
    for (std::size_t i = 0; i < codes.size(); ++i)
      distinct[command.partitions[i]].push_back(codes[i]);
    for (auto& [partition, places] : distinct)
      ask(context, transaction.transactional_id, coordinator::add_to_transaction{command.producer, {partition}, true},
          fills(std::move(places)));
  }

  continuation fills(std::vector<std::int16_t*> codes) const {
    return [this, codes = std::move(codes)](auto&, transaction_reply& reply) {
      if (reply.code == errc::transaction_abortable && version_ < abortable_since)
        reply.code = errc::invalid_txn_state;
      for (auto* code : codes)
        *code = transaction_error_number(reply.code, version_ >= producer_fenced_since);
    };
  }

  wire::api_version version_ = 0;
};

class add_offsets_to_txn_operation final : public transaction_operation<wire::add_offsets_to_txn_response> {
public:
  void start(const operation_context& context, const wire::request_header& header,
             wire::add_offsets_to_txn_request& request) {
    auto* offsets = context.view.image->find_topic(metadata::offsets_topic_name);
    if (!offsets) {
      context.ask_coordinator(0, request.group_id, coordinator::find_coordinator{}); // creates the topic
      response_.error_code = transaction_error_number(errc::coordinator_loading);
      return;
    }
    partition_id index{
        coordinator::partition_of(request.group_id, static_cast<std::int32_t>(offsets->partitions.size()))};
    ask(context, std::move(request.transactional_id),
        coordinator::add_to_transaction{identity_in(request), {{{}, {offsets->id, index}}}},
        [this, version = header.version](auto&, transaction_reply& reply) {
          response_.error_code = transaction_error_number(reply.code, version >= producer_fenced_since);
        });
  }
};

/// A Flink job that resumes from a checkpoint repeats the commit of the checkpoint's transaction, which has ended at
/// the source. It goes on after INVALID_TXN_STATE, and fails for good after INVALID_PRODUCER_ID_MAPPING.
bool is_of_former_source(const metadata::metadata_image& image, producer_id producer) {
  if (record::is_transactional_producer(producer))
    return false;
  auto has_promoted = false;
  image.for_each_topic([&](const metadata::topic& topic) { has_promoted |= topic.mirror && !topic.is_mirror(); });
  return has_promoted;
}

class end_txn_operation final : public transaction_operation<wire::end_txn_response> {
public:
  void start(const operation_context& context, const wire::request_header& header, wire::end_txn_request& request) {
    constexpr wire::api_version bumps_epoch_since = 5;
    coordinator::end_transaction command{identity_in(request), request.committed, header.version >= bumps_epoch_since};
    auto fill = [this, version = header.version, producer = command.producer.id](const operation_context& later,
                                                                                 transaction_reply& reply) {
      if (reply.code == errc::invalid_producer_id_mapping && is_of_former_source(*later.view.image, producer))
        reply.code = errc::invalid_txn_state;
      response_ = {0, transaction_error_number(reply.code, version >= producer_fenced_since),
                   reply.what.producer.id.value(), reply.what.producer.epoch.value()};
    };
    if (command.bumps_epoch && command.producer.epoch >= coordinator::last_producer_epoch)
      ask_with_unused_id(context, std::move(request.transactional_id), command, fill);
    else
      ask(context, std::move(request.transactional_id), command, fill);
  }
};

} // namespace

result<operation_ptr> handle_add_partitions_to_txn(const operation_context& context, const wire::request_header& header,
                                                   const bytes& body) {
  return ask_groups<add_partitions_to_txn_operation, wire::add_partitions_to_txn_request>(context, header, body);
}

result<operation_ptr> handle_add_offsets_to_txn(const operation_context& context, const wire::request_header& header,
                                                const bytes& body) {
  return ask_groups<add_offsets_to_txn_operation, wire::add_offsets_to_txn_request>(context, header, body);
}

result<operation_ptr> handle_end_txn(const operation_context& context, const wire::request_header& header,
                                     const bytes& body) {
  return ask_groups<end_txn_operation, wire::end_txn_request>(context, header, body);
}

} // namespace troupe::kafka
