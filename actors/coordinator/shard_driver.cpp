#include "actors/coordinator/shard_driver.hpp"

#include "actors/supervision/monitor.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/random.hpp"
#include "runtime/record/transaction_marker.hpp"
#include <troupe/check.hpp>

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

/// A larger write gets a batch of its own, so that it alone is refused if it is too large.
constexpr std::size_t merged_batch_max_bytes = 256 * limits::kib;
constexpr auto reload_delay = std::chrono::milliseconds{100};

/// What the partition says of a batch that it has not taken. Of any other one it is not known what becomes of it.
bool is_refusal(errc code) {
  switch (code) {
  case errc::not_enough_replicas:
  case errc::no_space:
  case errc::too_large:
  case errc::batch_beyond_segment:
  case errc::invalid_record:
  case errc::invalid_timestamp:
  case errc::invalid_producer_epoch:
  case errc::invalid_producer_id_mapping:
  case errc::invalid_txn_state:
  case errc::producer_fenced:
  case errc::concurrent_transactions:
  case errc::transaction_abortable:
  case errc::unsupported_version:
  case errc::invalid_request:
    return true;
  default:
    return false;
  }
}

/// As clients of a coordinator know it: they try again where it will pass.
errc for_clients(errc code) {
  return code == errc::not_enough_replicas || code == errc::no_space ? errc::coordinator_not_available : code;
}

bool is_deposed(errc code) {
  return code == errc::not_leader || code == errc::fenced_leader_epoch || code == errc::shutting_down;
}

std::string_view key_of(const coordinator::encoded_record& one) { return {one.key.data(), one.key.size()}; }

std::optional<std::string_view> value_of(const coordinator::encoded_record& one) {
  return one.value ? std::optional{std::string_view{one.value->data(), one.value->size()}} : std::nullopt;
}

} // namespace

void shard_driver::start(shard_context context) {
  context_ = std::move(context);
  supervision::monitor_address(actor_, context_.host);
  actor_->set_down_handler([this](const caf::down_msg& down) {
    if (down.source == context_.host)
      actor_->quit();
    else
      actor_down(down);
  });
  log_ = shard_log{context_.log, context_.epoch};
  load();
}

void shard_driver::receive(const metadata_update& update) {
  if (update.image->version() < context_.image->version())
    return;
  context_.image = update.image;
  if (status_ == errc::none)
    metadata_changed(update);
}

// --- loading ---

void shard_driver::load() {
  status_ = errc::coordinator_loading;
  context_.seed = random_source{context_.seed}.next();
  builder_ = record::batch_builder{};
  open_writes_.clear();
  in_flight_.clear();
  committed_.clear();
  unreadable_ = 0;
  is_reading_tail_ = false;
  reset();
  log_.begin(caf::actor_cast<partition_client>(actor_));
}

void shard_driver::reload(errc why) {
  spdlog::info("{}: {}-{} is reloading: {}", label_, context_.topic, context_.partition, sentence(why));
  load();
}

shard_log::progress shard_driver::replay_records(const fetch_reply& reply) {
  auto transaction = no_producer_id;
  auto on_batch = [&](const record::batch_view& one) {
    transaction = one.is_transactional() ? one.producer_id() : no_producer_id;
    replay_batch(one);
    read_marker(one);
  };
  auto on_record = [&](std::string_view key, std::optional<std::string_view> value) {
    if (auto done = replay({key, value, transaction}); !done && unreadable_++ == 0)
      spdlog::error("{}: {}-{} has a record that cannot be read: {}", label_, context_.topic, context_.partition,
                    done.error().message());
  };
  return log_.on(reply, on_record, on_batch);
}

void shard_driver::receive(const fetch_reply& reply) {
  if (!log_.is_current(reply.tag))
    return;
  if (status_ != errc::none) {
    advance(replay_records(reply), reply.code);
  } else if (reply.code != errc::none) {
    reload(reply.code);
  } else if (!reply.batches.empty() && follows_log()) {
    if (replay_records(reply) == shard_log::progress::failed)
      return reload(errc::invalid_record);
    followed();
    log_.fetch();
  } else if (!reply.batches.empty()) { // otherwise a fetch_wakeup follows
    is_reading_tail_ = false;
    if (std::ranges::all_of(reply.batches, [this](const bytes& slice) { return read_tail(slice); }))
      follow_tail();
  }
}

