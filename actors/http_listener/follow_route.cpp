// GET /topics/NAME: finds where the stream starts, and connects it to the stream_hub and to consumers.
#include "actors/admin/health.hpp"
#include "actors/http_listener/routes.hpp"
#include "actors/operations/moment.hpp"
#include "actors/security/node_security.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/worker/any_thread/actor_request.hpp"
#include "runtime/base/list_offset.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/client/broker_errors.hpp"
#include "runtime/metadata/metadata_version.hpp"
#include "runtime/wire/list_offsets.hpp"

namespace troupe::http_listener {

namespace {

constexpr std::size_t stream_fetch_bytes = 256 * limits::kib;
constexpr std::chrono::milliseconds lookup_retry_time{100};

std::shared_ptr<void> start_consumer(caf::event_based_actor* listener, const stream_source& source, consumer_id id,
                                     const stream_position& position) {
  const auto& topic = source.name;
  client::consumer_options options;
  for (std::size_t i = 0; i < position.points.size(); ++i) {
    const auto [next, epoch] = position.points[i];
    options.assignments.push_back(
        {topic, partition_id{static_cast<std::int32_t>(i)}, client::start_point::at(next, epoch)});
  }
  // Partitions that are newer than the position start at 0, so that a loss of their first records is reported too.
  options.assignments.push_back({topic, client::all_partitions, client::start_point::at(offset{0})});
  options.isolation = client::isolation_level::read_committed;
  options.max_partition_fetch_bytes = stream_fetch_bytes;
  options.buffer_memory_bytes = 2 * stream_fetch_bytes;
  options.max_unanswered_batches = 1;
  options.max_poll_interval_ms = std::chrono::milliseconds{std::chrono::weeks{1}}.count(); // the client sets the pace
  auto pass_on = [to = listener->address(), id](auto& item) {
    caf::anon_send(caf::actor_cast<caf::actor>(to), consumed{id, std::move(item)});
  };
  auto start_handler = [pass_on](caf::actor_system& system) {
    return system.spawn([pass_on]() -> client::batch_handler::behavior_type {
      return {[pass_on](client::handed_batch& batch) { pass_on(batch); },
              [pass_on](client::partition_notice& notice) { pass_on(notice); }};
    });
  };
  auto consumer =
      client::spawn_consumer(listener->system(), source.clients->access(), std::move(options), start_handler).value();
  listener->monitor(consumer);
  return {nullptr, [consumer, clients = source.clients](void*) {
            caf::anon_send_exit(consumer, caf::exit_reason::user_shutdown);
          }};
}

/// Removes the stream when its connection lets go of it. The listener, and with it the hub, may end first.
struct stream_handle {
  stream_handle(const std::shared_ptr<stream_hub>& all, stream_request request)
      : hub(all), id(all->add(std::move(request))) {}
  stream_handle(const stream_handle&) = delete;
  stream_handle& operator=(const stream_handle&) = delete;
  ~stream_handle() {
    if (const auto all = hub.lock())
      all->remove(id);
  }

  std::weak_ptr<stream_hub> hub;
  stream_hub::stream_id id;
};

event_style style_for(const http::http_request& request) {
  auto asks_for_events = [](const auto& field) {
    return field.first == "accept" && strings::lower(field.second).find("text/event-stream") != std::string::npos;
  };
  return std::ranges::any_of(request.headers, asks_for_events) ? event_style::event_source : event_style::plain;
}

/// Also offers the user to the source, whose own may have lost its permission.
bool may_continue(route_context& context, stream_source& source, const admin::verified_client& client) {
  const auto& security = context.image->security();
  const auto is_revoked_login = client.session && is_revoked(*client.session, security);
  const auto has_expired = client.expires != no_timestamp && context.node.clock->wall() >= client.expires;
  if (is_revoked_login || has_expired || !admin::is_node_ready(context.node))
    return false;
  return context.sources.serves(*context.image, source, client.user)
         && !missing_permission(context, client.user, metadata::acl_operation::read, source.name, "GET /topics")
         && context.sources.renew(*context.image, source, client.user);
}

void respond_with_stream(route_context& context, const route_call& call, const std::shared_ptr<stream_source>& source,
                         stream_position position) {
  auto open = [self = context.self, source](consumer_id id, const stream_position& from) {
    return start_consumer(self, *source, id, from);
  };
  auto is_allowed = [&context, source, client = call.client] { return may_continue(context, *source, client); };
  const auto has_epochs = context.image->level() >= metadata::metadata_level::stream_epochs;
  const auto ids = has_epochs ? id_format::offsets_and_epochs : id_format::offsets;
  const auto handle = std::make_shared<stream_handle>(context.streams, stream_request{.source = source->id,
                                                                                      .position = std::move(position),
                                                                                      .key = call.parameter("key"),
                                                                                      .style = style_for(call.request),
                                                                                      .open = open,
                                                                                      .is_allowed = is_allowed,
                                                                                      .ids = ids});
  auto next = [handle] {
    const auto hub = handle->hub.lock();
    return hub ? hub->next(handle->id) : std::string{};
  };
  auto await = [handle](std::function<void()> wake) {
    const auto hub = handle->hub.lock();
    return hub && hub->await(handle->id, std::move(wake));
  };
  call.respond({.content_type = "text/event-stream",
                .headers = {{"X-Accel-Buffering", "no"}}, // for nginx
                .stream = http::body_stream{.next = next, .await = await}});
}

/// Resolves ?from= before the response starts, so that a client sees every record that is written after that.
class start_lookup : public std::enable_shared_from_this<start_lookup> {
public:
  start_lookup(route_context& context, route_call call, std::shared_ptr<stream_source> source,
               const metadata::topic& topic, admin_requests::start_point start)
      : context_(context), call_(std::move(call)), source_(std::move(source)), start_(start),
        found_(topic.partitions.size()), deadline_ms_(now_ms() + call_timeout_ms) {}

