#include "runtime/coordinator/consumer/consumer_records.hpp"

#include "runtime/coordinator/record_codec.hpp"

#include <concepts>

namespace troupe::coordinator {

namespace {

constexpr std::uint32_t streams_profile_tag = 10'000;

bool key_has_name(consumer_key kind) {
  return kind != consumer_key::epoch && kind != consumer_key::assignment_epoch && kind != consumer_key::topology;
}

/// Writes a struct of a flexible version. Each has at most one tagged field.
class consumer_value_writer {
public:
  explicit consumer_value_writer(std::vector<char>& out) : to_(out) {}

  void put(std::monostate) {}
  void put(const group_epoch& what) { put_epoch(what.epoch, what.topics_hash); }
  void put(const target_epoch& what) { put_epoch(what.epoch, what.computed_at.value()); }
  void put(const member_profile& what) {
    fields(what.instance, what.rack, what.client_id, what.client_host, what.topics, what.regex,
           what.rebalance_timeout_ms, what.assignor);
    if (what.classic)
      tagged(std::int8_t{1}, what.classic->session_timeout_ms, what.classic->protocols, no_tags);
    else if (const auto& streams = what.streams)
      tagged<streams_profile_tag>(streams->topology_epoch, streams->process, streams->tags, streams->endpoint);
    else
      put(no_tags);
  }
  void put(const partition_set& what) {
    std::vector<topic_entry> topics;
    for (const auto& one : what)
      add(topics, one);
    fields(topics, no_tags);
  }
  void put(const current_assignment& what) {
    fields(what.epoch, what.previous_epoch, static_cast<std::int8_t>(what.state), what.assigned, what.revoking,
           no_tags);
  }
  void put(const resolved_regex& what) {
    fields(what.topics, what.metadata_version, what.resolved_at.value(), no_tags);
  }
  void put(const wire::streams_topology& what) {
    std::vector<char> encoded;
    wire::encode(what, 0, encoded);
    to_.put({encoded.data(), encoded.size()});
  }

private:
  static constexpr std::int8_t no_tags = 0;

  struct topic_entry {
    topic_id id;
    std::vector<std::int32_t> partitions{};
    std::vector<std::int32_t> epochs{};
  };

  static topic_entry& add(std::vector<topic_entry>& topics, const topic_partition& one) {
    if (topics.empty() || topics.back().id != one.topic)
      topics.push_back({one.topic});
    topics.back().partitions.push_back(one.partition.value());
    return topics.back();
  }

  void fields(const auto&... values) { (put(values), ...); }
  template <std::uint32_t Tag = 0>
  void tagged(const auto&... values) {
    std::vector<char> field;
    consumer_value_writer{field}.fields(values...);
    to_.uvarint(1);
    to_.uvarint(Tag);
    to_.uvarint(static_cast<std::uint32_t>(field.size()));
    to_.put({field.data(), field.size()});
  }
  void put_epoch(std::int32_t epoch, std::int64_t detail) {
    put(epoch);
    tagged(detail);
  }
  void put(std::integral auto number) { to_.number(number); }
  void put(std::string_view text) {
    to_.uvarint(static_cast<std::uint32_t>(text.size() + 1));
    to_.put(text);
  }
  void put(const std::string& text) { put(std::string_view{text}); }
  void put(const std::optional<std::string>& text) { text ? put(*text) : to_.uvarint(0); }
  void put(const member_protocol& what) { fields(what.name, what.metadata.view(), no_tags); }
  void put(const wire::streams_key_value& what) { fields(what.key, what.value); }
  void put(const std::optional<wire::streams_endpoint>& what) {
    if (what)
      fields(std::int8_t{1}, what->host, what->port);
    else
      put(std::int8_t{0});
  }
  void put(const topic_entry& what) {
    for (auto byte : what.id.bytes)
      put(byte);
    put(what.partitions);
    if (what.epochs.empty())
      put(no_tags);
    else
      tagged(what.epochs);
  }
  void put(const owned_partitions& what) {
    std::vector<topic_entry> topics;
    for (const auto& [one, epoch] : what)
      add(topics, one).epochs.push_back(epoch);
    put(topics);
  }
  template <class T>
  void put(const std::vector<T>& values) {
    to_.uvarint(static_cast<std::uint32_t>(values.size() + 1));
    for (const auto& one : values)
      put(one);
  }

  write_cursor to_;
};

class consumer_value_reader {
public:
  explicit consumer_value_reader(read_cursor& from) : from_(from) {}

  consumer_value read(consumer_key kind) {
    switch (kind) {
    case consumer_key::epoch:
      return read<group_epoch>();
    case consumer_key::profile:
      return read<member_profile>();
    case consumer_key::assignment_epoch:
      return read<target_epoch>();
    case consumer_key::target:
      return read<partition_set>();
    case consumer_key::assignment:
      return read<current_assignment>();
    case consumer_key::regex:
      return read<resolved_regex>();
    case consumer_key::topology:
      if (auto topology = wire::decode<wire::streams_topology>(bytes::copy_of(from_.take(from_.remaining())), 0))
        return std::move(*topology);
    }
    from_.fail();
    return {};
  }

private:
  template <class T>
  T read() {
    T value{};
    get(value);
    return value;
  }
  void fields(auto&... values) { (get(values), ...); }
  /// Ends a struct; the tagged field goes to `values`.
  template <std::uint32_t Tag = 0>
  void tags(auto&... values) {
    read_tags(from_, [&](std::uint32_t tag, std::string_view data) {
      read_cursor field{data};
      if (tag == Tag)
        consumer_value_reader{field}.fields(values...);
      if (!field.ok())
        from_.fail();
    });
  }

