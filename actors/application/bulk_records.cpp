#include "actors/application/bulk_records.hpp"

#include "actors/admin_client/group_commits.hpp"
#include "actors/application/guarded.hpp"
#include "actors/interface/broker_view.hpp"
#include "actors/worker/any_thread/restorer.hpp"
#include "actors/worker/any_thread/state_actor.hpp"
#include "actors/worker/instance/step_driver.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/metadata/read_denial.hpp"

#include <troupe/blocking.hpp>
#include <troupe/transactional_producer.hpp>

#include <ranges>

namespace troupe::application_support {

namespace {

/// Returns whether it wants more.
using batch_visitor = std::function<bool(const client::record_batch&)>;

struct read_progress {
  const batch_visitor* visit = nullptr; ///< null once it has enough, or the caller has returned
  offset next = no_offset;
  error failure{};
};

struct range_settings {
  cluster_access cluster;
  client::assignment start;
  std::shared_ptr<detail::guarded<read_progress>> progress;
};

class range_reader {
public:
  static constexpr const char* name = "range_reader";

  range_reader(caf::event_based_actor* self, range_settings settings) : self_(self), settings_(std::move(settings)) {}

  caf::behavior start() {
    if (const auto reader = worker::spawn_reader(self_, settings_.cluster, {settings_.start}, false))
      worker::link_to_reader(self_, *reader);
    else
      settings_.progress->update([&](read_progress& now) { now.failure = reader.error(); });
    return {
        [this](const client::handed_batch& batch) {
          settings_.progress->update([&](read_progress& now) { take(batch.records, now); });
          self_->send(batch.from, client::batch_done{batch.id});
        },
        [this](const client::partition_notice& notice) {
          settings_.progress->update([&](read_progress& now) {
            if (now.visit == nullptr)
              return;
            if (notice.what == client::partition_notice::kind::end_of_partition)
              now.next = notice.next;
            else if (notice.what == client::partition_notice::kind::stopped)
              now.failure = notice.why;
          });
        },
    };
  }

private:
  static void take(const client::record_batch& records, read_progress& now) {
    if (now.visit == nullptr)
      return;
    if (!(*now.visit)(records))
      now.visit = nullptr;
    now.next = records.next_offset();
  }

  caf::event_based_actor* self_;
  range_settings settings_;
};

struct writer_settings {
  client::transactional_producer_actor producer;
  atomic_write write;
  client::awaited<result<void>> outcome;
};

class atomic_writer {
public:
  static constexpr const char* name = "atomic_writer";

  atomic_writer(caf::event_based_actor* self, writer_settings settings)
      : self_(self), settings_(std::move(settings)), writer_(self) {}

  caf::behavior start() {
    for (auto& [topic, records] : settings_.write.records)
      writer_.write(settings_.producer, topic, std::move(records), [this, name = topic](const auto& one, const auto&) {
        auto& end = ends_[{name, one.partition}];
        end = std::max(end, one.base_offset + one.count);
      });
    commit_if_written();
    return {[this](const client::delivery_report& report) {
      if (auto written = writer_.on_report(report); !written)
        finish(std::move(written));
      else
        commit_if_written();
    }};
  }

private:
  void commit_if_written() {
    if (!writer_.is_idle() || std::exchange(is_committing_, true))
      return;
    const client::commit_transaction request{settings_.write.offsets(ends_), {settings_.write.group}};
    self_->request(settings_.producer, caf::infinite, request)
        .then(
            [this](const client::transaction_result& ended) {
              finish(ended.what == errc::none ? result<void>{}
                                              : fail(ended.what.code, "cannot commit: " + ended.what.message()));
            },
            [this](const caf::error&) { finish(fail(errc::shutting_down, "the producer has terminated")); });
  }

  void finish(result<void> outcome) {
    settings_.outcome.set(std::move(outcome));
    self_->quit();
  }

