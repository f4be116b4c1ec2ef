// The part of the spool that carries out its queue of writes.
#include "runtime/storage/spool/spool.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// Up to this size, copying a batch costs less than a system call of its own.
constexpr std::size_t joined_batch_max_bytes = 8 * limits::kib;

} // namespace

void spool::wake_writer(std::unique_lock<std::mutex>& lock) {
  auto needs_writer = !queue_.empty() && !std::exchange(has_woken_, true);
  lock.unlock();
  if (needs_writer)
    wake_();
}

void spool::drain() {
  const std::lock_guard order{drain_mutex_};
  auto ends_run = [](const write& one, const write& next) {
    return next.what.file != one.what.file || next.what.slot != one.what.slot + 1 || !next.done != !one.done
           || std::max(one.what.batch.size(), next.what.batch.size()) > joined_batch_max_bytes;
  };
  for (std::unique_lock lock{mutex_}; !queue_.empty() || std::exchange(has_woken_, false); lock.lock()) {
    const auto writes = std::exchange(queue_, {});
    lock.unlock();
    for (std::span rest{writes}; !rest.empty();) {
      auto last = static_cast<std::size_t>(std::ranges::adjacent_find(rest, ends_run) - rest.begin());
      auto run = rest.first(std::min(last + 1, rest.size()));
      rest = rest.subspan(run.size());
      auto has_succeeded = write_run(run);
      finish_run(run, has_succeeded);
      for (const auto& one : run)
        if (one.done)
          one.done(has_succeeded);
    }
  }
}

result<void> spool::create_file(part& target) {
  auto opened = check_room(files_, directory_, target.size_bytes, options_.disk_reserve_bytes).and_then([&] {
    return files_.open(path_of(target.number), {.create = true, .write = true, .mapped = true});
  });
  if (!opened)
    return fail(std::move(opened));
  auto allocated = (*opened)->allocate(target.size_bytes);
  if (allocated)
    target.handle = std::move(*opened);
  else
    static_cast<void>(files_.remove(path_of(target.number)));
  return allocated;
}

/// `run` has writes of one kind to consecutive slots.
bool spool::write_run(std::span<const write> run) {
  const auto& first = run.front();
  auto& target = *first.what.file;
  if (target.is_broken || (!target.handle && !create_file(target)))
    return false;
  const auto table_position = first.what.slot * spool_descriptor_bytes;
  if (!first.done)
    return target.handle->write_at(table_position, std::string(run.size() * spool_descriptor_bytes, '\0')).has_value();
  std::string joined;
  std::string slots;
  for (const auto& [what, name, position, done] : run) {
    const auto batch = what.batch.view();
    auto slot = encode(spool_descriptor{name, what.after, position, static_cast<std::uint32_t>(batch.size()),
                                        spooled_header_crc(batch)});
    slots.append(slot.data(), slot.size());
    if (run.size() > 1)
      joined += batch;
  }
  return target.handle->write_at(first.position, run.size() > 1 ? std::string_view{joined} : first.what.batch.view())
         && target.handle->write_at(table_position, slots);
}

// A descriptor that cannot be erased is like one that a power cut brings back.
void spool::finish_run(std::span<const write> run, bool has_succeeded) {
  std::unique_lock lock{mutex_};
  const auto& target = run.front().what.file;
  if (!target->handle && !std::exchange(target->is_broken, true)) {
    --file_count_;
    may_grow_ = false;
  }
  for (const auto& one : run) {
    written_ticket_ = std::max(written_ticket_, one.what.ticket);
    target->users -= one.done ? 0 : 1;
    auto owner = one.done && !has_succeeded ? replicas_.find(one.name) : replicas_.end();
    if (owner == replicas_.end())
      continue;
    if (std::erase_if(owner->second.entries, [&one](const entry& kept) { return kept.ticket == one.what.ticket; }) > 0)
      queue_.push_back({one.what});
    if (owner->second.entries.empty())
      replicas_.erase(owner);
  }
  if (target == current_ && (target->users == 0 || target->is_broken))
    current_ = nullptr;
  if (target->users > 0 || target->is_broken)
    return;
  if (target->number >= retired_below_)
    return unused_.push_back(target);
  --file_count_;
  lock.unlock();
  static_cast<void>(files_.remove(path_of(target->number)));
}

} // namespace troupe::storage
