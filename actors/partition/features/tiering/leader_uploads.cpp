#include "actors/partition/features/tiering/leader_uploads.hpp"

#include "runtime/metadata/topic_traits.hpp"
#include "runtime/tier/borrowed_folders.hpp"

namespace troupe {

namespace {

constexpr std::size_t waiting_deletions_max = 256;

tier::archiver_start archiver_start_of(const partition_context& context) {
  auto seed = random_source{static_cast<std::uint64_t>(context.now_ns())}.next()
              ^ static_cast<std::uint64_t>(context.wall().value());
  return {context.name, tier::partition_folder(context.environment.tier->cluster_id, context.name),
          context.role.state.leader_epoch, seed};
}

} // namespace

struct leader_uploads::reservation {
  std::shared_ptr<memory::byte_semaphore> owner;
  memory::byte_semaphore::permit permit;
};

leader_uploads::leader_uploads(const partition_context& context, local_replica& replica, tiered_log& whole)
    : context_(context), replica_(replica), whole_(whole), service_(*context.environment.tier),
      store_(*service_.resources->store, context.self->address(), [this] { advance(); }),
      ports_{store_, *context.environment.clock, service_.resources->options, *service_.resources->board},
      archiver_(
          ports_,
          {std::bind_front(&leader_uploads::read, this), std::bind_front(&leader_uploads::reserve, this),
           [this](metadata::tier_commit commit) { context_.self->send(service_.commits, std::move(commit)); },
           [this](metadata::commit_borrowings::item item) { context_.self->send(service_.commits, std::move(item)); }},
          replica.log(), archiver_start_of(context)),
      read_round_(static_cast<std::uint64_t>(context.now_ns())) {}

leader_uploads::~leader_uploads() {
  for (const auto& one : deletions_)
    caf::anon_send(one.reply_to, delete_records_reply{one.tag, errc::not_leader});
  ports_.board.erase(context_.name);
  whole_.set_manifest(nullptr);
  whole_.doubt_store(false);
  whole_.resign();
  whole_.set_head_end(offset{INT64_MAX});
}

tier::archiver_goal leader_uploads::goal() const {
  const auto& options = context_.options;
  tier::archiver_goal wanted{.kind = context_.wanted_tier(), .is_compacted = options.cleanup_compact};
  if (options.remote_delete_restored)
    wanted.owned_source = owned_source();
  wanted.uploads =
      wanted.kind == metadata::tier_kind::backup || (options.remote_storage && !options.remote_copy_disable);
  if (options.cleanup_delete)
    wanted.retention = {options.retention_ms, options.retention_bytes, options.retention_counts_from_write};
  wanted.stable_end = std::min(replica_.last_stable(), replica_.log().durable_end());
  for (const auto& one : deletions_)
    wanted.start = std::max(wanted.start, one.before);
  wanted.is_urgent = whole_.awaits_upload_for_space() || whole_.is_upload_requested();
  const auto& shared = *service_.resources;
  wanted.is_held = !shared.may_upload;
  wanted.is_eager = metadata::traits_of(context_.topic_name).is_backed_up_first;
  wanted.is_leading = is_leading_;
  wanted.writer = shared.writer;
  wanted.may_remove = context_.now_ms() < shared.may_remove_until_ms;
  wanted.owns_store = shared.owns_store;
  wanted.is_detached = shared.is_detached;
  wanted.was_never_attached = shared.was_never_attached;
  return wanted;
}

std::string leader_uploads::owned_source() const {
  const auto image = ports_.board.image();
  const auto* topic = image->find_topic(context_.name.topic);
  return topic != nullptr ? tier::source_folder_of(*topic) : std::string{};
}

void leader_uploads::advance() {
  answer_deletions();
  archiver_.advance(context_.role.state.tier, goal());
  whole_.set_manifest(archiver_.is_manifest_lost() ? nullptr : archiver_.known_manifest());
  whole_.doubt_store(archiver_.is_manifest_lost());
  whole_.delay_compaction(archiver_.compaction_delay_end_ms());
  timer_.set(archiver_.due_ms());
  if (reports_)
    publish_report();
  const std::array verdicts{archiver_.may_lead(), archiver_.has_tried_manifest(), archiver_.refuses_writes(),
                            archiver_.known_manifest() != nullptr};
  const auto may_evict_more = whole_.set_head_end(archiver_.head_end()) && archiver_.head_end() > offset{0};
  if ((std::exchange(verdicts_, verdicts) != verdicts && !is_leading_) || may_evict_more)
    context_.self->send(context_.self, housekeep{});
}

void leader_uploads::publish_report() {
  auto report = archiver_.report();
  if (report.problem.empty())
    report.problem = whole_.eviction_problem();
  if (report.problem.empty())
    report.problem = whole_.gap_problem();
  if (!std::exchange(has_problem_, !report.problem.empty()) && has_problem_)
    context_.log_event(partition_event::tier_failed, "cannot use the object store: " + report.problem);
  report.topic = context_.topic_name;
  report.is_unwritten |= archiver_.refuses_writes() && !context_.options.mirror_link.empty(); // it only copies
  report.is_loading = !is_leading_;
  ports_.board.set(context_.name, std::move(report));
}

void leader_uploads::delete_records(const delete_records_request& request) {
  auto before = request.before == no_offset ? replica_.high_watermark() : request.before;
  if (before < offset{0} || before > replica_.high_watermark()) {
    context_.self->send(request.reply_to, delete_records_reply{request.tag, errc::offset_out_of_range});
  } else if (deletions_.size() >= waiting_deletions_max) {
    context_.self->send(request.reply_to, delete_records_reply{request.tag, errc::busy});
  } else {
    deletions_.push_back({request.tag, before, request.reply_to});
    advance();
  }
}

void leader_uploads::answer_deletions() {
  const auto& tier = context_.tier();
  std::erase_if(deletions_, [&](const delete_records_request& one) {
    if (tier.is_tiered() && one.before <= tier.start)
      context_.self->send(one.reply_to, delete_records_reply{one.tag, errc::none, tier.start});
    else if (!context_.is_tiered()) // the retry takes the local way
      context_.self->send(one.reply_to, delete_records_reply{one.tag, errc::not_leader});
    else
      return false;
    return true;
  });
}

void leader_uploads::read(offset from, offset limit, std::size_t max_bytes,
                          objects::completion<std::vector<bytes>> done) {
  auto plan = replica_.log().read(from, limit, max_bytes, true);
  if (plan && plan->segment) {
    reading_ = std::move(done);
    fetch_reply reply;
    reply.tag = {++read_round_, static_cast<std::uint32_t>(own_read::upload)};
    context_.self->send(context_.environment.reader,
                        read_order{std::move(*plan->segment), std::move(reply),
                                   caf::actor_cast<partition_client>(context_.self), nullptr, context_.self});
    return;
  }
  auto later = store_.in_actor(std::move(done)); // so that other messages get their turn
  if (plan && plan->batches.empty())
    later(fail(errc::offset_not_available, "no whole batch follows offset " + std::to_string(from.value())));
  else
    later(std::move(plan).transform([](storage::read_plan&& found) { return std::move(found.batches); }));
}

void leader_uploads::on_read(fetch_reply& reply) {
  if (reply.tag.request != read_round_ || !reading_)
    return;
  auto done = std::exchange(reading_, nullptr);
  if (reply.code != errc::none || reply.batches.empty())
    done(fail(reply.code == errc::none ? errc::io_error : reply.code, "cannot read the local log: " + reply.message));
  else
    done(std::move(reply.batches));
  advance();
}

void leader_uploads::reserve(std::size_t size_bytes, const objects::completion<std::shared_ptr<void>>& done) {
  const auto waiting =
      queued_.insert(queued_.end(), std::make_shared<reservation>(reservation{service_.resources->uploads, {}}));
  auto granted = store_.in_actor<void>([this, waiting, done](const result<void>&) {
    auto held = std::move(*waiting);
    queued_.erase(waiting);
    done(std::move(held));
  });
  auto& added = **waiting;
  added.permit = added.owner->acquire(size_bytes, [granted] { granted({}); });
  if (!added.permit.was_queued())
    granted({});
}

} // namespace troupe