  caf::event_based_actor* self_;
  writer_settings settings_;
  worker::output_writer writer_;
  atomic_write::written_ends ends_;
  bool is_committing_ = false;
};

result<void> await_in_view(const admin_client& admin, const std::vector<admin_client::topic_info>& topics) {
  const auto& cluster = admin.access();
  const client::awaited<bool> has_all;
  const auto watcher = cluster.system().spawn([=](caf::event_based_actor* self) -> caf::behavior {
    const auto names = topic_scope::of(topics | std::views::transform(&admin_client::topic_info::name));
    self->send(cluster.views, view_subscription{caf::actor_cast<view_subscriber>(self), names, true});
    return {[=](const view_update& update) {
      for (const auto& wanted : topics)
        if (const auto* topic = update.view->image->find_topic(wanted.name);
            topic == nullptr || topic->id != wanted.id || topic->partitions.size() < wanted.partitions.size())
          return;
      has_all.set(true);
      self->quit();
    }};
  });
  const auto is_seen = has_all.wait(cluster, std::chrono::milliseconds{admin.options().timeout_ms}).has_value();
  caf::anon_send_exit(watcher, caf::exit_reason::user_shutdown);
  return is_seen ? result<void>{} : fail(errc::timed_out, "the new partitions do not appear in the metadata");
}

result<void> begin_write(admin_client& admin, const client::transactional_producer_actor& producer,
                         const atomic_write& write) {
  auto begun = client::ask<client::transaction_result>(admin.access(), producer, client::init_transactions{});
  if (const auto why = begun ? begun->what : begun.error(); why != errc::none)
    return fail(why.code, "cannot use the transactional id '" + write.transactional_id + "': " + why.message());
  auto commits = fetch_group_commits(admin, write.group, false);
  if (!commits)
    return fail(std::move(commits));
  for (const auto& [partition, expected] : write.expected_offsets)
    if ((*commits)[partition] != expected)
      return fail(errc::busy, "the offsets of group '" + write.group + "' have changed meanwhile");
  return {};
}

/// Returns the offset up to which it has read.
result<offset> visit_committed_batches(const admin_client& admin, const client::named_partition& partition, offset from,
                                       offset end, const batch_visitor& visit) {
  if (from >= end)
    return end;
  const auto progress = std::make_shared<detail::guarded<read_progress>>();
  progress->update([&](read_progress& now) { now = {&visit, from}; });
  const auto start = from > offset{0} ? client::start_point::at(from) : client::start_point::beginning();
  const auto reader = worker::spawn_state<range_reader>(
      admin.access().system(), range_settings{admin.access(), {partition.topic, partition.partition, start}, progress});
  const std::shared_ptr<void> at_return{nullptr, [&](void*) {
                                          progress->update([](read_progress& now) { now.visit = nullptr; });
                                          caf::anon_send_exit(reader, caf::exit_reason::user_shutdown);
                                        }};
  const std::chrono::milliseconds patience{admin.options().timeout_ms};
  auto current = [&] { return progress->update([](const read_progress& now) { return now; }); };
  for (auto seen = current(); seen.visit && seen.next < end && seen.failure == errc::none; seen = current())
    if (!progress->wait(admin.access(), patience,
                        [&](const read_progress& now) { return now.next != seen.next || now.failure != errc::none; }))
      progress->update([](read_progress& now) { now.failure = {errc::timed_out, "no more records arrive"}; });
  const auto last = current();
  if (!last.visit || last.next >= end)
    return std::min(last.next, end);
  const auto hint =
      last.failure == errc::permission_denied ? ": this " + metadata::read_denial_text(partition.topic) : "";
  return fail(last.failure.code, "cannot read " + partition.to_string() + " at offset "
                                     + std::to_string(last.next.value()) + ": " + last.failure.message() + hint);
}

} // namespace

result<void> read_committed_records(const admin_client& admin, const client::named_partition& partition, offset from,
                                    offset end, const std::function<void(const client::received_record&)>& visit) {
  auto visit_batch = [&](const client::record_batch& batch) {
    for (const auto& record : batch)
      if (record.offset < end)
        visit(record);
    return true;
  };
  return visit_committed_batches(admin, partition, from, end, visit_batch).transform([](offset) {});
}

result<batch_chunk> read_committed_chunk(const admin_client& admin, const client::named_partition& partition,
                                         offset from, offset end, std::size_t max_bytes) {
  std::vector<client::record_batch> batches;
  std::size_t size_bytes = 0;
  auto keep = [&](const client::record_batch& batch) {
    size_bytes += batches.emplace_back(batch).size_bytes();
    return size_bytes < max_bytes && batch.next_offset() < end;
  };
  return visit_committed_batches(admin, partition, from, end, keep).transform([&](offset next) {
    return batch_chunk{std::move(batches), next};
  });
}

result<void> abort_earlier_write(admin_client& admin, const std::string& transactional_id) {
  auto fenced = admin.fence_producer(transactional_id);
  return fenced || fenced.error() == errc::not_found ? result<void>{} : fenced;
}

result<void> write_atomically(admin_client& admin, atomic_write write) {
  if (auto known = await_in_view(admin, write.new_topics); !known)
    return known;
  const auto& cluster = admin.access();
  const auto timeout = write.timeout;
  auto options = worker::step_producer_options();
  options.delivery_timeout_ms = std::clamp<std::int64_t>(admin.options().timeout_ms, 1'000, 600'000);
  const auto producer = client::spawn_transactional_producer(
      cluster.system(), cluster, options, {write.transactional_id, std::chrono::milliseconds{timeout}.count()});
  if (!producer)
    return fail(producer.error().code, producer.error().message());
  auto ended = begin_write(admin, *producer, write).and_then([&] {
    const client::awaited<result<void>> outcome;
    const auto writer =
        worker::spawn_state<atomic_writer>(cluster.system(), writer_settings{*producer, std::move(write), outcome});
    auto written = outcome.wait(cluster, timeout);
    caf::anon_send_exit(writer, caf::exit_reason::user_shutdown);
    return written.value_or(
        fail(errc::timed_out, "the transaction has not ended within " + std::to_string(timeout.count()) + " min"));
  });
  // This aborts a transaction that is still open.
  (void)client::ask<client::producer_closed>(cluster, *producer, client::close_producer{admin.options().timeout_ms});
  return ended;
}

} // namespace troupe::application_support