void shard_driver::advance(shard_log::progress progress, errc code) {
  if (progress == shard_log::progress::loaded) {
    if (unreadable_ > 0)
      spdlog::error("{}: {}-{} has {} unreadable records", label_, context_.topic, context_.partition, unreadable_);
    status_ = errc::none;
    loaded();
    follow_tail();
  } else if (progress == shard_log::progress::failed) {
    status_ = is_deposed(code) ? errc::not_coordinator : errc::coordinator_loading;
    supervision::run_after(actor_, reload_delay, [this] { load(); });
  }
}

// --- writing ---

void shard_driver::append(coordinator::write_id write, std::span<const coordinator::encoded_record> records,
                          const std::optional<coordinator::offset_transaction>& transaction) {
  std::size_t size_bytes = 0;
  for (const auto& one : records)
    size_bytes += record::batch_builder::size_bound(key_of(one), value_of(one));
  if (transaction || builder_.uncompressed_size_bytes() + size_bytes > merged_batch_max_bytes)
    flush();
  if (size_bytes > limits::large_batch_max_bytes) {
    in_flight_[++last_batch_].writes = {write};
    log_.refuse(last_batch_, errc::too_large);
    return;
  }
  if (open_writes_.empty() && !transaction)
    caf::anon_send(caf::actor_cast<shard_actor>(actor_), shard_flush{});
  open_writes_.push_back(write);
  auto time = context_.clock->wall();
  for (const auto& one : records)
    CHECK(builder_.add(time, key_of(one), value_of(one)).has_value(), "the size was checked");
  if (transaction)
    flush(transaction);
}

void shard_driver::flush(const std::optional<coordinator::offset_transaction>& transaction) {
  if (open_writes_.empty())
    return;
  in_flight_[++last_batch_] = {std::exchange(open_writes_, {}), builder_.record_count()};
  auto& options = builder_.options() = {};
  if (transaction) {
    options.is_transactional = true;
    options.producer_id = transaction->producer;
    options.producer_epoch = transaction->epoch;
  }
  log_.append(last_batch_, builder_.build(), transaction);
}

void shard_driver::receive(const append_reply& reply) {
  auto found = in_flight_.extract(reply.tag.request);
  if (found.empty())
    return;
  auto& done = found.mapped();
  if (reply.code == errc::none) {
    done.base = reply.base_offset;
    committed_.push_back(std::move(done));
    report_committed();
  } else if (is_refusal(reply.code)) {
    for (auto write : done.writes)
      written(write, for_clients(reply.code));
  } else {
    reload(reply.code);
    return;
  }
  follow_tail();
}

void shard_driver::report_committed() {
  while (!committed_.empty() && (committed_.front().base <= log_.position() || !awaits_markers())) {
    auto done = std::move(committed_.front());
    committed_.pop_front();
    log_.skip_to(done.base + done.records);
    for (auto write : done.writes)
      written(write, errc::none);
  }
}

// --- markers ---

void shard_driver::follow_tail() {
  if ((awaits_markers() || follows_log()) && !std::exchange(is_reading_tail_, true))
    log_.fetch();
}

/// False if it stopped at a batch whose append_reply is still to come.
bool shard_driver::read_tail(const bytes& slice) {
  record::batch_cursor batches{slice.view()};
  while (auto one = batches.next()) {
    if (one->next_offset() <= log_.position())
      continue;
    if (!one->is_control() && committed_.empty() && !in_flight_.empty())
      return false;
    read_marker(*one);
    log_.skip_to(one->next_offset());
    report_committed();
  }
  return true;
}

void shard_driver::read_marker(const record::batch_view& one) {
  if (auto marker = record::marker_of(one))
    replay_marker({marker->producer, marker->commits});
}

} // namespace troupe
