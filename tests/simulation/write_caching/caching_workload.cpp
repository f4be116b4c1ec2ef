#include "tests/simulation/write_caching/caching_workload.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/produce.hpp"
#include "tests/simulation/reading.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"
#include "tests/simulation/transactions/workload.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr auto always_synced_topic = "state-changelog";

std::int64_t up_to(random_source& random, std::uint64_t most) {
  return 1 + static_cast<std::int64_t>(random.below(most));
}

/// The usual clients and checks, on topics that can afford to lose one replica's cache.
plan draw_minority_plan(std::uint64_t seed, std::int64_t fault_time_ms) {
  auto drawn = draw_large_plan(seed, fault_time_ms, 3 + static_cast<int>(random_source{seed}.below(2)));
  drawn.topics.pop_back();
  for (auto& topic : drawn.topics) {
    topic.replicas = 3;
    topic.min_insync = 2;
  }
  drawn.blackouts = false;
  drawn.power_cuts |= !drawn.crashes;
  return drawn;
}

plan draw_all_replicas_plan(std::uint64_t seed, std::int64_t fault_time_ms) {
  auto drawn = draw_plan(seed, fault_time_ms);
  drawn.producers = drawn.consumers = 0;
  drawn.deletions = drawn.retention = drawn.compaction = false; // the checker needs every record
  for (auto& node : drawn.nodes)
    node.log_retention_ms = -1;
  drawn.topics.resize(1);
  drawn.topics.push_back(drawn.topics.front());
  drawn.topics.back().name = always_synced_topic;
  drawn.topics.back().partitions = 1;
  drawn.blackouts = true;
  return drawn;
}

class window_client : public sequential_client {
public:
  window_client(const world_parts& world, window_checker& checks, std::string name, std::uint64_t seed)
      : sequential_client(world, std::move(name), seed), checks_(checks) {
    for (const auto& wish : world.drawn.topics)
      for (std::int32_t i = 0; i < wish.partitions; ++i)
        places_.push_back({wish.name, i});
    pause(1);
  }

protected:
  virtual void next() = 0;
  void pause(std::int32_t below_ms) {
    after(draw(below_ms), [this] { next(); });
  }
  const place& any_place() { return places_[random_.below(places_.size())]; }

  /// `then` gets the values by offset, or nothing if `from` is beyond the log end.
  void fetch(const place& where, std::int64_t from,
             const std::function<void(std::optional<std::map<std::int64_t, std::string>>)>& then) {
    wire::fetch_request request;
    request.max_bytes = 100'000;
    auto& part = add_part(request, where);
    part.fetch_offset = from;
    part.partition_max_bytes = request.max_bytes;
    call<wire::fetch_response>(
        {where, fetch_epochs_since, fetch_by_name_max}, request,
        [](auto& r) { return r.responses.at(0).partitions.at(0).error_code; },
        [this, where, then](wire::error_code code, auto& r) {
          if (code == wire::error_code::offset_out_of_range)
            return then(std::nullopt);
          if (code != wire::error_code::none)
            return wrong("unexpected " + status());
          then(values_in(where, r.responses[0].partitions[0]));
        });
  }

  window_checker& checks_;
  std::vector<place> places_;

private:
  std::map<std::int64_t, std::string> values_in(const place& where, const wire::fetch_response::partition_data& data) {
    records_read found;
    read_records(data, world_.known, found);
    std::map<std::int64_t, std::string> values;
    for (const auto& one : found.records) {
      values[one.offset] = one.number ? world_.known.of(*one.number).value : "damaged";
      checks_.read(where, one.offset, one.epoch, values[one.offset]);
    }
    return values;
  }
};

