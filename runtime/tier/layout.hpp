// The keys in the object store. docs/design/formats.md has their grammar.
#pragma once

#include "runtime/metadata/tier_state.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace troupe::tier {

/// Makes a key unique, so that no object is ever overwritten.
struct object_id {
  std::uint64_t sequence = 0; ///< of the commit for which the object was written
  leader_epoch epoch;
  std::uint64_t nonce = 0;

  friend bool operator==(const object_id&, const object_id&) = default;
};

constexpr metadata::writer_token no_writer{0};

/// The upper half of a nonce is the token of the writer, if that has one.
std::uint64_t nonce_of(metadata::writer_token writer, std::uint64_t random);
metadata::writer_token writer_of(const object_id& id);

constexpr std::string_view data_suffix = ".data";
constexpr std::string_view page_suffix = ".page";
constexpr std::string_view manifest_suffix = ".list";

/// Folders end in '/'.
std::string cluster_folder(std::string_view cluster_id);
std::string topic_folder(std::string_view cluster_id, const topic_id& topic);
std::string partition_folder(std::string_view cluster_id, const topic_partition& partition);
std::string heads_folder(const std::string& of_partition);
std::string snapshots_folder(std::string_view cluster_id);
std::string brokers_folder(std::string_view cluster_id);
std::string writers_folder(std::string_view cluster_id);
std::string claims_folder(std::string_view cluster_id);
std::string schema_ids_folder(std::string_view cluster_id);
/// Whether partition_folder() could have returned it.
bool is_partition_folder(std::string_view folder);

std::string object_key(const std::string& of_partition, const object_id& id, std::string_view suffix);
/// Nothing unless `key` is an object_key() in that folder.
std::optional<object_id> id_of(const std::string& of_partition, std::string_view key);

/// The keys of a partition's heads sort like their commits.
std::string head_key(const std::string& of_partition, const metadata::tier_state& state);
/// Nothing unless `key` is a head_key() in that folder.
std::optional<std::uint64_t> sequence_of_head(const std::string& of_partition, std::string_view key);

struct head_name {
  std::uint64_t sequence = 0;
  metadata::writer_token writer;
};
/// Likewise.
std::optional<head_name> head_name_of(const std::string& of_partition, std::string_view key);

/// The keys of claims sort by generation.
std::string claim_key(std::string_view cluster_id, const metadata::store_claim& claim);
std::optional<metadata::store_claim> claim_of(std::string_view cluster_id, std::string_view key);

/// An object without content, by which one writer showed itself to others at metadata.version 10. Only read.
struct writer_marker {
  metadata::writer_token writer;
  metadata::writer_token seen = no_writer; ///< another writer, whose marker this one has found
  std::uint64_t incarnation = 0;           ///< of the broker that wrote it; 0: any
  std::uint64_t time_ms = 0;               ///< of a heartbeat; 0: it is none
};
std::string writer_key(std::string_view cluster_id, const writer_marker& marker);
std::optional<writer_marker> writer_marker_of(std::string_view cluster_id, std::string_view key);

/// An object without content that says when a topic was deleted.
std::string deletion_key(const std::string& of_topic, timestamp_ms deleted_at);
std::optional<timestamp_ms> deletion_time_of(const std::string& of_topic, std::string_view key);

/// An object without content that says that this schema id has been given out.
std::string schema_id_key(std::string_view cluster_id, std::int32_t id);
std::optional<std::int32_t> schema_id_of(std::string_view cluster_id, std::string_view key);

/// A copy of the cluster's metadata. The keys sort by `number`.
struct snapshot_name {
  std::uint64_t number = 0;
  timestamp_ms taken_at;
};

std::string snapshot_key(std::string_view cluster_id, const snapshot_name& name);
std::optional<snapshot_name> snapshot_of(std::string_view cluster_id, std::string_view key);

} // namespace troupe::tier
