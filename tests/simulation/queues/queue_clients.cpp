#include "runtime/coordinator/share/share_records.hpp"
#include "runtime/metadata/configs/failed_jobs_topic.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/fetch.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/produce.hpp"
#include "runtime/wire/share_fetch.hpp"
#include "runtime/wire/share_group.hpp"
#include "runtime/wire/share_group_offsets.hpp"
#include "tests/simulation/queues/queue_workload.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"

#include <ranges>

namespace troupe::simulation::cluster {

namespace {

void visit_fetched(const wire::record_slices& records,
                   const std::function<void(std::int64_t, const record::record_view&)>& visit) {
  record::decompression_budget budget;
  for (const auto& slice : records.slices)
    for (record::batch_cursor batches{slice.view()}; auto batch = batches.next();)
      for (auto opened = record::batch_records::open(*batch, budget); auto one = opened.value().next();)
        visit(opened->offset_of(*one).value(), *one);
}

std::map<std::int64_t, std::string> values_by_offset(const wire::record_slices& records) {
  std::map<std::int64_t, std::string> values;
  visit_fetched(records, [&](std::int64_t at, const auto& one) { values[at] = one.value.value(); });
  return values;
}

class queue_client : public sequential_client {
public:
  queue_client(const world_parts& world, queue_run& run, std::string name, std::uint64_t seed)
      : sequential_client(world, std::move(name), seed), run_(run) {
    after(0, [this] { next(); });
  }

protected:
  virtual void next() = 0;
  void pause(std::int32_t below_ms) {
    after(draw(below_ms), [this] { next(); });
  }
  destination coordinator() const { return {coordinator_of(metadata::offsets_topic_name, group_)}; }
  const topic_wish& topic() const { return world_.drawn.topic_of(workload::queue); }
  const std::string& dead_letters() const { return world_.drawn.topic_of(workload::dead_letters).name; }

  /// As call(), but a final error fails the run.
  template <class Response>
  void require(destination to, auto request, auto code_of, auto then) {
    call<Response>(std::move(to), std::move(request), code_of, [this, then](wire::error_code code, const Response& r) {
      code == wire::error_code::none ? then(r) : wrong("unexpected " + status());
    });
  }

  queue_run& run_;
  const std::string group_ = world_.drawn.own("workers");
};

/// Joins the group only once every broker that can serve it has its configs.
class queue_producer final : public queue_client {
public:
  using queue_client::queue_client;

private:
  void next() override { run_.topic.is_zero() ? configure() : finishing_ ? stop() : produce_jobs(); }

  void configure() {
    constexpr std::int8_t topic_resource = 2;
    constexpr std::int8_t group_resource = 32;
    constexpr std::array backoffs{"0", "100", "3000"}; // the last lets the group read past the lock limit
    wire::incremental_alter_configs_request request;
    request.resources.push_back({group_resource,
                                 group_,
                                 {{std::string{metadata::share_offset_reset_config}, 0, "earliest"},
                                  {"share.delivery.backoff.max.ms", 0, "3000"},
                                  {"share.delivery.backoff.ms", 0, backoffs.at(random_.below(backoffs.size()))}}});
    auto& configs = request.resources.back().configs;
    if (dead_letters() == metadata::preferred_failed_jobs_topic(group_)) {
      // The checkers know only planned topics, so the group is handed one. The brokers record its sources.
      configs.push_back({std::string{metadata::share_defaults_config}, 0, "true"});
      request.resources.push_back(
          {topic_resource, dead_letters(), {{std::string{metadata::failed_jobs_group_key}, 0, group_}}});
    } else {
      configs.push_back({std::string{metadata::dead_letter_topic_config}, 0, dead_letters()});
    }
    require<wire::incremental_alter_configs_response>(
        {{topic().name, 0}}, request,
        [](auto& r) { return std::max(r.responses.at(0).error_code, r.responses.back().error_code); },
        [this](auto&) { after(200, [this] { await_configs(); }); });
  }

  void await_configs() {
    if (!configured_in_)
      configured_in_ =
          std::ranges::max(world_.nodes | std::views::transform([](const auto& node) { return node->known_version; }));
    if (std::ranges::all_of(
            world_.nodes,
            [this](const auto& node) { return !node->is_ready() || node->known_version >= *configured_in_; })
        && world_.known.is_live(dead_letters()))
      join();
  }

  void join() {
    require<wire::share_group_heartbeat_response>(
        coordinator(), wire::share_group_heartbeat_request{group_, name(), 0, {}, {{topic().name}}},
        [](auto& r) { return r.error_code; },
        [this](auto& r) {
          run_.topic = r.assignment.value().topic_partitions.at(0).topic_id;
          next();
        });
  }

