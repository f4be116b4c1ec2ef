#include "tests/simulation/links/link_clients.hpp"

#include "runtime/metadata/topic_name.hpp"
#include "runtime/record/builder.hpp"
#include "runtime/wire/offset_commit.hpp"
#include "runtime/wire/produce.hpp"
#include "tests/simulation/transactions/sequential_client.hpp"
#include <troupe/check.hpp>

#include <spdlog/fmt/fmt.h>

namespace troupe::simulation::cluster {

namespace {

/// Repeats one kind of request while the cluster has topics.
class looping_client : public sequential_client {
public:
  looping_client(site& at, std::string name, std::uint64_t seed)
      : sequential_client(at.parts(), std::move(name), seed) {
    again();
  }

protected:
  virtual void next(const place& where) = 0;

  void again(std::int64_t delay_ms = 0) {
    after(delay_ms, [this] {
      if (auto places = world_.known.live_places(workload::link); !places.empty())
        next(places[random_.below(places.size())]);
    });
  }

  void commit(const std::string& group, const group_offsets& offsets, std::function<void()> then) {
    constexpr wire::api_version commit_epochs_since = 6;
    constexpr wire::api_version commit_by_name_max = 9;
    wire::offset_commit_request request;
    request.group_id = group;
    for (const auto& [where, one] : offsets) {
      if (request.topics.empty() || request.topics.back().name != where.topic)
        request.topics.emplace_back().name = where.topic;
      request.topics.back().partitions.push_back({where.partition, one.at, one.epoch, one.note});
    }
    call<wire::offset_commit_response>(
        {coordinator_of(metadata::offsets_topic_name, group), commit_epochs_since, commit_by_name_max}, request,
        [](auto& r) {
          std::int16_t code = 0;
          for (const auto& topic : r.topics)
            for (const auto& one : topic.partitions)
              code = code != 0 ? code : one.error_code;
          return code;
        },
        [this, then](wire::error_code code, auto&) { code == wire::error_code::none ? then() : wrong(status()); });
  }
};

class idempotent_writer final : public looping_client {
public:
  using on_stored = std::function<void(const place&, std::int64_t, const log_entry&)>;

  idempotent_writer(site& at, std::int64_t producer, on_stored stored, std::uint64_t seed)
      : looping_client(at, "writer", seed), producer_(producer), stored_(std::move(stored)) {}

private:
  /// A refused batch is sent again unchanged, since an earlier attempt may have reached the real leader.
  struct lane {
    std::int32_t sequence = 0;
    std::optional<log_entry> record;
  };

  void next(const place& where) override {
    constexpr wire::api_version all_codecs_since = 7;
    constexpr wire::api_version produce_by_name_max = 12;
    auto& to = lanes_[where];
    if (!to.record)
      to.record = {log_entry::kind::plain, fmt::format("w{}", draw(5)),
                   fmt::format("{}{}.{}", world_.drawn.name, producer_, to.sequence), world_.clock.wall().value()};
    record::batch_options options;
    options.producer_id = producer_id{producer_};
    options.producer_epoch = producer_epoch{0};
    options.base_sequence = to.sequence;
    options.compression = static_cast<record::compression>(draw(5));
    record::batch_builder builder{options};
    CHECK(builder.add(timestamp_ms{to.record->timestamp}, to.record->key, to.record->value).has_value());
    call<wire::produce_response>(
        {where, all_codecs_since, produce_by_name_max},
        wire::produce_request{{}, -1, 3'000, {{where.topic, {}, {{where.partition, builder.build()}}}}},
        [](auto& r) { return r.responses.at(0).partition_responses.at(0).error_code; },
        [this, where, &to](wire::error_code code, auto& r) {
          if (code == wire::error_code::none) {
            ++to.sequence;
            auto at = r.responses[0].partition_responses[0].base_offset;
            conserve(written(where, at, to.record->key, to.record->value, timestamp_ms{to.record->timestamp}));
            stored_(where, at, *std::exchange(to.record, std::nullopt));
          } else if (code != wire::error_code::policy_violation) {
            wrong(where.to_string() + ": " + status());
          }
          again();
        });
  }

  std::int64_t producer_;
  on_stored stored_;
  std::map<place, lane> lanes_;
};

class offset_committer final : public looping_client {
public:
  offset_committer(link_checker& link, std::uint64_t seed)
      : looping_client(link.source, "committer", seed), link_(link) {}

private:
  void next(const place&) override {
    std::string group = committing_groups.at(random_.below(committing_groups.size()));
    auto number = world_.clock.ms();
    group_offsets offsets;
    for (const auto& where : world_.known.live_places(workload::link)) {
      auto at = std::max<std::int64_t>(link_.acknowledged_end[where] + 3 - draw(random_.one_in(8) ? 100 : 6), 0);
      offsets[where] = {at, draw(20), fmt::format("{} {}", number, at)};
    }
    commit(group, offsets, [this, group, number] {
      link_.last_commits[group] = number;
      again(1 + draw(500));
    });
  }

