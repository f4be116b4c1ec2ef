// RestoreTopic and DescribeTiers.
#include "actors/kafka/access/permissions.hpp"
#include "actors/kafka/handlers/controller_operation.hpp"
#include "actors/kafka/handlers/restore_holds_handler.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/metadata/topic_traits.hpp"
#include "runtime/object_store/object_store.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/failed_read.hpp"
#include "runtime/tier/lending.hpp"
#include "runtime/tier/manifest.hpp"
#include "runtime/tier/object_requests.hpp"
#include "runtime/tier/tier_board.hpp"
#include "runtime/tier/wire_state.hpp"
#include "runtime/wire/describe_tiers.hpp"

#include <set>

namespace troupe::kafka {

namespace {

template <class Response>
Response without_store(const operation_context& context) {
  return {.error_code = wire::number(wire::error_code::invalid_config),
          .error_message = "broker " + std::to_string(context.environment.options->self.value())
                           + " has no object store: set object_store on every node"};
}

bool is_manifest_key(const std::string& key) {
  auto folder = tier::folder_of_key(key);
  return tier::is_partition_folder(folder) && key.ends_with(tier::manifest_suffix) && tier::id_of(folder, key);
}

/// Empty if the controller can judge the rest.
std::string restore_problem(const wire::restore_topic_request& request) {
  if (!metadata::traits_of(request.name).is_restorable)
    return "an internal topic cannot be restored";
  for (const auto& one : request.partitions) {
    auto state = tier::state_from_wire(one.state);
    auto name = "partition " + std::to_string(one.partition_index);
    if (!state.is_valid() || state.end > offset{INT64_MAX / 2} || state.last_epoch < no_leader_epoch
        || std::min(state.max_timestamp, state.uploaded_at) < no_timestamp)
      return name + " has an invalid state";
    if (!state.manifest.empty() && !is_manifest_key(state.manifest))
      return name + " names an object that is not a partition's manifest";
  }
  return {};
}

class restore_operation final : public controller_operation<wire::restore_topic_response> {
public:
  void start(const operation_context& context, const wire::restore_topic_request& request) {
    metadata::restore_topic what{{request.name, request.num_partitions, request.replication_factor, {}, {}}};
    for (const auto& [name, value] : request.configs)
      what.topic.configs.push_back({name, value});
    for (const auto& [index, epoch, state] : request.partitions)
      what.partitions.push_back({partition_id{index}, leader_epoch{epoch}, tier::state_from_wire(state)});
    what.next_producer_id = producer_id{request.next_producer_id};
    what.validate_only = request.validate_only;
    ask(context, std::move(what), request.timeout_ms);
  }

private:
  void fill(const operation_context&, controller_reply& reply) override {
    const auto* made = std::get_if<metadata::create_topics_reply>(&reply.what);
    if (reply.code != errc::none || !made || made->topics.size() != 1)
      return refuse_all(reply.code == errc::none ? errc::malformed : reply.code);
    const auto& topic = made->topics.front();
    response_ = {0, controller_error_number(topic.what.code), message_of(topic.what), topic.id};
  }

