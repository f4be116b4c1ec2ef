#include "actors/operations/actor/actor_replay.hpp"

#include "actors/admin_client/actor_recovery.hpp"
#include "actors/admin_client/group_commits.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/application/committed_state.hpp"
#include "actors/operations/actor/letter_sender.hpp"
#include "actors/operations/actor/owned_topics.hpp"
#include "actors/operations/actor/replay_topic.hpp"
#include "actors/operations/permission_check.hpp"
#include "actors/worker/any_thread/output_buffer.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/worker/asks/replies.hpp"
#include "runtime/worker/commit/input_mark.hpp"
#include "runtime/worker/failures/incarnations.hpp"
#include "runtime/worker/failures/replayed_letter.hpp"

#include <troupe/task.hpp>

namespace troupe::operations {

namespace {

constexpr std::string_view letter_origin_prefix = "troupe.origin.";

bool is_of_letter(const message_header& header) {
  return header.key.starts_with(letter_origin_prefix) || header.key == "troupe.group" || header.key == "troupe.attempts"
         || header.key == "troupe.error" || header.key == worker::ask_header || worker::addresses_replay(header.key)
         || header.key == worker::incarnation_header;
}

/// For each instance, an input that takes its timers and windows. In a compacted one, they would replace a record.
/// The last instances may have none, and then have an empty name.
result<std::vector<std::string>> inputs_for_timers(admin_client& admin, const metadata::actor_definition& actor) {
  std::vector<std::string> inputs;
  std::size_t instances = 0;
  for (const auto& input : actor.inputs) {
    auto topic = admin.describe_topic(input);
    auto configs = topic.and_then([&](const auto&) { return admin.describe_configs({.name = input}); });
    if (!configs)
      return fail(std::move(configs));
    instances = std::max(instances, topic->partitions.size());
    if (std::ranges::any_of(*configs,
                            [](const auto& one) { return one.name == "cleanup.policy" && one.value == "delete"; }))
      inputs.resize(std::max(inputs.size(), topic->partitions.size()), input);
  }
  inputs.resize(instances);
  return inputs;
}

/// How an actor's letters get back to it.
struct replay_route {
  /// Empty until the upgrade is finalized: a node of 0.9.0 reads no such topic, so the letters return to their input.
  std::string replay_topic{};
  result<std::vector<std::string>> timer_inputs = std::vector<std::string>{}; ///< by instance
};

result<replay_route> replay_route_of(admin_client& admin, const metadata::actor_definition& actor) {
  auto has_owners = application_support::has_metadata_level(admin, metadata::metadata_level::recorded_owners);
  if (!has_owners)
    return fail(std::move(has_owners));
  if (!*has_owners || actor.inputs.empty())
    return replay_route{.timer_inputs = inputs_for_timers(admin, actor)};
  auto first_input_for_each = [&](std::int32_t instances) {
    return std::vector<std::string>(static_cast<std::size_t>(instances), actor.inputs.front());
  };
  return replay_route{metadata::owned_topic(actor.name, metadata::topic_role::replay),
                      replay_partitions(admin, actor).transform(first_input_for_each)};
}

struct replay_target {
  const metadata::actor_definition& actor;
  const worker::input_mark& position; ///< it has the former names
  std::int64_t now_ms = 0;
  const std::vector<std::string>& timer_inputs; ///< by instance
  const std::string& replay_topic;              ///< as in replay_route
  const std::set<std::int64_t>& incarnations;
};

bool is_letter_of(const replay_target& actor, const client::received_record& letter) {
  std::string_view author;
  std::optional<std::int64_t> incarnation;
  // A letter about another actor's letter begins with the headers of that one.
  for (const auto& header : letter.headers())
    if (header.key == "troupe.group") {
      author = header.value.value_or("");
      incarnation = worker::unrecorded_incarnation;
    } else if (header.key == worker::incarnation_header) {
      incarnation = strings::to_number<std::int64_t>(header.value.value_or(""));
    }
  const auto has_its_name = author == actor.actor.name || worker::name_hash(author) == actor.position.renamed
                            || actor.position.was_named(author, letter.offset.value());
  return has_its_name && incarnation && actor.incarnations.contains(*incarnation);
}

result<std::set<std::int64_t>> read_incarnations(admin_client& admin, const metadata::actor_definition& actor) {
  return admin_requests::find_incarnation(admin, actor.name).and_then([&](std::int64_t current) {
    return fetch_group_commits(admin, actor.name, false).transform([&](const client::offset_map& commits) {
      return worker::incarnations_of(current, actor.inputs, commits);
    });
  });
}

letter_copy copy_for_actor(const replay_target& to, const client::received_record& letter) {
  if (!is_letter_of(to, letter))
    return {};
  const auto& actor = to.actor;
  std::map<std::string_view, std::string_view> last;
  auto headers = letter.headers();
  for (const auto& header : headers)
    last[header.key] = header.value.value_or("");
  const auto author = last["troupe.group"];
  // Any producer of the dead-letter topic can write the header, so it must not lead to another topic.
  std::string topic{last["troupe.origin.topic"]};
  const auto is_row = !last.contains("troupe.origin.offset") && (topic.empty() || last.contains(call_header));
  const auto partition =
      strings::to_number<std::int32_t>(last[topic.empty() ? "troupe.origin.instance" : "troupe.origin.partition"])
          .value_or(-1);
  const auto instance = static_cast<std::size_t>(std::max(partition, 0));
  const auto is_timer =
      topic.empty() && (last.contains("troupe.origin.timer") || last.contains("troupe.origin.window"));
  if (is_timer && instance < to.timer_inputs.size())
    topic = to.timer_inputs[instance];
  if (topic == metadata::owned_topic(author, metadata::topic_role::replay)
      && last.contains(worker::repartitioned_from_header)) // it has failed again after a replay
    topic = last[worker::repartitioned_from_header];
  if (topic == metadata::repartition_topic(author))
    topic = metadata::repartition_topic(actor.name);
  if (actor.inputs.empty() && std::ranges::count(actor.outputs, topic) > 0) // a source has no input to take it
    return {.skipped_as = &replay_report::orphans};
  if (!is_timer && std::ranges::count(actor.inputs, topic) == 0 && topic != metadata::repartition_topic(actor.name))
    return {.skipped_as = topic.empty() ? &replay_report::timers : &replay_report::orphans};
  if (const auto input = last.find(worker::repartitioned_from_header);
      topic == metadata::repartition_topic(actor.name) && input != last.end()
      && !std::ranges::contains(actor.inputs, input->second))
    return {.skipped_as = &replay_report::orphans};
  if (worker::ask_id_of(last[worker::ask_header], author))
    return {.skipped_as = &replay_report::asks};
  std::erase_if(headers, is_of_letter);
  std::map<std::string, std::string_view> of_row{{std::string{worker::replayed_row_header}, "true"}};
  for (const auto& header : letter.headers())
    if (header.key.starts_with(letter_origin_prefix))
      of_row[std::string{"troupe.replay."}.append(header.key.substr(letter_origin_prefix.size()))] =
          header.value.value_or("");
  if (is_row)
    for (const auto& [name, value] : of_row)
      headers.push_back({name, value});
  const auto target = worker::replay_header_value(actor.name, topic, to.now_ms);
  headers.push_back({worker::replay_header, target});
  // A forwarded record has its final key, so it returns to the repartition topic.
  const auto uses_replay_topic =
      !to.replay_topic.empty() && !topic.empty() && topic != metadata::repartition_topic(actor.name);
  if (uses_replay_topic) {
    std::erase_if(headers, [](const auto& one) { return one.key == worker::repartitioned_from_header; });
    headers.push_back({worker::repartitioned_from_header, topic});
  }
  // The actor hides this header from its handler, and expects it at the end.
  std::ranges::stable_partition(headers, [](const auto& one) { return one.key != worker::repartitioned_from_header; });
  const auto time_ms = strings::to_number<std::int64_t>(last["troupe.origin.timestamp"]).value_or(-1);
  return {topic, worker::to_record({letter.key, letter.value, headers, time_ms, partition}),
          topic.empty() ? &replay_report::timers : nullptr, is_timer ? std::optional{instance} : std::nullopt,
          uses_replay_topic ? to.replay_topic : ""};
}

result<replay_report> replay_letters(admin_client& admin, const metadata::actor_definition& actor,
                                     const replay_options& options, const replay_route& route,
                                     std::int64_t records_max = INT64_MAX) {
  if (actor.is_queue() || !actor.may_have_letters())
    return fail(errc::invalid_argument, actor.is_queue() ? "it is a queue; use `troupe group replay " + actor.name + "`"
                                                         : "it has no dead_letter_topic");
  if (actor.uses_failed_topic()) { // it is created for its first letter
    const auto found = application_support::topic_if_any(admin, metadata::letter_topic(actor));
    if (!found || !*found)
      return found.transform([](const auto&) { return replay_report{}; });
    // The letters of a retired one have gone to the renamed actor.
    const auto standing = standing_of(admin, actor, metadata::topic_role::failed);
    if (!standing || !standing->is_actors())
      return standing.transform([](const auto&) { return replay_report{}; });
  }
  const auto incarnations = read_incarnations(admin, actor);
  if (!incarnations)
    return std::unexpected{incarnations.error()};
  const auto& inputs = route.timer_inputs;
  const auto timer_inputs = inputs.value_or(std::vector<std::string>{});
  auto copy = [&, now_ms = admin_requests::wall_ms_of(admin)](const auto& letter,
                                                              const auto& mark) -> result<letter_copy> {
    auto made = copy_for_actor({actor, mark, now_ms, timer_inputs, route.replay_topic, *incarnations}, letter);
    if (!inputs && made.skipped_as == &replay_report::timers) // only their letters need the permission for this lookup
      return std::unexpected{inputs.error()};
    return made;
  };
  letter_source source{metadata::letter_topic(actor), actor.name + "-replay", actor.name, copy, records_max};
  if (const auto lacking = std::ranges::find(timer_inputs, ""); lacking != timer_inputs.end())
    source.timer_instances = static_cast<std::size_t>(lacking - timer_inputs.begin());
  source.open_replay_topic = [&] { return open_replay_topic(admin, actor); };
  return send_letters(admin, source, options);
}

struct queue_replay {
  admin_client& admin;
  const std::string& group;
  const admin_client::share_positions& inputs;
  std::int64_t now_ms = admin_requests::wall_ms_of(admin);

