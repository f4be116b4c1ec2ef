// The meta file of a data directory: short lines for people, the last one a checksum over those before it.
#include "runtime/base/crc32c.hpp"
#include "runtime/base/cursor.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/storage/data_directory.hpp"

#include <map>

namespace troupe::storage {

namespace {

constexpr std::string_view meta_title = "troupe data directory\n";
constexpr std::uint32_t meta_format = 1;
/// Format 2 has the level in its format line, which the first release prints when it refuses the directory.
constexpr std::string_view leveled_format = "2 metadata.version=";
constexpr std::size_t meta_max_bytes = 64 * limits::kib;

std::string meta_checksum_line(std::string_view lines) {
  char checksum[4];
  store_be(checksum, crc32c(lines));
  return "checksum " + strings::hex({checksum, sizeof checksum}) + "\n";
}

std::map<std::string_view, std::string_view> meta_fields(std::string_view lines) {
  std::map<std::string_view, std::string_view> fields;
  for (auto line : strings::split(lines, '\n'))
    if (auto space = line.find(' '); space != std::string_view::npos)
      fields[line.substr(0, space)] = line.substr(space + 1);
  return fields;
}

} // namespace

std::string encode_meta(const directory_meta& meta) {
  std::string lines{meta_title};
  auto format = meta.metadata_level == 0 ? std::to_string(meta_format)
                                         : std::string{leveled_format} + std::to_string(meta.metadata_level);
  lines += "format " + format + "\n";
  lines += "cluster " + meta.cluster_id + "\n";
  lines += "node " + std::to_string(meta.node.value()) + "\n";
  lines += "directory " + topic_id{meta.directory_id}.to_string() + "\n";
  lines += "epoch " + std::to_string(meta.broker_epoch) + "\n";
  if (meta.is_extra)
    lines += "role extra\n";
  if (meta.lock_inode != 0)
    lines += "inode " + std::to_string(meta.lock_inode) + "\n";
  return lines + meta_checksum_line(lines);
}

result<directory_meta> decode_meta(std::string_view file) {
  if (!file.starts_with(meta_title))
    return fail(errc::corrupt, "its first line is corrupt");
  auto last = file.rfind("checksum ");
  if (last == std::string_view::npos || file.substr(last) != meta_checksum_line(file.substr(0, last)))
    return fail(errc::corrupt, "checksum mismatch");
  auto fields = meta_fields(file.substr(meta_title.size(), last - meta_title.size()));
  auto format = strings::to_number<std::uint32_t>(fields["format"]);
  std::int16_t level = 0;
  if (fields["format"].starts_with(leveled_format))
    level = strings::to_number<std::int16_t>(fields["format"].substr(leveled_format.size())).value_or(0);
  if (format != meta_format && level <= 0)
    return fail(errc::wrong_format, "the directory has format " + std::string{fields["format"]}
                                        + ", this program knows " + std::to_string(meta_format));
  auto node = strings::to_number<std::int32_t>(fields["node"]);
  auto id = topic_id::parse(fields["directory"]);
  if (!node || !id)
    return fail(errc::corrupt, "invalid content");
  auto epoch = strings::to_number<std::int64_t>(fields["epoch"]).value_or(0); // files of before have none
  return directory_meta{std::string{fields["cluster"]},
                        node_id{*node},
                        id->bytes,
                        epoch,
                        level,
                        fields["role"] == "extra",
                        strings::to_number<std::uint64_t>(fields["inode"]).value_or(0)};
}

result<directory_meta> read_meta(file_system& fs, const std::string& directory) {
  auto path = directory + "/meta";
  auto file = read_file(fs, path, meta_max_bytes);
  if (!file)
    return fail(std::move(file));
  auto meta = decode_meta(*file);
  if (!meta)
    return fail(meta.error().code, path + ": " + meta.error().detail);
  return meta;
}

result<void> join_cluster(file_system& fs, const std::string& directory, const std::string& cluster_id,
                          std::int64_t broker_epoch) {
  auto before = read_meta(fs, directory);
  if (!before)
    return fail(std::move(before));
  if (!before->cluster_id.empty() && before->cluster_id != cluster_id)
    return fail(errc::wrong_format,
                directory + " belongs to the cluster " + before->cluster_id + ", not to " + cluster_id);
  auto meta = *before;
  meta.cluster_id = cluster_id;
  meta.lock_inode = fs.identity(directory + "/lock").inode;
  if (broker_epoch != 0)
    meta.broker_epoch = broker_epoch;
  return meta == *before ? result<void>{} : write_file_atomically(fs, directory + "/meta", encode_meta(meta));
}

result<void> raise_metadata_level(file_system& fs, const std::string& directory, std::int16_t level) {
  auto meta = read_meta(fs, directory);
  if (!meta)
    return fail(std::move(meta));
  if (meta->metadata_level >= level)
    return {};
  meta->metadata_level = level;
  return write_file_atomically(fs, directory + "/meta", encode_meta(*meta));
}

} // namespace troupe::storage
