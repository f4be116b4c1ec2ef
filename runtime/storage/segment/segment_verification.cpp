#include "runtime/storage/segment/segment_verification.hpp"

#include "runtime/storage/segment/salvaging_source.hpp"
#include "runtime/storage/segment/segment_files.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

/// Consecutive checks both read the chunk in which they meet, so chunks are small.
constexpr std::size_t verified_chunk_bytes = 128 * limits::kib;

struct file_on_disk {
  std::unique_ptr<file> handle; // null: it is missing
  std::uint64_t size_bytes = 0;
};

result<file_on_disk> open_uncached(file_system& fs, const segment_reader_options& options, const std::string& path) {
  auto opened = fs.open(path, {.direct = true, .no_read_ahead = true});
  if (!opened && opened.error() == errc::not_found)
    return file_on_disk{};
  if (!opened)
    return fail(std::move(opened));
  auto size = (*opened)->size();
  if (!size)
    return fail(std::move(size));
  return file_on_disk{options.scheduler->in_background(std::move(*opened)), *size};
}

result<segment_findings> find_incomplete(file_system& fs, const segment_reader_options& options,
                                         const segment_check& check) {
  segment_findings out;
  for (auto& segment : check.segments) {
    if (segment.size_bytes == 0)
      continue;
    auto log = open_uncached(fs, options, segment_path(options.directory, check.partition, segment.name()));
    if (!log)
      return fail(std::move(log));
    if (log->size_bytes < segment.size_bytes)
      out.incomplete.push_back(segment);
    out.read_bytes += limits::block_size_bytes;
  }
  return out;
}

class batch_verification {
public:
  batch_verification(file_system& fs, const segment_reader_options& options, const segment_check& check,
                     file_on_disk log)
      : fs_(fs), options_(options), check_(check), segment_(check.segments.front()), log_(std::move(log)),
        chunk_bytes_(std::min(options.chunk_size_bytes, verified_chunk_bytes)),
        source_(log_.handle.get(), chunk_bytes_, std::min(log_.size_bytes, segment_.size_bytes)) {}

  result<segment_findings> run() {
    auto start = find_start();
    if (!start)
      return fail(std::move(start));
    if (auto walked = walk_from(*start); !walked)
      return fail(std::move(walked));
    if (!out_.rot && out_.next >= segment_.end)
      if (auto checked = check_index(); !checked)
        return fail(std::move(checked));
    out_.read_bytes += source_.read_bytes();
    return std::move(out_);
  }

private:
  result<index_entry> find_start() {
    if (check_.position && *check_.position <= source_.size())
      return index_entry{check_.from, *check_.position};
    if (check_.from <= segment_.base)
      return index_entry{segment_.base, 0};
    return load_index().transform(
        [&](const decoded_index& index) { return index_floor(index.entries, segment_.base, check_.from); });
  }

  result<void> walk_from(const index_entry& start) {
    segment_walk walk{source_, check_.epochs, start.position, start.base, segment_.end};
    while (walk.expected() <= check_.from || walk.position() - start.position < check_.max_bytes
           || walk.position() >= source_.size()) {
      auto batch = walk.next();
      if (!batch)
        return fail(std::move(batch));
      auto damage = walk.damaged();
      if (!*batch && source_.size() < segment_.size_bytes)
        damage = missing_end(damage.value_or(segment_walk::damage{walk.position(), 0, walk.expected(), {}}));
      auto reached = *batch ? (*batch)->view.base_offset() : segment_.end;
      if (damage && reached > std::max(check_.from, damage->expected)) {
        note(*damage, reached);
        out_.checked_bytes = damage->end - start.position;
        return {};
      }
      if (!*batch) {
        out_.next = segment_.end;
        break;
      }
      out_.next = walk.expected();
    }
    out_.position = walk.position();
    out_.checked_bytes = out_.position - start.position;
    return {};
  }

  segment_walk::damage missing_end(segment_walk::damage damage) const {
    damage.end = segment_.size_bytes;
    damage.sentence = !log_.handle ? "the file is missing"
                                   : "the file has " + std::to_string(log_.size_bytes) + " of "
                                         + std::to_string(segment_.size_bytes) + " bytes";
    return damage;
  }

  void note(const segment_walk::damage& damage, offset reached) {
    out_.rot = {check_.partition, segment_.name(), damage.position, damage.end - damage.position,
                damage.expected,  reached};
    out_.damage = segment_path(options_.directory, check_.partition, segment_.name()) + " at "
                  + std::to_string(damage.position) + ": "
                  + (source_.has_unreadable(damage.position, damage.end) ? "a sector is unreadable" : damage.sentence);
    out_.next = reached;
    out_.position = damage.end;
  }

  std::string path_of_index() const { return index_path(options_.directory, check_.partition, segment_.name()); }

  /// The entries that are intact and lie within the file.
  result<decoded_index> load_index() {
    auto index = open_uncached(fs_, options_, path_of_index());
    if (!index)
      return fail(std::move(index));
    if (!index->handle || index->size_bytes > index_max_bytes)
      return decoded_index{{}, {{0, index->handle ? "the file is too large" : "the file is missing"}}};
    if (index->size_bytes == 0)
      return decoded_index{};
    salvaging_source from{index->handle.get(), chunk_bytes_, index->size_bytes};
    auto content = from.range(0, static_cast<std::size_t>(index->size_bytes));
    if (!content)
      return fail(std::move(content));
    out_.read_bytes += from.read_bytes();
    auto decoded = decode_index(content->view(), source_.size());
    if (from.has_unreadable(0, index->size_bytes))
      decoded.damage = {{0, "a sector is unreadable"}};
    return decoded;
  }

  result<void> check_index() {
    return load_index().transform([&](const decoded_index& index) {
      if (!index.damage.empty())
        out_.damage = path_of_index() + " at " + std::to_string(index.damage.front().position) + ": "
                      + index.damage.front().sentence;
      else if (lacks_entries(source_, index.entries, options_.chunk_size_bytes))
        out_.damage = path_of_index() + ": entries are missing";
    });
  }

  file_system& fs_;
  const segment_reader_options& options_;
  const segment_check& check_;
  const segment_extent& segment_;
  file_on_disk log_;
  std::size_t chunk_bytes_;
  salvaging_source source_;
  segment_findings out_;
};

} // namespace

result<segment_findings> verify_segments(file_system& fs, const segment_reader_options& options,
                                         const segment_check& check) {
  if (check.what == segment_check::kind::files)
    return find_incomplete(fs, options, check);
  auto& segment = check.segments.front();
  if (segment.size_bytes == 0)
    return segment_findings{.next = segment.end};
  auto log = open_uncached(fs, options, segment_path(options.directory, check.partition, segment.name()));
  if (!log)
    return fail(std::move(log));
  return batch_verification{fs, options, check, std::move(*log)}.run();
}

} // namespace troupe::storage