  letter_copy copy_job(const client::named_partition& to, const client::received_record& job) const {
    auto headers = job.headers();
    std::erase_if(headers, [](const auto& one) {
      return one.key.starts_with("__dlq.errors.") || worker::addresses_replay(one.key);
    });
    const auto target = worker::replay_header_value(group, to.topic, now_ms);
    headers.push_back({worker::replayed_job_header, target});
    headers.push_back({worker::replay_header, target});
    return {to.topic, worker::to_record({job.key, job.value, headers, -1, to.partition.value()})};
  }

  result<letter_copy> operator()(const client::received_record& letter, const worker::input_mark& /*position*/) const {
    std::map<std::string_view, std::string_view> last;
    for (const auto& header : letter.headers())
      last[header.key] = header.value.value_or("");
    const client::named_partition origin{
        std::string{last["__dlq.errors.topic"]},
        partition_id{strings::to_number<std::int32_t>(last["__dlq.errors.partition"]).value_or(-1)}};
    if (last["__dlq.errors.group"] != group)
      return letter_copy{};
    if (!inputs.contains(origin.topic)
        || !inputs.at(origin.topic).contains(origin.partition)) // any producer can write the headers
      return letter_copy{.skipped_as = &replay_report::orphans};
    if (letter.key || letter.value)
      return copy_job(origin, letter);
    return copy_original(origin, offset{strings::to_number<std::int64_t>(last["__dlq.errors.offset"]).value_or(-1)});
  }

