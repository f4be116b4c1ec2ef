#include "runtime/storage/compaction/compaction_run.hpp"

#include "runtime/storage/fs/aligned_buffer.hpp"
#include "runtime/storage/segment/index_file.hpp"
#include "runtime/storage/segment/segment_files.hpp"
#include "runtime/storage/segment/segment_walk.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

constexpr std::size_t read_size_bytes = 1 * limits::mib;
constexpr std::size_t write_size_bytes = 4 * limits::mib;

} // namespace

struct compaction_run::input {
  input(std::unique_ptr<file> from, const segment_extent& extent, const std::vector<epoch_start>& epochs)
      : log(std::move(from)), source(*log, read_size_bytes, extent.size_bytes),
        walk(source, epochs, 0, extent.base, extent.end) {}

  std::unique_ptr<file> log;
  sequential_source source;
  segment_walk walk;
};

struct compaction_run::output {
  std::string path;
  std::string index_path;
  std::unique_ptr<file> log;
  compacted_segment made;
  aligned_buffer buffer;
  std::uint64_t written = 0; ///< whole blocks
  std::uint64_t index_gap = 0;
  std::string index;

  result<void> write() {
    if (buffer.empty())
      return {};
    auto done = log->write_at(written, buffer.view());
    written += buffer.size();
    buffer.clear();
    return done;
  }
};

compaction_run::compaction_run(file_system& fs, compaction_options options, compaction_order order)
    : fs_(fs), options_(std::move(options)), order_(std::move(order)),
      core_(order_, options_.memory_bytes, options_.seed) {
  while (next_ < order_.segments.size() && order_.segments[next_].end <= core_.learns_from())
    ++next_;
}

compaction_run::~compaction_run() {
  if (!out_)
    return;
  static_cast<void>(fs_.remove(out_->path));
  static_cast<void>(fs_.remove(out_->index_path));
}

result<std::optional<compacted_segment>> compaction_run::step() {
  if (is_learning_) {
    auto more = read_some(true);
    if (!more)
      return fail(std::move(more));
    if (*more)
      return std::nullopt;
    is_learning_ = false;
    in_.reset();
    next_ = 0;
    if (auto removed = remove_leftovers(); !removed)
      return fail(std::move(removed));
  }
  if (!out_)
    if (auto begun = begin_output(); !begun)
      return fail(std::move(begun));
  auto more = read_some(false);
  if (!more)
    return fail(std::move(more));
  return *more ? std::nullopt : end_output();
}

/// What an earlier life, or a run that came to nothing, has written and nobody ever read. What has its name already may
/// be in the checkpoint on disk, even if the log knows newer ones: only the segment store removes that.
result<void> compaction_run::remove_leftovers() {
  auto directory = partition_directory(options_.directory, order_.partition);
  auto names = fs_.list(directory);
  if (!names)
    return fail(std::move(names));
  for (auto& name : *names)
    if (segment_of_file(name, ".log.new") || segment_of_file(name, ".index.new"))
      if (auto removed = fs_.remove(directory + "/" + name); !removed && removed.error() != errc::not_found)
        return removed;
  return {};
}

/// Reads about a step's worth of batches, up to where the keys do not fit any more, or to the end of what goes into one
/// file: then it is false.
result<bool> compaction_run::read_some(bool learns) {
  auto stop = learns ? order_.segments.size() : group_end_;
  std::vector<bytes> made;
  for (std::size_t read = 0; next_ < stop;) {
    if (read >= options_.step_bytes)
      return true;
    if (!in_)
      if (auto begun = begin_input(); !begun)
        return fail(std::move(begun));
    auto batch = in_->walk.next();
    if (!batch)
      return fail(std::move(batch));
    auto& segment = order_.segments[next_];
    if (auto& damage = in_->walk.damaged()) {
      auto reached = *batch ? (*batch)->view.base_offset() : segment.end;
      rot_ = {order_.partition, segment.name(), damage->position, damage->end - damage->position,
              damage->expected, reached};
      return fail(errc::corrupt,
                  in_->log->path() + " at " + std::to_string(damage->position) + ": " + damage->sentence);
    }
    if (!*batch) {
      in_.reset();
      ++next_;
      continue;
    }
    auto& [position, view, data] = **batch;
    read += data.size();
    read_bytes_ += data.size();
    if (learns && !core_.learn(view))
      return false;
    if (learns)
      continue;
    made.clear();
    core_.rewrite(view, data, made);
    if (auto added = add(made); !added)
      return fail(std::move(added));
  }
  return false;
}

