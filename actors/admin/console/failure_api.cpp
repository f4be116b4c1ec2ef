// The dead letters of actors and queues, and the records that actors are stuck on.
#include "actors/admin/console/failure_api.hpp"

#include "actors/admin/console/confirmation.hpp"
#include "actors/admin/shown_record.hpp"
#include "actors/admin_client/actor_recovery.hpp"
#include "actors/operations/actor/repeats.hpp"
#include "actors/operations/queue_readers.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/topic_owner.hpp"
#include "runtime/schema_client/record_filter.hpp"

namespace troupe::admin {

namespace {

constexpr std::size_t listed_letters_max = 100;
constexpr std::size_t listed_letter_bytes = 1'024;
constexpr std::size_t listed_error_bytes = 4'096;
/// Its confirmation reads the letters twice, within api_call::has_time().
constexpr std::chrono::milliseconds letter_preview_time{1'500};

result<operations::replay_report> pass_letters(api_call& call, bool is_queue, operations::replay_options options) {
  const auto connection = client_connection(call);
  admin_client admin{connection.access(), call.admin.options()};
  const auto name = call.arguments.text("name");
  return is_queue ? operations::replay_queue_letters(admin, name, options)
                  : operations::replay_dead_letters(admin, name, options);
}

/// Empty if there is none.
result<std::string> dead_letter_topic_of(api_call& call, bool is_queue) {
  const auto name = call.arguments.text("name");
  if (!is_queue)
    return admin_requests::find_actor(call.admin, name).transform([](const auto& actor) {
      return actor.may_have_letters() ? metadata::letter_topic(actor) : std::string{};
    });
  return call.admin.describe_configs({admin_client::resource_type::group, name}).transform([](const auto& configs) {
    const auto found =
        std::ranges::find(configs, metadata::dead_letter_topic_config, &admin_client::config_entry::name);
    return found == configs.end() ? std::string{} : found->value.value_or("");
  });
}

json letter_json(partition_id partition, const client::received_record& letter, bool can_be_sent) {
  auto out =
      record_json(show_record(partition.value(), letter.offset, letter.timestamp, letter.raw, listed_letter_bytes, 0));
  out.update({{"can_be_replayed", can_be_sent}, {"error", letter_error(letter)}});
  return out;
}

result<json> get_letters(api_call& call) {
  const auto is_queue = call.arguments.flag("queue");
  const auto topic = dead_letter_topic_of(call, is_queue);
  if (!topic)
    return std::unexpected{topic.error()};
  auto letters = json::array();
  auto has_more = false;
  operations::replay_options options{.only_checks = true};
  options.is_cancelled = [&] { return has_more = has_more || !call.has_time(); };
  options.on_letter = [&](const auto&... letter) {
    has_more = has_more || letters.size() == listed_letters_max;
    if (!has_more)
      letters.push_back(letter_json(letter...));
  };
  if (!topic->empty())
    if (auto read = pass_letters(call, is_queue, options); !read)
      return fail(std::move(read));
  return json{{"topic", *topic}, {"letters", std::move(letters)}, {"has_more", has_more}};
}

result<operations::replay_options> letter_selection_of(const api_arguments& arguments) {
  operations::replay_options options{.key = arguments.optional_text("key"), .conditions = arguments.lines("where")};
  for (const auto& condition : options.conditions)
    if (auto parsed = schema_client::field_condition::parse(condition); !parsed)
      return fail(std::move(parsed));
  if (arguments.has("partition") != arguments.has("offset"))
    return fail(errc::invalid_argument, "give both 'partition' and 'offset' to select one letter");
  if (arguments.has("offset"))
    options.letter = {partition_id{arguments.integer("partition")}, offset{arguments.integer<std::int64_t>("offset")}};
  if (arguments.has("until"))
    options.until = arguments.offsets("until");
  options.count = arguments.integer<std::size_t>("count", options.count);
  return options;
}

template <bool Skips>
result<json> post_letters(api_call& call) {
  const auto& arguments = call.arguments;
  auto selection = letter_selection_of(arguments);
  if (!selection)
    return fail(std::move(selection));
  auto& options = *selection;
  options.only_checks = arguments.flag("dry_run");
  options.skips = Skips;
  const auto is_preview = options.only_checks && !options.until;
  const auto began = std::chrono::steady_clock::now();
  auto has_more = false;
  options.is_cancelled = [&] {
    has_more = is_preview ? std::chrono::steady_clock::now() > began + letter_preview_time : !call.has_time();
    return has_more;
  };
  const auto is_queue = arguments.flag("queue");
  auto report = pass_letters(call, is_queue, options);
  if (!report)
    return fail(std::move(report));
  json out{{"count", report->sendable()}, {"passed", report->asks + report->orphans}, {"warnings", report->warnings}};
  if (options.only_checks)
    out["plan"] = {{"until", offsets_json(report->until)}};
  if (options.only_checks && is_queue && !Skips) {
    const auto others = operations::other_readers(call.admin, arguments.text("name"), report->written_topics);
    if (!others)
      return std::unexpected{others.error()};
    out["other_groups"] = *others;
  }
  if (options.only_checks && !Skips && report->sendable() > 0)
    out["overwrites"] = is_queue ? operations::job_overwrite_warnings(call.admin, report->written_topics)
                                 : operations::letter_overwrite_warnings(call.admin, arguments.text("name"));
  if (options.only_checks) {
    const auto digest = digest_of(out); // without has_more, which concerns other letters
    out["plan"]["digest"] = digest;
  }
  out["has_more"] = has_more;
  return out;
}

result<json> post_skip(api_call& call) {
  const auto& arguments = call.arguments;
  const auto name = arguments.text("name");
  const admin_requests::skip_filter filter{arguments.text("topic"), arguments.integer("partition"),
                                           arguments.integer<std::int64_t>("offset")};
  return admin_requests::records_to_skip(call.admin, name, filter)
      .and_then([&](const auto& records) {
        return arguments.flag("dry_run")
                   ? admin_requests::control_actor(call.admin, name, admin_requests::actor_control::pause, true)
                   : admin_requests::skip_records(call.admin, name, records);
      })
      .transform(acknowledged);
}

} // namespace

std::string letter_error(const client::received_record& letter) {
  std::string_view last; // a letter about another letter begins with the headers of that one
  for (const auto& [name, value] : letter.headers())
    if (name == "troupe.error" || name == "__dlq.errors.message" || name == "__dlq.errors.cause")
      last = value.value_or("");
  return std::string{last.substr(0, listed_error_bytes)};
}

json waiting_letters_json(api_call& call, const letter_counter& count) {
  constexpr std::int64_t count_timeout_ms = 2'000;
  const auto connection = client_connection(call);
  admin_client admin{connection.access(), {.timeout_ms = count_timeout_ms}};
  const auto found = count(admin);
  return {{"letters_to_replay", found ? json(found->letters) : json()},
          {"has_more_letters", found && !found->is_complete}};
}

route_list failure_api() {
  const auto name = parameter::text("name").required();
  const auto queue = parameter::flag("queue");
  const auto dry_run = parameter::flag("dry_run");
  const std::vector selection{name,
                              queue,
                              parameter::text("key"),
                              parameter::text("where"),
                              parameter::integer("count", 1),
                              parameter::integer("partition"),
                              parameter::integer("offset", 0, INT64_MAX - 1),
                              parameter::offsets("until"),
                              dry_run};
  return {
      {"letters", route_kind::read, get_letters, {name, queue}, metadata::quota_type::consumer_byte_rate},
      {"letters/replay", route_kind::write, post_letters<false>, selection, metadata::quota_type::producer_byte_rate},
      {"letters/skip", route_kind::write, post_letters<true>, selection},
      {"actors/skip",
       route_kind::write,
       post_skip,
       {name, parameter::text("topic").required(), parameter::integer("partition").required(),
        parameter::integer("offset", 0, INT64_MAX).required(), dry_run},
       std::nullopt,
       true}};
}

} // namespace troupe::admin