  void refuse_all(errc why) override { response_ = {0, controller_error_number(why), message_of({why, {}})}; }
};

/// The commit is the one that the leaders would send, so it is fenced as theirs are. The client sees from DescribeTiers
/// whether it has applied.
result<metadata::command> repair_command(const metadata::metadata_image& image,
                                         const wire::restore_topic_request& request) {
  const auto* topic = image.find_topic(request.name);
  const auto index = request.repairs.front().partition_index;
  const auto previous = request.repairs.front().previous_sequence;
  const auto* known = topic ? topic->find_partition(partition_id{index}) : nullptr;
  if (!known)
    return fail(errc::unknown_topic_or_partition, "there is no such partition");
  auto state = tier::decode_head(request.repairs.front().head.view());
  auto folder = tier::partition_folder(image.cluster_id(), {topic->id, partition_id{index}});
  auto is_choice = [&] {
    return state->kind == known->tier->kind && std::cmp_greater(state->sequence, previous)
           && state->history.writer() == image.store_writer() && state->end <= offset{INT64_MAX / 2}
           && (state->manifest.empty() || is_manifest_key(state->manifest));
  };
  auto is_repair = [&] {
    auto drops_backup = state->kind == metadata::tier_kind::backup && state->manifest.empty();
    return state->kind == known->tier->kind && state->end <= known->tier->end && state->start <= known->tier->start
           && !state->history.is_adopted && std::cmp_equal(state->sequence - 1, previous)
           && (drops_backup || (state->is_tiered() && tier::id_of(folder, state->manifest)));
  };
  if (request.repairs.size() != 1 || request.validate_only || !state || !(request.attaches ? is_choice() : is_repair()))
    return fail(errc::invalid_request,
                "a repair gives one tiered partition a new manifest for the offsets that it has, or drops one backup");
  const auto* leader = image.find_broker(known->leader);
  if (!leader)
    return fail(errc::invalid_request, "the partition has no leader");
  return metadata::commit_tiers{
      leader->node,
      leader->epoch,
      {{topic->id, partition_id{index}, known->leader_epoch, *state, static_cast<std::uint64_t>(previous)}}};
}

result<metadata::command> attach_command(const wire::restore_topic_request& request) {
  if (request.validate_only)
    return fail(errc::invalid_request, "attaching cannot only be validated");
  const metadata::attach_store attach{static_cast<std::uint64_t>(request.highest_generation)};
  metadata::abandon_histories abandon{attach};
  for (auto token : request.abandoned_writers)
    abandon.writers.emplace_back(static_cast<std::uint32_t>(token));
  return abandon;
}

result<metadata::command> copy_command(const metadata::metadata_image& image,
                                       const wire::restore_topic_request& request) {
  if (!tier::records_borrowings(image)) // the controller may not know the command
    return fail(errc::unsupported_version,
                "copying restored objects needs metadata.version 15: " + std::string{metadata::finalize_upgrade_hint});
  if (request.validate_only)
    return fail(errc::invalid_request, "a copy of restored objects cannot only be validated");
  const auto* topic = image.find_topic(request.name);
  if (topic == nullptr)
    return fail(errc::unknown_topic_or_partition, "there is no such topic");
  return metadata::copy_borrowed_objects{topic->id};
}

/// For the requests that change the store's use without creating a topic.
result<metadata::command> upkeep_command_of(const metadata::metadata_image& image,
                                            const wire::restore_topic_request& request) {
  if (!request.repairs.empty())
    return repair_command(image, request);
  return request.attaches ? attach_command(request) : copy_command(image, request);
}

class repair_operation final : public controller_operation<wire::restore_topic_response> {
public:
  void start(const operation_context& context, metadata::command what, std::int32_t timeout_ms) {
    ask(context, std::move(what), timeout_ms);
  }

private:
  void fill(const operation_context&, controller_reply& reply) override { refuse_all(reply.code); }
  void refuse_all(errc why) override { response_ = {0, controller_error_number(why), message_of({why, {}})}; }
};

result<operation_ptr> handle_repair(const operation_context& context, const wire::restore_topic_request& request) {
  auto what = upkeep_command_of(*context.view.image, request);
  if (!what)
    return answer(wire::restore_topic_response{0, controller_error_number(what.error().code), what.error().detail});
  auto work = std::make_unique<repair_operation>();
  work->start(context, std::move(*what), request.timeout_ms);
  return work;
}

/// Writes, copies or removes objects. The store completes each call in bounded time.
class object_operation final : public operation {
public:
  object_operation(const operation_context& context, wire::restore_topic_request request)
      : request_(std::move(request)), is_reading_(!request_.object_source.empty()) {
    take_step(context);
  }

  bool done() const override { return response_.has_value(); }
  void write(const wire::request_header& header, std::vector<char>& out) override {
    write_response(header, *response_, out);
  }
  void on_reply(const operation_context& context, any_reply reply) override {
    reply.pass_to<fetch_reply>(*this, context);
  }

  void on(const operation_context& context, fetch_reply& reply) {
    if (reply.code != errc::none)
      return finish(reply.code == errc::not_found ? code::invalid_update_version : code::kafka_storage_error,
                    reply.message);
    if (!std::exchange(is_reading_, false))
      return finish(code::none, std::nullopt);
    request_.object_content = std::move(reply.batches.front());
    take_step(context);
  }

private:
  using code = wire::error_code;

  void finish(code why, std::optional<std::string> message) {
    response_ = {0, wire::number(why), std::move(message), {}, leader_.value()};
  }