result<void> compaction_run::begin_input() {
  auto& segment = order_.segments[next_];
  auto log = fs_.open(segment_path(options_.directory, order_.partition, segment.name()), {.direct = true});
  if (!log)
    return fail(std::move(log));
  in_ = std::make_unique<input>(options_.scheduler->in_background(std::move(*log)), segment, order_.epochs);
  return {};
}

/// As many segments become one as fitted into one before: so small ones do not pile up.
result<void> compaction_run::begin_output() {
  auto& segments = order_.segments;
  auto& first = segments[next_];
  auto size = first.size_bytes;
  group_end_ = next_ + 1;
  std::uint32_t revision = first.revision;
  while (group_end_ < segments.size() && segments[group_end_].base < core_.end()
         && size + segments[group_end_].size_bytes <= order_.segment_bytes) {
    size += segments[group_end_].size_bytes;
    ++group_end_;
  }
  auto out = std::make_unique<output>();
  out->made = {order_.partition, order_.round, {}, {first.base, 0, no_timestamp, {}, revision + 1}, no_offset};
  for (auto i = next_; i < group_end_; ++i)
    out->made.replaced.push_back(segments[i].name());
  out->path = new_segment_path(options_.directory, order_.partition, out->made.segment.name());
  out->index_path = new_index_path(options_.directory, order_.partition, out->made.segment.name());
  auto log = fs_.open(out->path, {.create = true, .write = true, .direct = true});
  if (!log)
    return fail(std::move(log));
  out->log = options_.scheduler->in_background(std::move(*log));
  out_ = std::move(out);
  return out_->log->truncate(0);
}

result<void> compaction_run::add(const std::vector<bytes>& batches) {
  auto& segment = out_->made.segment;
  for (auto& data : batches) {
    auto view = record::batch_view::parse(data.view());
    if (!view)
      return fail(std::move(view));
    if (segment.size_bytes == 0 || out_->index_gap >= order_.index_interval_bytes) {
      encode_index_entry({view->base_offset(), segment.size_bytes, segment.max_timestamp.timestamp}, out_->index);
      out_->index_gap = 0;
    }
    if (segment.size_bytes == 0)
      segment.first_timestamp = view->max_timestamp();
    if (view->max_timestamp() > segment.max_timestamp.timestamp)
      segment.max_timestamp = {view->max_timestamp(), view->base_offset()};
    out_->made.has_records |= view->record_count() > 0;
    segment.size_bytes += data.size();
    out_->index_gap += data.size();
    for (auto rest = data.view(); !rest.empty();) {
      auto part = rest.substr(0, write_size_bytes - out_->buffer.size());
      out_->buffer.append(part);
      rest.remove_prefix(part.size());
      if (out_->buffer.size() == write_size_bytes)
        if (auto written = out_->write(); !written)
          return written;
    }
  }
  return {};
}

result<std::optional<compacted_segment>> compaction_run::end_output() {
  std::vector<bytes> rest;
  core_.finish(rest);
  if (auto added = add(rest); !added)
    return fail(std::move(added));
  auto& made = out_->made;
  out_->buffer.pad();
  auto index = fs_.open(out_->index_path, {.create = true, .write = true});
  if (!index)
    return fail(std::move(index));
  auto done = out_->write()
                  .and_then([&] { return out_->log->truncate(made.segment.size_bytes); })
                  .and_then([&] { return out_->log->sync(); })
                  .and_then([&] { return (*index)->truncate(0); })
                  .and_then([&] { return (*index)->write_at(0, out_->index); })
                  .and_then([&] { return (*index)->sync(); });
  if (!done)
    return fail(std::move(done));
  written_bytes_ += made.segment.size_bytes;
  auto& segments = order_.segments;
  done_ = group_end_ == segments.size() || segments[group_end_].base >= core_.end();
  if (done_)
    made.compacted_end = core_.end();
  auto finished = std::move(made);
  out_.reset();
  return finished;
}

} // namespace troupe::storage
