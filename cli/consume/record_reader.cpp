#include "cli/consume/record_reader.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "runtime/base/option_check.hpp"
#include "runtime/metadata/read_denial.hpp"

namespace troupe::command {

namespace {

constexpr offset endless{INT64_MAX};
constexpr std::int64_t commit_interval_ms = 1'000;
constexpr std::int64_t cluster_check_ms = 3'000;

std::string offset_in(const client::named_partition& partition, offset at) {
  return "offset " + std::to_string(at.value()) + " of " + partition.to_string();
}

result<void> unless_none(const error& what) {
  return what == errc::none ? result<void>{} : std::unexpected<error>{what};
}

result<void> group_failure(const std::string& group, const error& why) {
  if (why != errc::inconsistent_group_protocol)
    return unless_none(why);
  return fail(why.code, "group '" + group + "' uses another protocol or belongs to an actor (" + why.detail
                            + "); see `troupe group describe`, and use --queue for a share group");
}

} // namespace

record_reader::record_reader(admin_client& admin, read_options options, batch_sink on_batch, warning_sink on_warning)
    : admin_(admin), options_(std::move(options)), on_batch_(std::move(on_batch)), on_warning_(std::move(on_warning)),
      self_(admin.access().system()) {
  note(start());
  if (consumer_)
    self_->monitor(consumer_);
}

record_reader::~record_reader() {
  if (consumer_)
    caf::anon_send_exit(consumer_, caf::exit_reason::user_shutdown);
}

result<void> record_reader::start() {
  start_map starts;
  for (const auto& name : options_.topics) {
    auto planned = select_partitions(admin_, name, options_.partitions).and_then([&](const topic_info& topic) {
      return options_.group ? result<void>{} : plan_topic(topic, {}, starts);
    });
    if (!planned)
      return planned;
  }
  client::consumer_options reading;
  reading.max_poll_interval_ms = 7 * day_ms; // the output may be a pager
  reading.isolation =
      options_.is_read_committed ? client::isolation_level::read_committed : client::isolation_level::read_uncommitted;
  auto keep = [this](const auto& spawned) { consumer_ = caf::actor_cast<caf::actor>(spawned); };
  auto handler = [self = caf::actor_cast<client::group_handler>(self_)](caf::actor_system&) { return self; };
  if (options_.group) {
    client::group_options group{.group_id = *options_.group,
                                .topics = options_.topics,
                                .topic_pattern = options_.pattern,
                                .protocol = client::group_protocol::classic,
                                .rebalance_timeout_ms = 60'000};
    return client::spawn_group_consumer(self_->system(), admin_.access(), {group, reading, client::commit_mode::manual},
                                        handler)
        .transform(keep);
  }
  is_assigned_ = true;
  for (const auto& [partition, end] : ends_)
    reading.assignments.push_back({partition.topic, partition.partition, starts.at(partition)});
  if (ends_.empty())
    return {};
  return client::spawn_consumer(self_->system(), admin_.access(), reading, handler).transform(keep);
}

/// The start counts as handled: a group commits it, and so misses nothing that arrives while it has no member.
result<void> record_reader::plan_topic(const topic_info& topic, const client::offset_map& committed,
                                       start_map& starts) {
  auto from = admin_requests::resolve_start(admin_, topic, options_.from, options_.is_read_committed);
  auto high_watermarks = from ? admin_.list_offsets(topic, admin_client::latest) : from;
  if (!high_watermarks)
    return fail(std::move(high_watermarks));
  std::vector<admin_requests::offsets_by_partition> stops;
  for (const auto& until : options_.until) {
    auto stop = admin_requests::resolve_start(admin_, topic, until, options_.is_read_committed);
    if (!stop)
      return fail(std::move(stop));
    stops.push_back(std::move(*stop));
  }
  for (auto [number, first] : *from) {
    client::named_partition partition{topic.name, number};
    auto epoch = no_leader_epoch;
    if (auto found = committed.find(partition); found != committed.end()) {
      first = found->second.next;
      epoch = found->second.last_epoch;
    }
    auto last = high_watermarks->at(number);
    if (first > last && epoch == no_leader_epoch) // with an epoch, the consumer finds where the log was truncated
      return fail(errc::offset_out_of_range,
                  offset_in(partition, first) + " is beyond the end offset " + std::to_string(last.value()));
    auto end = endless;
    for (const auto& stop : stops)
      end = std::min(end, stop.at(number));
    if (first < end || first > last)
      ends_[partition] = end;
    starts[partition] = client::start_point::at(first, epoch);
    handled_[partition] = {first, epoch};
  }
  return {};
}

bool record_reader::has_more() const { return status_ && (options_.until.empty() || !is_assigned_ || !ends_.empty()); }

caf::behavior record_reader::make_behavior() {
  return {[this](const client::handed_batch& batch) { on(batch); },
          [this](const client::partition_notice& notice) { on(notice); },
          [this](const client::partitions_assigned& assigned) { on(assigned); },
          [this](const client::partitions_revoked& revoked) { on(revoked); },
          [this](const client::group_failed& failed) { note(group_failure(*options_.group, failed.why)); },
          [this](const client::offsets_committed& response) {
            is_committing_ = false;
            if (response.what == errc::permission_denied)
              note(unless_none(response.what));
            else if (response.what != errc::none)
              committed_.clear(); // the next commit makes up for it
          },
          [this](const client::consumer_closed& closed) {
            note(unless_none(closed.what));
            consumer_ = nullptr;
          },
          [this](const caf::down_msg&) {
            note(fail(errc::shutting_down, "the consumer stopped unexpectedly"));
            consumer_ = nullptr;
          },
          caf::after(std::chrono::milliseconds{100}) >> [this] { check_cluster(); }};
}

void record_reader::poll() {
  self_->receive(behavior_);
  if (!options_.group || !consumer_ || is_committing_ || operations::monotonic_ms() < commit_at_ms_ || handled_.empty()
      || handled_ == committed_)
    return;
  commit_at_ms_ = operations::monotonic_ms() + commit_interval_ms;
  is_committing_ = true;
  committed_ = handled_;
  self_->send(consumer_, client::commit_offsets{handled_});
}

result<void> record_reader::close() {
  is_closing_ = true;
  ends_.clear();
  if (options_.group && consumer_) {
    self_->send(consumer_, client::close_consumer{admin_.options().timeout_ms});
    while (consumer_)
      self_->receive(behavior_);
  }
  return status_;
}

void record_reader::on(const client::handed_batch& batch) {
  client::named_partition partition{batch.records.topic(), batch.records.partition()};
  if (auto end = ends_.find(partition); end != ends_.end()) {
    advance(partition, on_batch_(batch.records, end->second));
    if (auto& handled = handled_[partition]; handled.next == batch.records.next_offset())
      handled.last_epoch = batch.records.last_epoch();
  }
  if (!ends_.contains(partition))
    self_->send(batch.from, client::pause_partition{partition.topic, partition.partition});
  self_->send(batch.from, client::batch_done{batch.id});
}

void record_reader::on(const client::partition_notice& notice) {
  using enum client::partition_notice::kind;
  client::named_partition partition{notice.topic, notice.partition};
  if (!ends_.contains(partition))
    return;
  auto where = offset_in(partition, notice.from);
  if (notice.what == stopped) {
    const auto hint = notice.why == errc::permission_denied ? ": this " + metadata::read_denial_text(notice.topic) : "";
    return note(fail(notice.why.code, "cannot read " + where + ": " + notice.why.message() + hint));
  }
  if (notice.what == reset && notice.next < notice.from)
    return note(fail(errc::offset_out_of_range, where + " is beyond the end offset"));
  if ((notice.what == reset || notice.what == truncated) && on_warning_)
    on_warning_(where + (notice.what == reset ? " has been deleted" : " was truncated") + "; resuming at "
                + std::to_string(notice.next.value()));
  advance(partition, notice.next);
}

void record_reader::on(const client::partitions_assigned& assigned) {
  std::map<std::string, std::vector<std::int32_t>> added;
  for (const auto& partition : assigned.added)
    added[partition.topic].push_back(partition.partition.value());
  client::rebalance_done done{assigned.id};
  auto plan = [&](const topic_info& topic) { return plan_topic(topic, assigned.committed, done.starts); };
  for (const auto& [topic, partitions] : added)
    if (status_ && !is_closing_)
      note(select_partitions(admin_, topic, partitions).and_then(plan));
  is_assigned_ = true;
  self_->send(assigned.from, std::move(done));
}

void record_reader::on(const client::partitions_revoked& revoked) {
  client::rebalance_done done{revoked.id};
  for (const auto& partition : revoked.partitions) {
    ends_.erase(partition);
    if (auto position = handled_.extract(partition); !revoked.lost)
      done.offsets.insert(std::move(position));
  }
  is_assigned_ = false;
  self_->send(revoked.from, std::move(done));
}

void record_reader::advance(const client::named_partition& partition, offset next) {
  auto end = ends_.at(partition);
  handled_[partition] = {std::min(next, end)};
  if (next >= end)
    ends_.erase(partition);
  active_at_ms_ = operations::monotonic_ms();
}

/// The consumer retries for ever, and says nothing whether its topics are idle or their leaders are gone.
void record_reader::check_cluster() {
  if (is_closing_
      || operations::monotonic_ms() - std::max(active_at_ms_, checked_at_ms_)
             < std::min(options_.give_up_ms / 4, cluster_check_ms))
    return;
  admin_client probe{admin_.access(), {.timeout_ms = cluster_check_ms, .bootstrap_wait_ms = 0}};
  auto ignore = [](const auto&) {};
  auto served = [&] {
    if (ends_.empty())
      return probe.committed_offsets(options_.group.value_or("")).transform(ignore);
    const auto& one = std::next(ends_.begin(), checks_++ % std::ssize(ends_))->first; // any live leader will do
    return select_partitions(probe, one.topic, {one.partition.value()})
        .and_then([&](const topic_info& topic) { return probe.list_offsets(topic, admin_client::latest); })
        .transform([&](const auto&) { warn_of_store(probe, one.topic); });
  }();
  checked_at_ms_ = operations::monotonic_ms();
  if (served)
    active_at_ms_ = checked_at_ms_;
  else if (checked_at_ms_ - active_at_ms_ > options_.give_up_ms)
    note(fail(errc::timed_out,
              "giving up after " + std::to_string(options_.give_up_ms / 1000) + " s: " + served.error().detail));
}

/// The consumer also retries records that a broker cannot read from the object store.
void record_reader::warn_of_store(admin_client& probe, const std::string& topic) {
  if (!on_warning_ || !may_have_store_)
    return;
  auto overview = admin_requests::describe_tiers(probe, std::vector{topic});
  may_have_store_ = overview || admin_requests::is_unavailable(overview.error());
  for (const auto& problem : overview ? overview->problems : std::vector<std::string>{})
    if (store_problems_.insert(problem).second)
      on_warning_("old records may be delayed: " + problem);
}

void record_reader::note(const result<void>& outcome) {
  if (status_)
    status_ = outcome;
}

} // namespace troupe::command