  void take_step(const operation_context& context) {
    const auto& image = *context.view.image;
    const auto& keys = request_.object_keys;
    const auto& source = request_.object_source;
    const auto removes = source.empty() && request_.object_content.empty();
    const auto self = leader_ = context.environment.options->self;
    const auto store = context.environment.store.lock();
    if (!store || (!removes && keys.size() > 1) || (!source.empty() && !source.ends_with(tier::data_suffix)))
      return finish(code::invalid_request, "a request writes one object, copies one data object, or removes objects");
    for (const auto& key : keys) {
      if (leader_ = tier::writer_of_key(image, key, self); leader_ != self)
        return finish(code::not_leader_or_follower, "another broker leads the partition of " + key);
      if (!(removes ? tier::may_remove_key(image, key)
                    : tier::may_write_key(image, key, request_.object_content.view())))
        return finish(code::invalid_update_version, "the current metadata do not allow changing " + key);
    }
    auto reply = [to = context.environment.self.address(), tag = context.tag](const result<bytes>& outcome) {
      fetch_reply message;
      message.tag = tag;
      message.code = outcome ? errc::none : outcome.error().code;
      message.message = outcome ? "" : outcome.error().message();
      message.batches = {outcome.value_or(bytes{})};
      caf::anon_send(caf::actor_cast<session_client>(to), std::move(message));
    };
    auto confirm = [reply](const result<void>& outcome) { reply(outcome.transform([] { return bytes{}; })); };
    if (is_reading_)
      store->get(source, std::nullopt, reply);
    else if (removes)
      store->remove(keys, confirm);
    else
      store->put(keys.front(), {request_.object_content}, confirm);
  }

  wire::restore_topic_request request_;
  bool is_reading_;
  node_id leader_;
  std::optional<wire::restore_topic_response> response_;
};

class tier_description {
public:
  tier_description(const operation_context& context, bool with_details)
      : image_(*context.view.image), lending_(*context.environment.tiers),
        reports_(context.environment.tiers->partitions()), self_(context.environment.options->self),
        now_ms_(context.environment.clock->monotonic_ns() / ns_per_ms), with_details_(with_details) {}

  wire::describe_tiers_response::topic of(const metadata::topic& topic) const {
    wire::describe_tiers_response::topic described{topic.name};
    for (const auto& one : topic.partitions) {
      const partition_id id{static_cast<std::int32_t>(described.partitions.size())};
      described.partitions.push_back({id.value(), one.leader.value(), tier::state_to_wire(*one.tier)});
      if (with_details_ && one.tier)
        described.partitions.back().head = tier::encode_head(*one.tier);
      add_borrowing({topic.id, id}, described.partitions.back());
      if (auto report = reports_.find({topic.id, id}); report != reports_.end() && one.leader == self_)
        add_report(report->second, described.partitions.back());
    }
    return described;
  }

  bool has_other_history() const {
    return std::ranges::any_of(reports_, [](const auto& one) { return one.second.has_other_history; });
  }

  const tier::lending& lending() const { return lending_; }

private:
  void add_borrowing(const topic_partition& name, wire::describe_tiers_response::partition& to) const {
    const auto is_recorded = tier::records_borrowings(image_);
    const auto* entry = (is_recorded ? image_.borrowings() : lending_.table()).find(name);
    if (entry == nullptr)
      return;
    auto is_in_this_cluster = [own = tier::cluster_folder(image_.cluster_id())](const std::string& folder) {
      return folder.starts_with(own);
    };
    const auto has_only_own = entry->is_known && std::ranges::all_of(entry->folders, is_in_this_cluster);
    to.is_borrowing = true;
    to.is_copying = is_recorded && (!entry->keeps_foreign || has_only_own);
  }

  void add_report(const tier::partition_report& report, wire::describe_tiers_response::partition& to) const {
    to.has_report = true;
    to.local_start_offset = report.local_start.value();
    to.stable_offset = report.stable_end.value();
    to.pending_bytes = static_cast<std::int64_t>(report.pending_bytes);
    to.lag_ms = std::max<std::int64_t>(now_ms_ - report.pending_since_ms.value_or(now_ms_), 0);
    to.is_loading = report.is_loading;
    to.is_undecided = report.undecided.has_value();
    to.is_unwritten = report.is_unwritten;
    to.knows_gaps = report.gaps.has_value();
    if (report.gaps)
      for (auto [begin, end] : *report.gaps)
        to.gaps.insert(to.gaps.end(), {begin.value(), end.value()});
    to.uncopied_bytes = static_cast<std::int64_t>(report.uncopied_bytes);
    for (auto [begin, end] : report.lost_at_source)
      to.lost_at_source.insert(to.lost_at_source.end(), {begin.value(), end.value()});
    to.problem = with_details_ || report.problem.empty()
                     ? report.problem
                     : "a request to the object store failed; the details need Describe on the cluster";
  }