  void get(group_epoch& what) {
    get(what.epoch);
    tags(what.topics_hash);
  }
  void get(target_epoch& what) {
    get(what.epoch);
    tags(what.computed_at);
  }
  void get(member_profile& what) {
    std::optional<std::string> regex;
    fields(what.instance, what.rack, what.client_id, what.client_host, what.topics, regex, what.rebalance_timeout_ms,
           what.assignor);
    what.regex = regex.value_or("");
    auto before_tags = from_;
    tags(what.classic);
    if (from_.ok() && !what.classic) {
      from_ = before_tags;
      tags<streams_profile_tag>(what.streams);
    }
  }
  void get(std::optional<streams_profile>& what) {
    what.emplace();
    fields(what->topology_epoch, what->process, what->tags);
    if (read<std::int8_t>() > 0)
      what->endpoint = wire::streams_endpoint{read<std::string>(), read<std::uint16_t>()};
  }
  void get(wire::streams_key_value& what) { fields(what.key, what.value); }
  void get(std::optional<classic_profile>& what) {
    if (read<std::int8_t>() <= 0)
      return;
    what.emplace();
    fields(what->session_timeout_ms, what->protocols);
  }
  void get(member_protocol& what) {
    what = {read<std::string>(), bytes::copy_of(read<std::string>())};
    tags();
  }
  void get(partition_set& what) {
    what = partitions_of(read_partitions(0));
    tags();
  }
  void get(current_assignment& what) {
    fields(what.epoch, what.previous_epoch);
    what.state = static_cast<member_state>(read<std::int8_t>());
    what.assigned = read_partitions(what.epoch);
    what.revoking = read_partitions(what.epoch);
    tags();
  }
  void get(resolved_regex& what) {
    fields(what.topics, what.metadata_version, what.resolved_at);
    tags();
  }
  owned_partitions read_partitions(std::int32_t default_epoch) {
    owned_partitions all;
    for (auto left = from_.uvarint(); left > 1 && from_.ok(); --left) {
      topic_id id;
      for (auto& byte : id.bytes)
        get(byte);
      auto partitions = read<std::vector<std::int32_t>>();
      std::vector<std::int32_t> epochs;
      tags(epochs);
      epochs.resize(partitions.size(), default_epoch);
      for (std::size_t i = 0; i < partitions.size(); ++i)
        all[{id, partition_id{partitions[i]}}] = epochs[i];
    }
    return all;
  }
  template <std::integral T>
  void get(T& number) {
    number = from_.number<T>();
  }
  void get(timestamp_ms& time) { time = timestamp_ms{read<std::int64_t>()}; }
  void get(std::string& text) { text = read_short_text(from_); }
  void get(std::optional<std::string>& text) {
    if (auto size = from_.uvarint(); size > 0)
      text = from_.take(size - 1);
  }
  template <class T>
  void get(std::vector<T>& values) {
    for (auto left = from_.uvarint(); left > 1 && from_.ok(); --left)
      get(values.emplace_back());
  }

  read_cursor& from_;
};

} // namespace

partition_set partitions_of(const owned_partitions& owned) {
  partition_set all;
  for (const auto& [one, epoch] : owned)
    all.push_back(one);
  return all;
}

bool is_consumer_key(std::int16_t kind) noexcept {
  auto key = static_cast<consumer_key>(kind);
  return key == consumer_key::epoch || key == consumer_key::regex || key == consumer_key::topology
         || (key >= consumer_key::profile && key <= consumer_key::assignment);
}

encoded_record encode_consumer_record(const consumer_record& what) {
  record_writer key{static_cast<std::int16_t>(what.kind)};
  key.text(what.group);
  if (key_has_name(what.kind))
    key.text(what.name);
  if (what.is_tombstone())
    return {std::move(key.out), std::nullopt};
  record_writer value{0};
  std::visit([&](const auto& one) { consumer_value_writer{value.out}.put(one); }, what.value);
  return {std::move(key.out), std::move(value.out)};
}

result<consumer_record> decode_consumer_record(std::string_view key, std::optional<std::string_view> value) {
  read_cursor from{key};
  consumer_record what;
  what.kind = static_cast<consumer_key>(from.number<std::int16_t>());
  what.group = read_text(from);
  if (key_has_name(what.kind))
    what.name = read_text(from);
  if (from.ok() && value) {
    from = read_cursor{*value};
    if (auto version = from.number<std::int16_t>(); version != 0)
      return fail(errc::unsupported_version,
                  "record value version " + std::to_string(version) + " of group " + what.group);
    what.value = consumer_value_reader{from}.read(what.kind);
  }
  if (!from.ok())
    return fail(errc::malformed, "record of consumer group " + what.group);
  return what;
}

} // namespace troupe::coordinator
