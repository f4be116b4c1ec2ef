#include "cli/link/link_export.hpp"

#include "actors/operations/link/cut_transactions.hpp"
#include "cli/consume/record_format.hpp"
#include "cli/consume/record_reader.hpp"
#include "runtime/base/closed_directory.hpp"

#include <cstdio>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <unistd.h>

namespace troupe::command {

namespace {

using export_stream = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

constexpr std::int32_t export_fetch_bytes = 1 << 20;

/// It may begin before the loss, and there has only the records of the transactions that the loss cuts.
struct exported_range : mirror::loss {
  offset cut{0};
  std::vector<operations::transactional_batch> before_cut{};

  bool includes(offset at) const {
    const auto batch = std::ranges::upper_bound(before_cut, at, {}, &operations::transactional_batch::until);
    return at >= cut || (batch != before_cut.end() && batch->from <= at);
  }
};

result<exported_range> with_whole_transactions(admin_client& admin, const mirror::loss& loss) {
  const auto batches = admin.describe_topic(loss.topic).and_then([&](const auto& topic) {
    operations::cluster_log_reader log{
        admin, operations::single_partition(topic, static_cast<std::size_t>(loss.partition)), export_fetch_bytes};
    return operations::batches_before_cut(log, offset{loss.from});
  });
  return batches.transform([&](const auto& found) {
    exported_range range{loss, offset{loss.from}, found};
    range.from = found.empty() ? loss.from : found.front().from.value();
    return range;
  });
}

result<void> export_failure(const std::string& path) {
  return fail(errc::io_error, "cannot write " + path + ": " + std::strerror(errno));
}

result<void> sync_export_directory(const std::string& path) {
  auto descriptor = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0)
    return export_failure(path);
  auto synced = ::fsync(descriptor) == 0 ? result<void>{} : export_failure(path);
  ::close(descriptor);
  return synced;
}

result<void> export_range(admin_client& admin, const exported_range& range, std::FILE* out, exported_file& file) {
  result<void> written;
  auto write = [&](const client::record_batch& batch, offset end) {
    std::string text;
    for (const auto& record : batch)
      if (record.offset < end && range.includes(record.offset)) {
        append_json({batch.topic(), batch.partition(), record.offset, record.timestamp, record.key, record.value,
                     record.headers()},
                    text);
        ++file.records;
      }
    if (std::fwrite(text.data(), 1, text.size(), out) != text.size())
      written = export_failure(file.path);
    return std::min(batch.next_offset(), end);
  };
  record_reader reader{admin,
                       {.topics = {range.topic},
                        .partitions = {range.partition},
                        .from = {admin_requests::start_point::kind::at_offset, range.from},
                        .until = {{admin_requests::start_point::kind::at_offset, range.until}},
                        .is_read_committed = !file.is_undecided},
                       write};
  while (written && reader.has_more())
    reader.poll();
  return reader.close().and_then([&] { return written; });
}

/// An incomplete file is removed.
result<void> export_ranges(admin_client& admin, const std::vector<exported_range>& ranges, exported_file& file) {
  const export_stream out{std::fopen(file.path.c_str(), "wxe"), &std::fclose};
  if (!out && errno == EEXIST)
    return fail(errc::already_exists, file.path + " exists, so nothing was changed; export to another directory");
  if (!out)
    return export_failure(file.path);
  result<void> written;
  for (const auto& range : ranges)
    if (written)
      written = export_range(admin, range, out.get(), file);
  if (written && (std::fflush(out.get()) != 0 || ::fsync(::fileno(out.get())) != 0))
    written = export_failure(file.path);
  if (!written)
    ::unlink(file.path.c_str());
  return written;
}

} // namespace

result<std::vector<exported_file>> export_losses(admin_client& admin, const std::vector<mirror::loss>& losses,
                                                 const std::string& directory) {
  std::map<std::string, admin_client::partition_offsets> stable;
  std::map<std::pair<std::string, bool>, std::vector<exported_range>> by_file;
  for (const auto& loss : losses) {
    if (!loss.is_discarded)
      continue;
    if (!stable.contains(loss.topic)) {
      auto offsets = admin.list_offsets(loss.topic, admin_client::latest, true);
      if (!offsets)
        return fail(std::move(offsets));
      stable[loss.topic] = std::move(*offsets);
    }
    auto whole = with_whole_transactions(admin, loss);
    if (!whole)
      return fail(std::move(whole));
    auto decided = *whole;
    auto undecided = *whole;
    decided.until = undecided.from =
        std::clamp(stable[loss.topic][partition_id{loss.partition}].value(), whole->from, loss.until);
    if (decided.from < decided.until)
      by_file[{loss.topic, false}].push_back(decided);
    if (undecided.from < undecided.until)
      by_file[{loss.topic, true}].push_back(undecided);
  }
  std::error_code problem;
  if (create_closed_directories(directory, problem); problem)
    return fail(errc::io_error, "cannot create " + directory + ": " + problem.message());
  std::vector<exported_file> files;
  for (const auto& [key, ranges] : by_file) {
    const auto& [topic, is_undecided] = key;
    auto path = std::filesystem::path{directory} / (topic + (is_undecided ? ".undecided.json" : ".jsonl"));
    if (auto written = export_ranges(admin, ranges, files.emplace_back(exported_file{topic, path, 0, is_undecided}));
        !written)
      return fail(std::move(written));
  }
  return sync_export_directory(directory).transform([&] { return std::move(files); });
}

} // namespace troupe::command