  const metadata::metadata_image& image_;
  tier::lending lending_;
  std::map<topic_partition, tier::partition_report> reports_;
  node_id self_;
  std::int64_t now_ms_;
  bool with_details_;
};

bool uses_store(const metadata::topic& topic) {
  return std::ranges::any_of(topic.partitions,
                             [](const auto& one) { return one.tier->kind != metadata::tier_kind::none; });
}

} // namespace

result<operation_ptr> handle_restore_topic(const operation_context& context, const wire::request_header& header,
                                           const bytes& body) {
  using response = wire::restore_topic_response;
  auto request = wire::decode<wire::restore_topic_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  if (!context.environment.tiers)
    return answer(without_store<response>(context));
  if (request->changes_holds() || !request->unused_partitions.empty())
    return handle_restore_holds(context, *request);
  if (!request->object_keys.empty())
    return std::make_unique<object_operation>(context, std::move(*request));
  if (!request->repairs.empty() || request->attaches || request->copies_borrowed)
    return handle_repair(context, *request);
  if (auto problem = restore_problem(*request); !problem.empty())
    return answer(response{0, wire::number(wire::error_code::invalid_request), std::move(problem)});
  auto work = std::make_unique<restore_operation>();
  work->start(context, *request);
  return work;
}

result<operation_ptr> handle_describe_tiers(const operation_context& context, const wire::request_header& header,
                                            const bytes& body) {
  auto request = wire::decode<wire::describe_tiers_request>(body, header.version);
  if (!request)
    return fail(std::move(request));
  if (!context.environment.tiers) {
    auto refusal = without_store<wire::describe_tiers_response>(context);
    auto is_needed = false;
    context.view.image->for_each_topic([&](const metadata::topic& topic) { is_needed |= uses_store(topic); });
    if (is_needed)
      *refusal.error_message += wire::store_is_needed_text;
    return answer(std::move(refusal));
  }
  const permissions client{context, header.key};
  const auto with_details = client.has(acl_operation::describe, acl_resource::cluster);
  const tier_description description{context, with_details};
  wire::describe_tiers_response response;
  response.records_restores = client.image().level() >= metadata::metadata_level::recorded_restores;
  response.metadata_offset = static_cast<std::int64_t>(client.image().version().value());
  if (with_details) {
    response.restores = describe_restores(client.image());
    response.object_store = context.environment.options->object_store;
    response.writer = client.image().store_writer().value();
    const auto& own = client.image().store_ownership();
    response.generation = static_cast<std::int64_t>(own.generation);
    response.is_detached = own.is_detached();
    response.is_starting = !own.is_detached() && !client.image().owns_store();
    response.is_claim_missing = context.environment.tiers->is_claim_missing;
    const auto& options = *context.environment.options;
    const auto defaults = options.defaults.resolve({}, client.image().overrides_of(options.self));
    response.retention_ms = defaults.retention_ms;
    response.retention_bytes = defaults.retention_bytes;
    if (description.has_other_history())
      response.warnings.emplace_back(
          "the object store keeps another history: `troupe tier verify` lists it, `troupe restore` "
          "with --topic, --as and --writer reads it, and `troupe tier clean` removes it");
    for (const auto& held : description.lending().warnings())
      response.warnings.push_back(held);
    auto [reading, cluster] = context.environment.tiers->current_problems();
    if (!cluster.empty())
      response.problems.push_back(std::move(cluster));
    if (!reading.empty())
      response.problems.push_back(std::string{tier::failed_read_text} + reading);
  }
  if (request->topics) {
    for (const auto& name : std::set<std::string>{request->topics->begin(), request->topics->end()})
      if (const auto* topic = client.image().find_topic(name))
        response.topics.push_back(description.of(*topic));
      else
        response.topics.push_back({name, wire::number(wire::error_code::unknown_topic_or_partition)});
  } else {
    client.image().for_each_topic([&](const metadata::topic& topic) {
      if (uses_store(topic) && client.has(acl_operation::describe, acl_resource::topic, topic.name))
        response.topics.push_back(description.of(topic));
    });
  }
  return answer(std::move(response));
}

} // namespace troupe::kafka
