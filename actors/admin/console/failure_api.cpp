// The dead letters of actors and queues, and the records that actors are stuck on.
#include "actors/admin/console/api.hpp"
#include "actors/admin/shown_record.hpp"
#include "actors/admin_client/actor_recovery.hpp"
#include "actors/operations/actor/actor_replay.hpp"
#include "actors/operations/queue_readers.hpp"
#include "runtime/metadata/configs/share_config.hpp"
#include "runtime/metadata/topic_owner.hpp"

namespace troupe::admin {

namespace {

constexpr std::size_t listed_letters_max = 100;
constexpr std::size_t listed_letter_bytes = 1'024;
constexpr std::size_t listed_error_bytes = 4'096;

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
    return admin_requests::find_actor(call.admin, name).map([](const auto& actor) {
      return actor.may_have_letters() ? metadata::letter_topic(actor) : std::string{};
    });
  return call.admin.describe_configs({admin_client::resource_type::group, name}).map([](const auto& configs) {
    const auto found =
        std::ranges::find(configs, metadata::dead_letter_topic_config, &admin_client::config_entry::name);
    return found == configs.end() ? std::string{} : found->value.value_or("");
  });
}

json letter_json(partition_id partition, const client::received_record& letter, bool can_be_sent) {
  auto out =
      record_json(show_record(partition.value(), letter.offset, letter.timestamp, letter.raw, listed_letter_bytes, 0));
  out.update({{"can_be_replayed", can_be_sent}, {"error", ""}});
  for (const auto& [name, value] : letter.headers())
    if (name == "troupe.error" || name == "__dlq.errors.message")
      out["error"] = value.value_or("").substr(0, listed_error_bytes);
  return out;
}

result<json> get_letters(api_call& call) {
  const auto is_queue = call.arguments.flag("queue");
  const auto topic = dead_letter_topic_of(call, is_queue);
  if (!topic)
    return tl::unexpected{topic.error()};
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

template <bool Skips>
result<json> post_letters(api_call& call) {
  const auto& arguments = call.arguments;
  auto has_more = false;
  const operations::replay_options options{.only_checks = arguments.flag("dry_run"),
                                           .key = arguments.has("key") ? std::optional{arguments.text("key")}
                                                                       : std::nullopt,
                                           .is_cancelled = [&] { return has_more = !call.has_time(); },
                                           .skips = Skips};
  const auto is_queue = arguments.flag("queue");
  auto report = pass_letters(call, is_queue, options);
  if (!report)
    return fail(std::move(report));
  std::size_t count = 0;
  for (const auto& [topic, records] : report->records)
    count += records;
  json out{{"count", count},
           {"passed", report->asks + report->orphans},
           {"warnings", report->warnings},
           {"has_more", has_more}};
  if (Skips || !is_queue || !options.only_checks)
    return out;
  return operations::other_readers(call.admin, arguments.text("name"), report->written_topics)
      .map([&](const auto& groups) {
        out["other_groups"] = groups;
        return out;
      });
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
      .map(acknowledged);
}

} // namespace

route_list failure_api() {
  const auto name = parameter::text("name").required();
  const auto queue = parameter::flag("queue");
  const auto dry_run = parameter::flag("dry_run");
  const std::vector selection{name, queue, parameter::text("key"), dry_run};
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