  void produce_jobs() {
    std::vector<std::pair<std::string, std::string>> jobs(1 + random_.below(simulated_batch_records_max));
    for (auto& [key, value] : jobs)
      key = value = world_.drawn.own("job " + std::to_string(++count_));
    auto partition = draw(topic().partitions);
    produce({topic().name, partition}, jobs, [=, this](std::int64_t at) {
      for (const auto& job : jobs)
        run_.checks.produced({partition, at++}, job.second);
      pause(100);
    });
  }

  std::optional<metadata::metadata_version> configured_in_;
  int count_ = 0;
};

/// Accepts, releases, postpones, rejects, stalls past its locks, crashes, and fetches outside its assignment.
class queue_worker final : public queue_client {
public:
  using queue_client::queue_client;

private:
  enum verdict : std::int8_t { accept = 1, release, reject, postpone = 100, abandon };

  void next() override {
    if (finishing_ || run_.is_drained)
      return stop();
    if (run_.topic.is_zero())
      return pause(200);
    if (member_.empty() || random_.one_in(40)) { // a new process, which knows nothing of the old one's records
      member_ = name() + "-" + std::to_string(random_.next());
      member_epoch_ = session_epoch_ = 0;
      postpones_ = random_.one_in(2);
      held_.clear();
    }
    random_.one_in(15) ? heartbeat() : fetch();
  }

  void heartbeat() {
    call<wire::share_group_heartbeat_response>(
        coordinator(), wire::share_group_heartbeat_request{group_, member_, member_epoch_, {}, {{topic().name}}},
        [](auto&) { return std::int16_t{0}; },
        [this](wire::error_code, auto& r) {
          if (r.error_code == 0 && (r.member_epoch < member_epoch_ || r.assignment.value().topic_partitions.empty()))
            wrong("its epoch went back, or it has no partition");
          member_epoch_ = r.member_epoch;
          next();
        });
  }

