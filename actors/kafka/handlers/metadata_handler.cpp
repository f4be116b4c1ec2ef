// Metadata: topics, partitions and brokers from the image; topics that are not there are created if the client and the
// node's configuration allow it.
#include "actors/interface/controller_messages.hpp"
#include "actors/kafka/access/permissions.hpp"
#include "actors/kafka/handlers/cluster_facts.hpp"
#include "actors/kafka/handlers/topic_lookup.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/topic_name.hpp"
#include "runtime/wire/error_code.hpp"
#include "runtime/wire/metadata.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace troupe::kafka {

namespace {

using wire::metadata_request;
using wire::metadata_response;

constexpr wire::api_version empty_means_all_until = 0;
constexpr auto creation_timeout = std::chrono::milliseconds{5'000};
/// How long who leads may be about to change.
constexpr auto settling_timeout = std::chrono::milliseconds{500};
/// How many more times settling_timeout passes while this node starts and no broker is live.
constexpr int startup_waits_max = 5;
/// A client whose connection with a dead broker closes may ask here before this node knows of the death. Told what was
/// true before, librdkafka asks again only a second later.
constexpr auto hearing_time = std::chrono::milliseconds{10};
/// Who has sent so many requests on a connection knows the cluster, and has a reason to ask.
constexpr std::uint64_t first_requests = 10;

class metadata_operation final : public operation {
public:
  metadata_operation(metadata_request request, const wire::request_header& header)
      : request_(std::move(request)), client_id_(header.client_id.value_or("")) {
    if (header.version <= empty_means_all_until && request_.topics && request_.topics->empty())
      request_.topics.reset();
  }

  // Clients that are told of a leader that is no more, or is none any more, go there, fail, and wait before they ask
  // again.
  void start(const operation_context& context) {
    if (is_unsettled(context))
      settle(context, settling_timeout);
    else if (context.environment.lost && context.tag.request > first_requests)
      settle(context, hearing_time);
    else
      begin(context);
  }

  void begin(const operation_context& context) {
    settles_ = false;
    metadata::create_topics missing;
    if (request_.topics && request_.allow_auto_topic_creation && context.environment.options->auto_create_topics)
      for (auto& topic : *request_.topics)
        if (topic.topic_id.is_zero() && topic.name && !context.view.image->find_topic(*topic.name)
            && !metadata::is_internal_topic(*topic.name)
            && created_.try_emplace(*topic.name, errc::unknown_topic_or_partition).second
            && may_create(context, *topic.name))
          missing.topics.push_back({*topic.name, -1, -1, {}, {}});
    if (missing.topics.empty() || context.view.isolated) {
      complete(context);
      return;
    }
    context.ask_controller(std::move(missing));
    wait(context, creation_timeout);
  }

  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<controller_reply, request_deadline>(*this, context);
  }

  // A topic that was made is told only once this session can reach its partitions: see on_view.
  void on(const operation_context& context, controller_reply& reply) {
    if (auto* created = std::get_if<metadata::create_topics_reply>(&reply.what); created && reply.code == errc::none)
      for (auto& topic : created->topics)
        created_[topic.name] = topic.what.code == errc::topic_already_exists ? errc::none : topic.what.code;
    version_ = reply.version;
    replied_ = true;
    if (reply.code != errc::none || context.view.image->version() >= version_)
      complete(context);
  }

  void on_view(const operation_context& context) override {
    if (settles_) {
      if (!is_unsettled(context))
        begin(context);
      return;
    }
    // While it waits behind other answers, it may come to be wrong.
    if (done_ || (replied_ && context.view.image->version() >= version_))
      complete(context);
  }

  void on(const operation_context& context, request_deadline&) {
    if (--deadlines_ > 0)
      return; // it waits for something else by now
    if (settles_
        && (!std::exchange(has_heard_, true) || (is_first_to_start(context) && ++startup_waits_ <= startup_waits_max))
        && is_unsettled(context))
      settle(context, settling_timeout);
    else if (settles_)
      begin(context);
    else if (!done_)
      complete(context);
  }

  bool done() const override { return done_; }
  std::string close_reason() const override { return std::string{has_doubts_ ? isolated_close_reason : ""}; }

  void write(const wire::request_header& request, std::vector<char>& out) override {
    write_response(request, response_, out);
  }

private:
  bool may_create(const operation_context& context, const std::string& name) {
    permissions client{context, metadata_request::api};
    if (!client.has(acl_operation::describe, acl_resource::topic, name) || !client.check_create(name)) {
      created_[name] = errc::topic_authorization_failed;
      return false;
    }
    if (client.charge_mutations(client_id_, 0) > 0)
      return false; // the client retries
    client.charge_mutations(client_id_, client.default_partitions());
    return true;
  }

  void wait(const operation_context& context, std::chrono::milliseconds time) {
    ++deadlines_;
    context.wake_after(time);
  }

  void settle(const operation_context& context, std::chrono::milliseconds time) {
    settles_ = true;
    has_heard_ = time == settling_timeout;
    wait(context, time);
  }

  bool is_unsettled(const operation_context& context) const {
    return !context.view.isolated
           && (knows_too_little(context) || loses_leaders(context) || is_first_to_start(context));
  }

  /// This node is about to be unfenced. Clients that wait for a broker to be listed must not go on before that.
  static bool is_first_to_start(const operation_context& context) {
    auto& environment = context.environment;
    auto* self = context.view.image->find_broker(environment.options->self);
    auto has_lease = environment.lease && environment.lease->holds(environment.clock->monotonic_ns());
    if (!self || !self->fenced || self->served_epoch == self->epoch || has_lease)
      return false;
    bool any = false;
    for_each_live_broker(context, [&](const auto&, const auto&) { any = true; });
    return !any;
  }

  /// This node was paused or cut off, perhaps, and has not heard yet that others lead what it led.
  static bool knows_too_little(const operation_context& context) {
    auto& environment = context.environment;
    auto* self = context.view.image->find_broker(environment.options->self);
    return environment.lease && self && !self->fenced && !environment.lease->holds(environment.clock->monotonic_ns());
  }

  /// A node that leads some of it was lost a moment ago.
  bool loses_leaders(const operation_context& context) const {
    auto& environment = context.environment;
    auto lost = environment.lost ? environment.lost->lately(environment.clock->monotonic_ns())
                                 : std::map<node_id, lost_peers::loss>{};
    std::erase_if(lost, [&](auto& entry) { // the process that the metadata know is there again
      auto* known = context.view.image->find_broker(entry.first);
      return known && entry.second.back_as == known->incarnation.value();
    });
    if (lost.empty())
      return false;
    auto has_lost_leader = [&](const metadata::topic& topic) {
      return std::any_of(topic.partitions.begin(), topic.partitions.end(),
                         [&](auto& partition) { return lost.contains(partition.leader); });
    };
    bool any = false;
    if (!request_.topics)
      context.view.image->for_each_topic([&](const metadata::topic& topic) { any = any || has_lost_leader(topic); });
    else
      for (auto& wanted : *request_.topics) {
        auto found = wanted.topic_id.is_zero() ? find_topic(context.view, wanted.name.value_or(""))
                                               : find_topic(context.view, wanted.topic_id);
        any = any || (found.topic && has_lost_leader(*found.topic));
      }
    return any;
  }

  /// After an empty list, librdkafka drops every broker and never reconnects. So this node lists itself even if it is
  /// fenced or stale, or another broker if it is not registered.
  void add_fallback_broker(const operation_context& context) {
    auto& options = *context.environment.options;
    context.view.image->for_each_broker([&](const metadata::broker& broker) {
      auto* endpoint = broker.find_endpoint(options.listener_name);
      if (endpoint && (response_.brokers.empty() || broker.node == options.self))
        response_.brokers.assign(1, {broker.node.value(), endpoint->host, endpoint->port, broker.rack});
    });
  }

  void complete(const operation_context& context) {
    done_ = true;
    auto& image = *context.view.image;
    response_ = {};
    response_.cluster_id = image.cluster_id();
    live_.emplace(context);
    response_.controller_id = live_->controller(context.environment.options->self);
    for_each_live_broker(context, [this](const metadata::broker& b, const metadata::endpoint& e) {
      response_.brokers.push_back({b.node.value(), e.host, e.port, b.rack});
    });
    if (response_.brokers.empty())
      add_fallback_broker(context);
    permissions client{context, metadata_request::api};
    if (request_.include_cluster_authorized_operations)
      response_.cluster_authorized_operations = client.operations(acl_resource::cluster);
    if (!request_.topics) {
      image.for_each_topic([&](const metadata::topic& topic) {
        if (client.has(acl_operation::describe, acl_resource::topic, topic.name))
          add(client, topic);
      });
      return;
    }
    // Once each, however often the client names it: an answer is much longer than a name.
    std::set<std::pair<topic_id, std::string_view>> told;
    for (auto& wanted : *request_.topics)
      if (told.emplace(wanted.topic_id, wanted.name ? std::string_view{*wanted.name} : std::string_view{}).second)
        add(context, client, wanted);
  }

  void add(const operation_context& context, const permissions& client,
           const metadata_request::metadata_request_topic& wanted) {
    auto by_id = !wanted.topic_id.is_zero();
    auto found = by_id ? find_topic(context.view, wanted.topic_id) : find_topic(context.view, wanted.name.value_or(""));
    const auto allows = context.environment.audits_metadata ? &permissions::check : &permissions::has;
    auto is_denied = (found.topic || !by_id)
                     && !(client.*allows)(acl_operation::describe, acl_resource::topic,
                                          found.topic ? found.topic->name : wanted.name.value_or(""));
    if (found.topic && !is_denied) {
      add(client, *found.topic);
      return;
    }
    auto& answer = response_.topics.emplace_back();
    answer.name = wanted.name;
    answer.topic_id = wanted.topic_id;
    auto code = found.code;
    if (!by_id && metadata::check_topic_name(wanted.name.value_or("")).code != errc::none)
      code = errc::invalid_topic;
    if (auto created = created_.find(wanted.name.value_or("")); !by_id && created != created_.end())
      code = created->second;
    if (code == errc::unknown_topic_or_partition && (live_->is_stale() || context.view.isolated)) {
      code = errc::none; // it may exist by now
      has_doubts_ |= context.view.isolated != nullptr;
    }
    if (is_denied)
      code = errc::topic_authorization_failed;
    else if (!by_id && request_.include_topic_authorized_operations)
      answer.topic_authorized_operations = client.operations(acl_resource::topic, wanted.name.value_or(""));
    // Made, but not visible here in time: it will be when the client asks again.
    answer.error_code =
        wire::number(code == errc::none ? wire::error_code::leader_not_available : wire::to_error_code(code));
  }

  void add(const permissions& client, const metadata::topic& topic) {
    auto& answer = response_.topics.emplace_back();
    answer.name = topic.name;
    answer.topic_id = topic.id;
    answer.is_internal = metadata::is_internal_topic(topic.name);
    if (request_.include_topic_authorized_operations)
      answer.topic_authorized_operations = client.operations(acl_resource::topic, topic.name);
    answer.partitions.reserve(topic.partitions.size());
    for (auto& partition : topic.partitions) {
      auto& mine = answer.partitions.emplace_back();
      has_doubts_ |= live_->is_in_doubt(partition);
      tell_partition(*live_, partition, static_cast<std::int32_t>(answer.partitions.size() - 1), mine);
    }
  }

  metadata_request request_;
  std::string client_id_;
  metadata_response response_;
  std::optional<live_brokers> live_;                 ///< once it is answered
  std::map<std::string, errc, std::less<>> created_; ///< what became of the topics that were not there
  metadata::metadata_version version_;
  int deadlines_ = 0;    ///< that have yet to come
  bool settles_ = false; ///< it has not begun
  int startup_waits_ = 0;
  bool has_heard_ = false;
  bool has_doubts_ = false;
  bool replied_ = false;
  bool done_ = false;
};

} // namespace

result<operation_ptr> handle_metadata(const operation_context& context, const wire::request_header& header,
                                      const bytes& body) {
  auto request = wire::decode<metadata_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  auto work = std::make_unique<metadata_operation>(std::move(*request), header);
  work->start(context);
  return work;
}

} // namespace troupe::kafka
