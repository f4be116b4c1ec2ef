#include "runtime/tier/layout.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace troupe::tier {

namespace {

constexpr std::string_view head_suffix = ".head";
constexpr std::string_view snapshot_suffix = ".snapshot";
constexpr std::string_view deletion_suffix = ".deleted";

metadata::writer_token token_of(std::uint64_t number) {
  return metadata::writer_token{static_cast<std::uint32_t>(number)};
}

std::string padded(std::uint64_t number) {
  constexpr std::size_t digits = 20;
  auto text = std::to_string(number);
  return std::string(digits - text.size(), '0') + text;
}

/// The numbers of FOLDER/N-N-N.SUFFIX.
template <std::size_t Count>
std::optional<std::array<std::uint64_t, Count>> numbers_in(std::string_view key, std::string_view folder,
                                                           std::string_view suffix) {
  if (!key.starts_with(folder) || !key.substr(folder.size()).ends_with(suffix))
    return std::nullopt;
  auto rest = key.substr(folder.size(), key.size() - folder.size() - suffix.size());
  std::array<std::uint64_t, Count> numbers{};
  for (auto& number : numbers) {
    auto text = &number == &numbers.back() ? rest : rest.substr(0, rest.find('-'));
    auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (problem != std::errc{} || end != text.data() + text.size())
      return std::nullopt;
    rest.remove_prefix(std::min(rest.size(), text.size() + 1));
  }
  return numbers;
}

} // namespace

std::uint64_t nonce_of(metadata::writer_token writer, std::uint64_t random) {
  return writer == no_writer ? random : std::uint64_t{writer.value()} << 32 | random >> 32;
}

metadata::writer_token writer_of(const object_id& id) { return token_of(id.nonce >> 32); }

std::string cluster_folder(std::string_view cluster_id) { return std::string{cluster_id} + '/'; }

std::string topic_folder(std::string_view cluster_id, const topic_id& topic) {
  return cluster_folder(cluster_id) + topic.to_string() + '/';
}

std::string partition_folder(std::string_view cluster_id, const topic_partition& partition) {
  return topic_folder(cluster_id, partition.topic) + std::to_string(partition.partition.value()) + '/';
}

std::string heads_folder(const std::string& of_partition) { return of_partition + "heads/"; }
std::string snapshots_folder(std::string_view cluster_id) { return cluster_folder(cluster_id) + "cluster/"; }
std::string brokers_folder(std::string_view cluster_id) { return cluster_folder(cluster_id) + "brokers/"; }

std::string writers_folder(std::string_view cluster_id) { return cluster_folder(cluster_id) + "writers/"; }
std::string claims_folder(std::string_view cluster_id) { return cluster_folder(cluster_id) + "claims/"; }
std::string schema_ids_folder(std::string_view cluster_id) { return cluster_folder(cluster_id) + "schema-ids/"; }

bool is_partition_folder(std::string_view folder) {
  auto first = folder.find('/');
  auto second = first == std::string_view::npos ? first : folder.find('/', first + 1);
  return second != std::string_view::npos && first > 0 && folder.front() != '.'
         && topic_id::parse(folder.substr(first + 1, second - first - 1))
         && numbers_in<1>(folder, folder.substr(0, second + 1), "/");
}

std::string object_key(const std::string& of_partition, const object_id& id, std::string_view suffix) {
  return of_partition + padded(id.sequence) + '-' + std::to_string(id.epoch.value()) + '-' + std::to_string(id.nonce)
         + std::string{suffix};
}

std::optional<object_id> id_of(const std::string& of_partition, std::string_view key) {
  for (auto suffix : {data_suffix, page_suffix, manifest_suffix})
    if (auto numbers = numbers_in<3>(key, of_partition, suffix); numbers && (*numbers)[1] <= INT32_MAX)
      return object_id{(*numbers)[0], leader_epoch{static_cast<std::int32_t>((*numbers)[1])}, (*numbers)[2]};
  return std::nullopt;
}

