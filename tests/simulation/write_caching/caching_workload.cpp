#include "tests/simulation/write_caching/caching_workload.hpp"

#include "runtime/record/builder.hpp"
#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/list_offsets.hpp"
#include "runtime/wire/produce.hpp"
#include "tests/simulation/reading.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr auto always_synced_topic = "state-changelog";

std::int64_t up_to(random_source& random, std::uint64_t most) {
  return 1 + static_cast<std::int64_t>(random.below(most));
}

/// The usual clients and checks, on topics that can afford to lose one replica's cache.
void plan_minority(plan& drawn) {
  for (auto& topic : drawn.topics) {
    topic.replicas = 3;
    topic.min_insync = 2;
    topic.is_cached = topic.used_by != workload::transactions && topic.used_by != workload::output;
  }
  drawn.blackouts = false;
  drawn.power_cuts |= !drawn.crashes;
}

/// Only the window's clients can tell an allowed loss. Transactions must be synced all the same.
void plan_all_replicas(plan& drawn) {
  for (auto& topic : drawn.topics)
    if (topic.used_by != workload::transactions && topic.used_by != workload::output)
      topic.configs.emplace_back("write.caching", "false");
  drawn.add_topic("cached", drawn.topics.front().partitions, workload::window).is_cached = true;
  drawn.add_topic(always_synced_topic, 1, workload::window);
  // Without a power cut, nothing at all may be lost.
  drawn.kills_all = drawn.crashes;
  drawn.blackouts = drawn.power_cuts || !drawn.crashes;
}

class window_client : public sequential_client {
public:
  window_client(const world_parts& world, window_checker& checks, std::string name, std::uint64_t seed)
      : sequential_client(world, std::move(name), seed), checks_(checks) {
    for (const auto& wish : world.drawn.topics)
      for (std::int32_t i = 0; wish.used_by == workload::window && i < wish.partitions; ++i)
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
    produce(where, {{"key", value}}, [this, where, value, sent_ms = world_.clock.ms()](std::int64_t base) {
      checks_.acknowledged(where, {base, value, sent_ms, world_.clock.ms()});
      checks_.check_unsynced(where, [&](std::int64_t at) { return world_.disks.copies(where, at, 1) > 0; });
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
    fetch(where, std::max(ends_[where] - draw(30), world_.known.facts(where).first_offset), [this, where](auto values) {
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
    auto from = log_.empty() ? world_.known.facts(places_.back()).first_offset : log_.rbegin()->first + 1;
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
    // Where any number of replicas may fail, the other topics must stay synced.
    const auto& name =
        world_.drawn
            .topic_of(world_.drawn.tests(caching_plan::test::minority)               ? workload::plain
                      : world_.drawn.has(feature::transactions) && random_.one_in(2) ? workload::transactions
                                                                                     : workload::window)
            .name;
    wire::incremental_alter_configs_request request;
    request.resources.push_back({topic_resource, name, {{"write.caching", 0, random_.one_in(3) ? "false" : "true"}}});
    call<wire::incremental_alter_configs_response>(
        {{name, 0}}, request, [](auto& r) { return r.responses.at(0).error_code; },
        [this](wire::error_code code, auto&) {
          code == wire::error_code::none ? pause(4'000) : wrong("unexpected " + status());
        });
  }
};

} // namespace

void plan_caching(plan& drawn, caching_plan::test kind, random_source& random) {
  auto is_minority = kind == caching_plan::test::minority;
  (is_minority ? plan_minority : plan_all_replicas)(drawn);
  auto is_busy = drawn.features.meets({feature::transactions, feature::queues, feature::links, feature::actor});
  auto disk_ms = random.one_in(3) && drawn.lasting_faults.empty() ? up_to(random, is_minority || is_busy ? 20 : 80) : 0;
  auto flush_ms = up_to(random, disk_ms > 0 || random.one_in(4) ? 100 : 5'000); // a slow disk is to fall behind
  drawn.caching = {kind, flush_ms, random.one_in(3) ? up_to(random, 8'000) : 1'000'000, disk_ms, random.one_in(3)};
  drawn.pauses &= drawn.caching->disk_ms == 0; // a job that waits for its disk cannot be paused
  drawn.sizes.log.cached_straight_bytes = static_cast<std::uint64_t>(up_to(random, 8'000));
  if (random.one_in(2))
    drawn.sizes.log.flush_bytes = limits::mib;
  auto is_often_full = random.one_in(4);
  drawn.sizes.spool = {.file_bytes = static_cast<std::uint64_t>(up_to(random, is_often_full ? 4 : 128)) * limits::kib,
                       .files_max = static_cast<std::size_t>(up_to(random, is_often_full ? 2 : 16))};
  for (auto& node : drawn.nodes)
    node.broker_configs = {{"write.caching", "true"},
                           {"log.flush.interval.ms", std::to_string(drawn.caching->flush_ms)},
                           {"log.flush.interval.bytes", std::to_string(drawn.caching->flush_bytes)}};
}

window_promise window_promise_of(const plan& drawn) {
  auto caching = drawn.caching.value_or(caching_plan{});
  return {caching.flush_ms, caching.flush_bytes,
          caching.disk_ms == 0 && !drawn.pauses && !drawn.full_disks && drawn.lasting_faults.empty()
              && !(drawn.failing_disks && drawn.orderly_stops), // a stopping node outlives its disk
          always_synced_topic};
}

std::vector<judge::exemption> exemptions_in(const plan& drawn) {
  auto is_cached = [&drawn](const std::string& topic) {
    auto found = std::ranges::find(drawn.topics, topic, &topic_wish::name);
    return found == drawn.topics.end() ? drawn.tests(caching_plan::test::minority) && !topic.starts_with('_')
                                       : found->is_cached;
  };
  // A restored topic's records are committed as soon as its leader has them: any other would load them too.
  auto may_be_unsynced = [is_cached](const std::string& topic) {
    return is_cached(topic) || topic.find('.') != std::string::npos;
  };
  if (drawn.tests(caching_plan::test::minority))
    return {{make_durable_checker, may_be_unsynced}};
  return {{make_durable_checker, may_be_unsynced}, {make_divergence_checker, is_cached}};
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