  link_checker& link_;
};

class mirror_reader final : public looping_client {
public:
  mirror_reader(link_checker& link, std::uint64_t seed) : looping_client(link.mirror, "reader", seed), link_(link) {}

private:
  void next(const place&) override {
    auto places = world_.known.live_places(std::nullopt);
    auto where = places[random_.below(places.size())];
    const auto& known = link_.seen[where];
    auto from = std::max({known.start, link_.deleted_until[where], known.end - draw(30)});
    auto is_committed = !random_.one_in(3);
    call<wire::fetch_response>(
        {where, replica_fetch_since, fetch_by_name_max, draw(static_cast<int>(world_.nodes.size()))},
        fetch_from_replica(where, from, is_committed), [](auto& r) { return r.error_code; },
        [this, where, from, is_committed](wire::error_code, auto& r) {
          if (const auto& data = r.responses.at(0).partitions.at(0);
              data.error_code == 0 && link_.seen[where].take(data, from, is_committed) > from)
            world_.features.saw(feature::links);
          again();
        });
  }

  link_checker& link_;
};

class group_watcher final : public looping_client {
public:
  group_watcher(link_checker& link, bool moves_group, std::uint64_t seed)
      : looping_client(link.mirror, "group watcher", seed), link_(link), moves_group_(moves_group) {}

private:
  void next(const place&) override {
    if (moves_group_ && !link_.has_moved && world_.known.find(linked_topic) && random_.one_in(15))
      return move_group();
    std::string group = committing_groups.at(random_.below(committing_groups.size()));
    call<wire::offset_fetch_response>(
        {coordinator_of(metadata::offsets_topic_name, group), offsets_version, offsets_version}, offsets_request(group),
        first_error, [this, group](wire::error_code, auto& r) {
          link_.read_offsets_at_mirror(group, offsets_in(r));
          again();
        });
  }

  void move_group() {
    note("moves its group");
    link_.is_moving = true;
    commit(moving_group, {{{linked_topic, 0}, {0, -1, moved_note}}}, [this] {
      link_.has_moved = true;
      again();
    });
  }

  link_checker& link_;
  bool moves_group_;
};

} // namespace

wire::fetch_request fetch_from_replica(const place& where, std::int64_t from, bool is_committed) {
  wire::fetch_request request;
  request.isolation_level = is_committed ? 1 : 0;
  request.rack_id = "elsewhere";
  request.topics.emplace_back().topic = where.topic;
  auto& wanted = request.topics[0].partitions.emplace_back();
  wanted.partition = where.partition;
  wanted.fetch_offset = from;
  wanted.partition_max_bytes = 1'000'000;
  return request;
}

wire::offset_fetch_request offsets_request(const std::string& group) {
  wire::offset_fetch_request request;
  request.group_id = group;
  request.require_stable = true;
  return request;
}

std::int16_t first_error(const wire::offset_fetch_response& response) {
  auto code = response.error_code;
  for (const auto& topic : response.topics)
    for (const auto& one : topic.partitions)
      code = code != 0 ? code : one.error_code;
  return code;
}

group_offsets offsets_in(const wire::offset_fetch_response& response) {
  group_offsets offsets;
  for (const auto& topic : response.topics)
    for (const auto& one : topic.partitions)
      if (one.committed_offset >= 0)
        offsets[{topic.name, one.partition_index}] = {one.committed_offset, one.committed_leader_epoch,
                                                      one.metadata.value_or("")};
  return offsets;
}

std::unique_ptr<client> make_source_writer(link_checker& link, std::int64_t producer, std::uint64_t seed) {
  auto stored = [&link](const place& where, std::int64_t at, const log_entry&) {
    link.acknowledged_end[where] = std::max(link.acknowledged_end[where], at + 1);
  };
  return std::make_unique<idempotent_writer>(link.source, producer, stored, seed);
}

std::unique_ptr<client> make_mirror_writer(link_checker& link, std::int64_t producer, std::uint64_t seed) {
  return std::make_unique<idempotent_writer>(link.mirror, producer,
                                             std::bind_front(&link_checker::written_at_mirror, &link), seed);
}

std::unique_ptr<client> make_committer(link_checker& link, std::uint64_t seed) {
  return std::make_unique<offset_committer>(link, seed);
}

std::unique_ptr<client> make_mirror_reader(link_checker& link, std::uint64_t seed) {
  return std::make_unique<mirror_reader>(link, seed);
}

std::unique_ptr<client> make_group_watcher(link_checker& link, bool moves_group, std::uint64_t seed) {
  return std::make_unique<group_watcher>(link, moves_group, seed);
}

} // namespace troupe::simulation::cluster