std::string head_key(const std::string& of_partition, const metadata::tier_state& state) {
  auto writer = state.history.writer();
  return heads_folder(of_partition) + padded(state.sequence) + '-'
         + padded(static_cast<std::uint64_t>(state.start.value()))
         + (writer == no_writer ? "" : '-' + std::to_string(writer.value())) + std::string{head_suffix};
}

std::optional<std::uint64_t> sequence_of_head(const std::string& of_partition, std::string_view key) {
  auto name = head_name_of(of_partition, key);
  return name ? std::optional{name->sequence} : std::nullopt;
}

std::optional<head_name> head_name_of(const std::string& of_partition, std::string_view key) {
  auto folder = heads_folder(of_partition);
  if (auto numbers = numbers_in<2>(key, folder, head_suffix))
    return head_name{numbers->front(), no_writer};
  if (auto numbers = numbers_in<3>(key, folder, head_suffix); numbers && numbers->back() <= UINT32_MAX)
    return head_name{numbers->front(), token_of(numbers->back())};
  return std::nullopt;
}

std::string claim_key(std::string_view cluster_id, const metadata::store_claim& claim) {
  return claims_folder(cluster_id) + padded(claim.generation) + '-' + std::to_string(claim.writer.value());
}

std::optional<metadata::store_claim> claim_of(std::string_view cluster_id, std::string_view key) {
  auto numbers = numbers_in<2>(key, claims_folder(cluster_id), "");
  if (!numbers || numbers->back() > UINT32_MAX)
    return std::nullopt;
  return metadata::store_claim{numbers->front(), token_of(numbers->back())};
}

std::string writer_key(std::string_view cluster_id, const writer_marker& marker) {
  return writers_folder(cluster_id) + std::to_string(marker.writer.value()) + '-' + std::to_string(marker.seen.value())
         + '-' + std::to_string(marker.incarnation) + '-' + std::to_string(marker.time_ms);
}

std::optional<writer_marker> writer_marker_of(std::string_view cluster_id, std::string_view key) {
  auto numbers = numbers_in<4>(key, writers_folder(cluster_id), "");
  if (!numbers || std::max((*numbers)[0], (*numbers)[1]) > UINT32_MAX)
    return std::nullopt;
  return writer_marker{token_of((*numbers)[0]), token_of((*numbers)[1]), (*numbers)[2], (*numbers)[3]};
}

std::string deletion_key(const std::string& of_topic, timestamp_ms deleted_at) {
  return of_topic + padded(static_cast<std::uint64_t>(deleted_at.value())) + std::string{deletion_suffix};
}

std::optional<timestamp_ms> deletion_time_of(const std::string& of_topic, std::string_view key) {
  auto numbers = numbers_in<1>(key, of_topic, deletion_suffix);
  if (!numbers || numbers->front() > INT64_MAX / 2)
    return std::nullopt;
  return timestamp_ms{static_cast<std::int64_t>(numbers->front())};
}

std::string schema_id_key(std::string_view cluster_id, std::int32_t id) {
  return schema_ids_folder(cluster_id) + std::to_string(id);
}

std::optional<std::int32_t> schema_id_of(std::string_view cluster_id, std::string_view key) {
  auto numbers = numbers_in<1>(key, schema_ids_folder(cluster_id), "");
  if (!numbers || numbers->front() > INT32_MAX)
    return std::nullopt;
  return static_cast<std::int32_t>(numbers->front());
}

std::string snapshot_key(std::string_view cluster_id, const snapshot_name& name) {
  return snapshots_folder(cluster_id) + padded(name.number) + '-' + std::to_string(name.taken_at.value())
         + std::string{snapshot_suffix};
}

std::optional<snapshot_name> snapshot_of(std::string_view cluster_id, std::string_view key) {
  auto numbers = numbers_in<2>(key, snapshots_folder(cluster_id), snapshot_suffix);
  if (!numbers || (*numbers)[1] > INT64_MAX)
    return std::nullopt;
  return snapshot_name{(*numbers)[0], timestamp_ms{static_cast<std::int64_t>((*numbers)[1])}};
}

} // namespace troupe::tier