  /// Asks the leaders for the ends first, and then for the starts or the time.
  void request() {
    const auto* topic = context_.image->find_topic(call_.name());
    if (!topic)
      return call_.respond(missing_topic(context_, call_.name()));
    if (topic->id != source_->topic)
      return call_.respond(
          admin::refusal(503, "topic '" + call_.name() + "' has just been created again; retry later"));
    const auto wanted = ends_.empty()                   ? list_offset::latest
                        : start_.where == kind::at_time ? start_.number
                                                        : list_offset::earliest;
    std::map<node_id, std::vector<wire::list_offsets_request::list_offsets_partition>> by_leader;
    for (std::size_t i = 0; i < found_.size(); ++i)
      by_leader[topic->partitions[i].leader].push_back({static_cast<std::int32_t>(i), -1, wanted});
    if (const auto offline = by_leader.find(metadata::no_leader); offline != by_leader.end())
      return retry({errc::not_leader,
                    "partition " + std::to_string(offline->second.front().partition_index) + " has no leader"});
    pending_ = by_leader.size();
    for (auto& [leader, partitions] : by_leader)
      worker::request_in<wire::list_offsets_response>(
          context_.self, source_->clients->access(), client::destination::broker(leader),
          wire::list_offsets_request{.isolation_level = 1, .topics = {{call_.name(), std::move(partitions)}}},
          {.timeout_ms = call_timeout_ms / 2, .channel = context_.self->id()},
          std::bind_front(&start_lookup::on_response, shared_from_this()));
  }

private:
  using kind = admin_requests::start_point::kind;

  std::int64_t now_ms() const { return context_.node.clock->monotonic_ns() / ns_per_ms; }

  void on_response(const result<wire::list_offsets_response>& response) {
    if (auto problem = response ? client::first_partition_error(response->topics) : response.error();
        problem != errc::none)
      problem_ = std::move(problem);
    else
      for (const auto& topic : response->topics)
        for (const auto& partition : topic.partitions)
          found_.at(static_cast<std::size_t>(partition.partition_index)) = {offset{partition.offset},
                                                                            leader_epoch{partition.leader_epoch}};
    if (--pending_ > 0)
      return;
    if (problem_ != errc::none)
      return retry(std::exchange(problem_, {}));
    if (ends_.empty() && start_.where != kind::end) {
      ends_ = found_;
      return request();
    }
    for (std::size_t i = 0; i < ends_.size(); ++i) {
      const auto [end, epoch] = ends_[i]; // no record before the end has a later epoch
      const offset start{start_within(found_[i].next.value(), end.value())};
      found_[i] = {std::min(end, start), epoch};
    }
    respond_with_stream(context_, call_, source_, {source_->topic, std::move(found_)});
  }

  std::int64_t start_within(std::int64_t first, std::int64_t end) const {
    if (start_.where == kind::at_offset || start_.where == kind::before_end)
      return std::max(first, start_.where == kind::at_offset ? start_.number : end - start_.number);
    return first < 0 ? end : first;
  }

  void retry(const error& why) {
    if (why == errc::permission_denied || now_ms() >= deadline_ms_)
      call_.respond(admin::refusal(why == errc::permission_denied ? 403 : 503,
                                   "cannot read topic '" + call_.name() + "': " + why.message()));
    else
      supervision::run_after(context_.self, lookup_retry_time, [self = shared_from_this()] { self->request(); });
  }

  route_context& context_;
  route_call call_;
  std::shared_ptr<stream_source> source_;
  admin_requests::start_point start_;
  std::vector<partition_point> found_;
  std::vector<partition_point> ends_;
  std::int64_t deadline_ms_;
  std::size_t pending_ = 0;
  error problem_;
};

/// Browsers send the header. The polyfills, with which a page can send a login, use the parameter.
std::string last_event_id(const route_call& call) {
  const auto header = call.request.header("last-event-id");
  return std::string{header.empty() ? call.request.text("lastEventId") : header};
}

} // namespace

void follow_topic(route_context& context, route_call call) {
  if (!admin::is_node_ready(context.node))
    return call.respond(admin::refusal(503, "the node is not ready; retry at another one"));
  const auto* topic = permitted_topic(context, call, metadata::acl_operation::read);
  if (!topic)
    return;
  if (topic->partitions.size() > stream_partitions_max)
    return call.respond(admin::refusal(400, "a stream reads at most " + std::to_string(stream_partitions_max)
                                                + " partitions; use a Kafka client for this topic"));
  auto source = context.sources.of(*context.image, *topic, call.client.user);
  if (!source)
    return call.respond(admin::refusal(503, std::to_string(context.sources.users_max())
                                                + " other users have open streams; retry later"));
  // A browser resumes with the original URL, so the last id goes first.
  const auto last_id = last_event_id(call);
  const auto from = last_id.empty() ? call.parameter("from").value_or("end") : last_id;
  const auto position = parse_event_id(from);
  if (position && position->topic != topic->id)
    return call.respond(admin::refusal(410, "the event id is of another topic, or of a deleted one with this name"));
  if (position && position->points.size() <= topic->partitions.size())
    return respond_with_stream(context, call, source, *position);
  if (position || !last_id.empty())
    return call.respond(admin::refusal(400, "'" + from + "' is not the id of an event of this topic"));
  const auto start = operations::parse_start(from);
  if (!start)
    return call.respond(admin::refusal(400, start.error().detail + "; or the id of an event"));
  std::make_shared<start_lookup>(context, std::move(call), std::move(source), *topic, *start)->request();
}

} // namespace troupe::http_listener