  void fetch() {
    if (session_epoch_ == 0)
      home_ = draw(topic().partitions);
    else if (random_.one_in(15))
      session_epoch_ = -1;
    wire::share_fetch_request request{group_,
                                      member_,
                                      session_epoch_,
                                      draw(600),
                                      1,
                                      1 + draw(2'000),
                                      draw(8),
                                      1,
                                      static_cast<std::int8_t>(draw(2)),
                                      false,
                                      {{run_.topic, {}}},
                                      {}};
    request.postpones = postpones_;
    std::map<std::int32_t, std::vector<wire::acknowledgement_batch>> partitions{{home_, {}}};
    if (random_.one_in(20))
      partitions[draw(topic().partitions)];
    std::vector<log_position> ended;
    for (auto [where, postponed] : session_epoch_ == 0 ? decltype(held_){} : std::exchange(held_, {})) {
      auto type = where.at % 23 == 0 || random_.one_in(6) ? release : random_.one_in(10) ? reject : accept;
      if (postponed >= 0 && (type == release || (postponed == 0 && where.at % 2 == 0)))
        type = postponed < 2 ? postpone : abandon;
      partitions[where.partition].push_back({where.at, where.at, {type}});
      if (type == accept)
        run_.checks.processed(where);
      if (type != release && type != postpone)
        ended.push_back(where);
    }
    for (auto& [index, batches] : partitions)
      request.topics[0].partitions.push_back({index, std::move(batches)});
    call<wire::share_fetch_response>(
        {{topic().name, home_}}, request, [](auto&) { return std::int16_t{0}; },
        [this, ended, requested_at = run_.checks.now()](wire::error_code, auto& r) {
          session_epoch_ = r.error_code == 0 ? session_epoch_ + 1 : 0;
          for (const auto& found : r.responses)
            for (const auto& partition : found.partitions)
              take(partition, ended, requested_at);
          pause(random_.one_in(30) ? 3'000 : 100);
        });
  }

  void take(const wire::share_fetched_partition& found, const std::vector<log_position>& ended,
            std::uint64_t requested_at) {
    if (found.error_code != 0) {
      routes_are_stale();
      session_epoch_ = 0;
    }
    for (auto where : ended)
      if (where.partition == found.partition_index && found.acknowledge_error_code == 0) {
        run_.checks.confirmed(where);
        world_.features.saw(feature::queues);
      }
    auto values = values_by_offset(found.records);
    for (const auto& range : found.acquired_records)
      for (log_position where{found.partition_index, range.first_offset}; where.at <= range.last_offset; ++where.at) {
        note("acquires " + std::to_string(where.partition) + "@" + std::to_string(where.at));
        if (values.contains(where.at))
          run_.checks.delivered(where, values[where.at], range.delivery_count, requested_at);
        else
          wrong("it has acquired an offset without its record");
        held_[where] = range.postponed;
      }
  }

  std::string member_;
  std::int32_t member_epoch_ = 0;
  std::int32_t session_epoch_ = 0;
  std::int32_t home_ = 0; ///< its session is with this partition's leader
  bool postpones_ = false;
  std::map<log_position, std::int32_t> held_; ///< with how often it was postponed
};

class queue_auditor final : public queue_client {
public:
  using queue_client::queue_client;

private:
  void next() override {
    require<wire::describe_share_group_offsets_response>(
        coordinator(), wire::describe_share_group_offsets_request{{{group_, {}}}, true},
        [](auto& r) { return r.groups.at(0).error_code; },
        [this](auto& r) {
          run_.is_drained =
              std::ranges::all_of(r.groups[0].topics.at(0).partitions, [](auto& one) { return one.lag == 0; });
          failed_ = discarded_ = 0;
          for (const auto& one : r.groups[0].topics[0].partitions) {
            failed_ += one.failed;
            discarded_ += one.discarded;
            if (run_.is_drained && one.waiting != 0)
              wrong("records wait for a retry in a group without lag");
          }
          run_.is_drained ? find_end() : pause(500);
        });
  }

  void find_end() {
    wire::list_offsets_request request;
    request.replica_id = -1;
    request.topics.push_back({dead_letters(), {{0, -1, -1}}});
    require<wire::list_offsets_response>(
        {{dead_letters(), 0}}, request, [](auto& r) { return r.topics.at(0).partitions.at(0).error_code; },
        [this](auto& r) {
          read(world_.known.facts({dead_letters(), 0}).first_offset, r.topics[0].partitions[0].offset);
        });
  }

  void read(std::int64_t from, std::int64_t end) {
    if (from >= end) {
      run_.checks.drained();
      run_.checks.counted(failed_, discarded_);
      return read_states(0);
    }
    wire::fetch_request request;
    request.topics.push_back({dead_letters(), {}, {{}}});
    request.topics[0].partitions[0].fetch_offset = from;
    request.topics[0].partitions[0].partition_max_bytes = request.max_bytes = 1 << 20;
    require<wire::fetch_response>(
        {{dead_letters(), 0}, 11, fetch_by_name_max}, request,
        [](auto& r) { return r.responses.at(0).partitions.at(0).error_code; },
        [=, this](auto& r) {
          auto values = values_by_offset(r.responses[0].partitions[0].records.value());
          for (const auto& entry : values)
            run_.checks.dead_lettered(entry.second);
          read(values.empty() ? from : values.rbegin()->first + 1, end);
        });
  }

  /// Those that compaction has left.
  void read_states(std::int64_t from) {
    const auto offsets = coordinator_of(metadata::offsets_topic_name, group_);
    const auto& [name, index] = offsets;
    wire::fetch_request request;
    request.topics.push_back({name, {}, {{}}});
    request.topics[0].partitions[0].partition = index;
    request.topics[0].partitions[0].fetch_offset = from;
    request.topics[0].partitions[0].partition_max_bytes = request.max_bytes = 1 << 20;
    require<wire::fetch_response>(
        {offsets, 11, fetch_by_name_max}, request,
        [](auto& r) {
          const auto code = r.responses.at(0).partitions.at(0).error_code;
          return code == wire::number(wire::error_code::offset_out_of_range) ? std::int16_t{0} : code;
        },
        [=, this](auto& r) {
          const auto& found = r.responses[0].partitions[0];
          auto next = std::max(from, found.log_start_offset);
          visit_fetched(found.records.value_or(wire::record_slices{}),
                        [&](std::int64_t at, const record::record_view& one) {
                          next = std::max(next, at + 1);
                          check_state(one);
                        });
          next > from&& next < found.high_watermark ? read_states(next) : stop();
        });
  }

  void check_state(const record::record_view& one) {
    if (!one.key || !troupe::coordinator::is_share_key(read_cursor{*one.key}.number<std::int16_t>()))
      return;
    const auto decoded = troupe::coordinator::decode_share_record(*one.key, one.value).value();
    if (const auto* state = std::get_if<troupe::coordinator::share_state>(&decoded.value))
      run_.checks.stored(*state);
    else if (std::holds_alternative<std::string>(decoded.value))
      note("reads a snapshot");
  }

  std::int64_t failed_ = 0;
  std::int64_t discarded_ = 0;
};

} // namespace

void add_queue_clients(std::vector<std::unique_ptr<client>>& to, const world_parts& world, queue_run& run, bool audits,
                       random_source& seeds) {
  run.is_drained = false;
  for (int i = 0; i < 6; ++i)
    to.push_back(std::make_unique<queue_worker>(world, run, "worker " + std::to_string(i), seeds.next()));
  if (audits)
    to.push_back(std::make_unique<queue_auditor>(world, run, "auditor", seeds.next()));
  else
    to.push_back(std::make_unique<queue_producer>(world, run, "producer", seeds.next()));
}

} // namespace troupe::simulation::cluster
