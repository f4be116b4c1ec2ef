#include "runtime/record/record_view.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "tests/simulation/transactions/fetched_batches.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"
#include "tests/simulation/transactions/workload.hpp"

namespace troupe::simulation::cluster {

namespace {

class committed_reader final : public sequential_client {
public:
  committed_reader(const world_parts& world, transaction_checker& checks, std::optional<int> audited_node,
                   std::uint64_t seed)
      : sequential_client(world, audited_node ? "auditor " + std::to_string(*audited_node) : "reader", seed),
        checks_(checks), audited_node_(audited_node), self_(checks.add_reader(name())) {
    for (std::int32_t i = 0; i < topic().partitions; ++i)
      self_.positions[i] = world.known.facts({topic().name, i}).first_offset;
    after(0, [this] { next(); });
  }

private:
  const topic_wish& topic() const { return world_.drawn.topic_of(workload::transactions); }

  void next() {
    if (!audited_node_) {
      partition_ = draw(topic().partitions);
      return finishing_ ? stop() : fetch(draw(static_cast<int>(world_.nodes.size())));
    }
    if (partition_ >= 0 && self_.positions[partition_] < end_)
      return fetch(*audited_node_);
    if (++partition_ < topic().partitions)
      return find_end();
    check_groups();
  }

  void find_end() {
    wire::list_offsets_request request;
    request.replica_id = -1;
    request.topics.push_back({topic().name, {{partition_, -1, -1}}});
    call<wire::list_offsets_response>(
        {{topic().name, partition_}}, request, [](auto& r) { return r.topics.at(0).partitions.at(0).error_code; },
        [this](wire::error_code, auto& r) {
          end_ = r.topics[0].partitions[0].offset;
          progress_at_ms_ = world_.clock.ms();
          next();
        });
  }

  void check_groups() {
    if (offsets_.size() == simulated_transactional_ids.size()) {
      checks_.drained(self_, offsets_);
      return stop();
    }
    auto group = world_.drawn.own(simulated_transactional_ids[offsets_.size()]);
    fetch_offset(group, topic().name, [this, group](std::int64_t committed) {
      offsets_[group] = committed;
      check_groups();
    });
  }

  void fetch(int node) {
    wire::fetch_request request;
    request.isolation_level = 1;
    request.rack_id = "elsewhere"; // so any replica answers
    request.min_bytes = 1;
    request.max_wait_ms = 100;
    request.max_bytes = 1 + draw(audited_node_ ? 8'000 : 1'000);
    request.topics.emplace_back().topic = topic().name;
    auto& wanted = request.topics[0].partitions.emplace_back();
    wanted.partition = partition_;
    wanted.fetch_offset = self_.positions[partition_];
    wanted.partition_max_bytes = request.max_bytes;
    call<wire::fetch_response>(
        {{topic().name, partition_}, 11, fetch_by_name_max, node}, request,
        [](auto& r) { return r.responses.at(0).partitions.at(0).error_code; },
        [this](wire::error_code code, auto& r) {
          if (code == wire::error_code::none)
            take(r.responses[0].partitions[0]);
          else if (code != wire::error_code::offset_out_of_range) // from a follower that is behind
            wrong(status());
          next();
        });
  }

  void take(const wire::fetch_response::partition_data& data) {
    for_each_batch(data, [this](const record::batch_view& batch, bool is_aborted) {
      if (!batch.is_control() && batch.record_count() > 0)
        take(batch, is_aborted);
      self_.positions[partition_] = batch.next_offset().value();
      progress_at_ms_ = world_.clock.ms();
    });
    if (audited_node_ && data.last_stable_offset < data.high_watermark)
      checks_.stalled({partition_, data.last_stable_offset}, world_.clock.ms() - progress_at_ms_);
  }

  void take(const record::batch_view& batch, bool is_aborted) {
    checks_.passed_batch(self_, partition_, {batch.producer_id().value(), batch.producer_epoch().value()},
                         batch.base_sequence(), batch.record_count());
    record::decompression_budget budget;
    auto records = record::batch_records::open(batch, budget);
    while (auto one = is_aborted ? std::nullopt : records.value().next())
      checks_.read(self_, {partition_, records->offset_of(*one).value()},
                   {std::string{one->key.value()}, std::optional<std::string>{one->value}});
  }

  transaction_checker& checks_;
  std::optional<int> audited_node_;
  observed_reader& self_;
  std::int32_t partition_ = -1;
  std::int64_t end_ = 0;
  std::int64_t progress_at_ms_ = 0;
  std::map<std::string, std::int64_t> offsets_;
};

} // namespace

std::unique_ptr<client> make_committed_reader(const world_parts& world, transaction_checker& checks,
                                              std::optional<int> audited_node, std::uint64_t seed) {
  return std::make_unique<committed_reader>(world, checks, audited_node, seed);
}

} // namespace troupe::simulation::cluster