class window_writer final : public window_client {
public:
  using window_client::window_client;

private:
  void next() override {
    if (finishing_)
      return stop();
    auto where = any_place();
    auto now = world_.clock.wall();
    auto value = world_.known.of(world_.known.invent(random_, where, 0, now, world_.drawn.padding_max_bytes)).value;
    record::batch_builder builder;
    if (!builder.add(now, "key", value))
      return wrong("cannot build a batch");
    call<wire::produce_response>(
        {where, 3, 12}, wire::produce_request{{}, -1, 2'000, {{where.topic, {}, {{where.partition, builder.build()}}}}},
        [](auto& r) { return r.responses.at(0).partition_responses.at(0).error_code; },
        [this, where, value, sent_ms = world_.clock.ms()](wire::error_code code, auto& r) {
          if (code != wire::error_code::none)
            return wrong("unexpected " + status());
          auto base = r.responses[0].partition_responses[0].base_offset;
          checks_.acknowledged(where, {base, value, sent_ms, world_.clock.ms()});
          pause(random_.one_in(50) ? 3'000 : 30);
        });
  }
};

/// Reads the newest records again and again.
class window_reader final : public window_client {
public:
  using window_client::window_client;

private:
  void next() override {
    if (finishing_)
      return stop();
    auto where = any_place();
    fetch(where, std::max<std::int64_t>(ends_[where] - draw(30), 0), [this, where](auto values) {
      if (!values || !values->empty())
        ends_[where] = values ? values->rbegin()->first + 1 : 0;
      pause(100);
    });
  }

  std::map<place, std::int64_t> ends_;
};

class window_auditor final : public window_client {
public:
  using window_client::window_client;

private:
  void next() override {
    if (places_.empty())
      return stop();
    wire::list_offsets_request request;
    request.replica_id = -1;
    request.topics.push_back({places_.back().topic, {{places_.back().partition, -1, -1}}});
    call<wire::list_offsets_response>(
        {places_.back(), 5}, request, [](auto& r) { return r.topics.at(0).partitions.at(0).error_code; },
        [this](wire::error_code, auto& r) { read_up_to(r.topics[0].partitions[0].offset); });
  }

  void read_up_to(std::int64_t end) {
    auto from = log_.empty() ? 0 : log_.rbegin()->first + 1;
    if (from >= end) {
      checks_.drained(places_.back(), std::exchange(log_, {}));
      places_.pop_back();
      return next();
    }
    fetch(places_.back(), from, [this, end](auto values) {
      if (!values)
        return wrong("the log of " + places_.back().to_string() + " has shrunk");
      log_.merge(*values);
      read_up_to(end);
    });
  }

  std::map<std::int64_t, std::string> log_;
};

class caching_toggler final : public window_client {
public:
  using window_client::window_client;

private:
  void next() override {
    constexpr std::int8_t topic_resource = 2;
    if (finishing_)
      return stop();
    wire::incremental_alter_configs_request request;
    request.resources.push_back(
        {topic_resource, topic().name, {{"write.caching", 0, random_.one_in(3) ? "false" : "true"}}});
    call<wire::incremental_alter_configs_response>(
        {{topic().name, 0}}, request, [](auto& r) { return r.responses.at(0).error_code; },
        [this](wire::error_code code, auto&) {
          code == wire::error_code::none ? pause(4'000) : wrong("unexpected " + status());
        });
  }
};

} // namespace

plan draw_caching_plan(std::uint64_t seed, std::int64_t fault_time_ms) {
  using enum caching_plan::test;
  auto kind = std::array{transactions, minority, all_replicas}[seed % 3];
  auto drawn = kind == minority       ? draw_minority_plan(seed, fault_time_ms)
               : kind == all_replicas ? draw_all_replicas_plan(seed, fault_time_ms)
                                      : draw_transaction_plan(seed, fault_time_ms);
  drawn.blackouts |= kind == transactions;
  random_source random{~seed};
  auto disk_ms = random.one_in(3) ? up_to(random, kind == all_replicas ? 80 : 20) : 0;
  auto flush_ms = up_to(random, disk_ms > 0 || random.one_in(4) ? 100 : 5'000); // a slow disk is to fall behind
  drawn.caching = {kind, flush_ms, random.one_in(3) ? up_to(random, 8'000) : 1'000'000, disk_ms, random.one_in(3)};
  drawn.pauses &= drawn.caching->disk_ms == 0; // a job that waits for its disk cannot be paused
  drawn.sizes.log.cached_straight_bytes = static_cast<std::uint64_t>(up_to(random, 8'000));
  if (random.one_in(2))
    drawn.sizes.log.flush_bytes = limits::mib;
  for (auto& node : drawn.nodes)
    node.broker_configs = {{"write.caching", "true"},
                           {"log.flush.interval.ms", std::to_string(drawn.caching->flush_ms)},
                           {"log.flush.interval.bytes", std::to_string(drawn.caching->flush_bytes)}};
  return drawn;
}

window_promise window_promise_of(const plan& drawn) {
  auto caching = drawn.caching.value_or(caching_plan{});
  return {caching.flush_ms, caching.flush_bytes, caching.disk_ms == 0 && !drawn.pauses && !drawn.full_disks,
          always_synced_topic};
}

std::vector<checker_factory> checkers_omitted_in(const plan& drawn) {
  if (drawn.tests(caching_plan::test::minority))
    return {make_durable_checker};
  if (drawn.tests(caching_plan::test::all_replicas))
    return {make_durable_checker, make_divergence_checker};
  return {};
}

void add_caching_clients(std::vector<std::unique_ptr<client>>& to, const world_parts& world, window_checker& checks,
                         random_source& seeds) {
  if (world.drawn.caching && world.drawn.caching->toggles)
    to.push_back(std::make_unique<caching_toggler>(world, checks, "toggler", seeds.next()));
  if (!world.drawn.tests(caching_plan::test::all_replicas))
    return;
  for (const auto* name : {"writer 1", "writer 2"})
    to.push_back(std::make_unique<window_writer>(world, checks, name, seeds.next()));
  to.push_back(std::make_unique<window_reader>(world, checks, "reader", seeds.next()));
}

std::unique_ptr<client> make_window_auditor(const world_parts& world, window_checker& checks, std::uint64_t seed) {
  return std::make_unique<window_auditor>(world, checks, "auditor", seed);
}

} // namespace troupe::simulation::cluster