  /// Under Kafka's rules, a letter may only say where its record is.
  result<letter_copy> copy_original(const client::named_partition& origin, offset at) const {
    auto starts = admin.list_offsets(origin.topic, admin_client::earliest);
    auto ends = starts ? admin.list_offsets(origin.topic, admin_client::latest) : starts;
    if (!ends)
      return fail(std::move(ends));
    letter_copy copy{.skipped_as = &replay_report::orphans};
    if (at < (*starts)[origin.partition] || at >= (*ends)[origin.partition])
      return copy;
    auto take = [&](const client::received_record& job) { copy = copy_job(origin, job); };
    return application_support::read_committed_records(admin, origin, at, at + 1, take).transform([&] { return copy; });
  }
};

result<replay_report> replay_jobs(admin_client& admin, const std::string& group, const replay_options& options,
                                  std::int64_t records_max) {
  auto configs = admin.describe_configs({admin_client::resource_type::group, group});
  if (!configs)
    return fail(std::move(configs));
  const std::string config_name{metadata::dead_letter_topic_config};
  const auto topic = std::ranges::find(*configs, config_name, &admin_client::config_entry::name);
  if (topic == configs->end() || topic->value.value_or("").empty())
    return fail(errc::invalid_argument,
                "group '" + group + "' has no dead-letter topic: " + config_name + " is not set");
  auto inputs = admin.share_offsets(group);
  if (!inputs)
    return fail(std::move(inputs));
  if (topic->source != admin_client::config_source::group) // GROUP-failed is created for its first letter
    if (const auto found = admin.describe_topic(*topic->value); !found && found.error() == errc::not_found)
      return replay_report{};
  const auto name = group + "-replay";
  auto found = admin.describe_group(name);
  if (!found && admin_requests::is_unavailable(found.error()))
    return fail(std::move(found));
  if (found && !found->protocol_type.empty())
    return fail(errc::in_use, "the position of the replays belongs in group '" + name
                                  + "', but consumers have used that: give them another group, and delete it");
  return send_letters(admin, {*topic->value, name, name, queue_replay{admin, group, *inputs}, records_max}, options);
}

replay_options counting_options(const letter_counting& how) {
  return {.only_checks = true, .count = how.letters_max, .on_letter = how.on_letter};
}

letter_count letter_count_of(const replay_report& report) { return {report.total(), report.is_complete}; }

} // namespace

std::size_t replay_report::sendable() const {
  std::size_t count = 0;
  for (const auto& [topic, of_topic] : records)
    count += of_topic;
  return count;
}

result<replay_report> replay_queue_letters(admin_client& admin, const std::string& group,
                                           const replay_options& options) {
  return replay_jobs(admin, group, options, INT64_MAX);
}

result<letter_count> count_queue_letters(admin_client& admin, const std::string& group, const letter_counting& how) {
  return replay_jobs(admin, group, counting_options(how), counted_offsets_max).transform(letter_count_of);
}

result<letter_count> count_waiting_letters(admin_client& admin, const metadata::actor_definition& actor,
                                           const letter_counting& how) {
  if (actor.is_queue())
    return count_queue_letters(admin, actor.name, how);
  // The ACLs also hide a missing topic, and most actors never have a late record.
  if (actor.uses_failed_topic() && is_hidden_topic(admin, metadata::letter_topic(actor)))
    return letter_count{};
  return replay_letters(admin, actor, counting_options(how), replay_route{}, counted_offsets_max)
      .transform(letter_count_of);
}

result<replay_report> replay_dead_letters(admin_client& admin, const std::string& name, bool only_checks) {
  return replay_dead_letters(admin, name, replay_options{only_checks});
}

result<replay_report> replay_dead_letters(admin_client& admin, const std::string& name, const replay_options& options) {
  return admin_requests::find_actor(admin, name).and_then([&](const metadata::actor_definition& actor) {
    auto replay = [&](const replay_route& route) { return replay_letters(admin, actor, options, route); };
    const auto is_free =
        actor.paused && !options.only_checks ? admin_requests::check_is_not_renamed(admin, name) : result<void>{};
    return is_free.and_then([&] { return replay_route_of(admin, actor); })
        .and_then(replay)
        .transform_error([&](const error& why) {
          return error{why.code, "cannot replay the dead letters of actor '" + name + "': " + why.detail};
        });
  });
}

} // namespace troupe::operations
