// Cluster links.
#include "actors/admin/console/api.hpp"
#include "actors/admin/console/confirmation.hpp"
#include "actors/admin_client/link_admin.hpp"
#include "actors/operations/link/link_change.hpp"
#include "config/cluster/link_entry.hpp"
#include "runtime/mirror/report/status_json.hpp"

namespace troupe::admin {

namespace {

/// Both are less than http_limits::handler_ms, so that a promotion does not start after its client was given up.
constexpr std::int64_t promotion_check_ms = 8'000;
constexpr std::chrono::seconds promotion_start_max{12};

/// A page is polled, so it shows the other brokers' reports rather than wait for one that hangs.
admin_client impatient_link_client(const api_call& call) {
  return admin_client{call.admin.access(), {.timeout_ms = 2'000}};
}

result<json> get_links(api_call& call) {
  auto admin = impatient_link_client(call);
  return admin_requests::describe_links(admin).transform([](const mirror::overview& all) {
    auto rows = json::array();
    for (const auto& link : all.links)
      rows.emplace_back(mirror::summary_json(mirror::status_of(all, link)));
    return json{{"links", std::move(rows)}};
  });
}

result<json> get_link(api_call& call) {
  auto admin = impatient_link_client(call);
  return admin_requests::describe_link(admin, std::string{call.arguments.text("name")})
      .transform([](const mirror::link_status& status) { return json(mirror::status_json(status)); });
}

template <bool IsPaused>
result<json> post_link_pause(api_call& call) {
  auto admin = impatient_link_client(call);
  const operations::link_selection link{call.arguments.text("name"), {}};
  return operations::read_link(admin, link)
      .and_then([&](const auto& status) {
        return operations::set_link_paused(call.admin, link, status, IsPaused, call.arguments.flag("dry_run"));
      })
      .transform([](const auto&) { return acknowledged(); });
}

/// Patterns are given one per line. A text without any must not select everything.
result<operations::link_selection> selected_link(const api_arguments& arguments) {
  if (arguments.has("topics") && arguments.lines("topics").empty())
    return fail(errc::invalid_argument, "'topics' has no pattern");
  return operations::link_selection{arguments.text("name"), arguments.lines("topics")};
}

result<json> post_link(api_call& call) {
  const auto& arguments = call.arguments;
  auto link = selected_link(arguments);
  if (!link)
    return fail(std::move(link));
  auto rate = config::parse_rate_bytes(arguments.optional_text("rate_limit").value_or("0")).value_or(-1);
  if (rate < 0)
    return fail(errc::invalid_argument, "'rate_limit' must be a rate such as 50MB or 50MB/s");
  auto or_all = [&](const char* name) {
    return arguments.has(name) ? arguments.lines(name) : std::vector<std::string>{".*"};
  };
  const wire::link_settings_fields settings{.source = arguments.text("source"),
                                            .source_config = arguments.text("source_config"),
                                            .topics = or_all("topics"),
                                            .excluded_topics = arguments.lines("exclude_topics"),
                                            .groups = or_all("groups"),
                                            .excluded_groups = arguments.lines("exclude_groups"),
                                            .acl_principals = arguments.lines("acls"),
                                            .bytes_per_second = rate,
                                            .replication_factor =
                                                arguments.integer<std::int16_t>("replication_factor", -1),
                                            .keeps_deleted = arguments.flag("keep_deleted")};
  return admin_requests::alter_link(
             call.admin, metadata::link_action::create,
             {.name = link->name, .settings = settings, .validate_only = arguments.flag("dry_run")})
      .transform(acknowledged);
}

/// The source is checked in this request, even after a dry run. The topics become writable after the response.
result<json> post_promotion(api_call& call) {
  auto link = selected_link(call.arguments);
  if (!link)
    return fail(std::move(link));
  operations::link_poller watch{call.admin, *link, promotion_check_ms};
  auto plan = operations::plan_promotion(call.admin, *link, watch, true);
  if (plan ? std::chrono::steady_clock::now() > call.request.received + promotion_start_max
           : plan.error() == errc::timed_out)
    return fail(
        errc::invalid_request,
        "nothing was promoted, because two sync rounds take longer than the console waits; run `troupe link promote "
            + link->name + '`');
  if (!plan)
    return fail(std::move(plan));
  auto is_dry_run = call.arguments.flag("dry_run");
  if (!plan->obstacles.empty() && !is_dry_run)
    return fail(errc::invalid_request, "nothing was promoted: " + plan->obstacles.front().text());
  const auto digest = digest_of(plan->topics);
  if (auto unchanged = check_digest(call, digest); !unchanged)
    return fail(std::move(unchanged));
  auto sent = plan->obstacles.empty() ? operations::request_closing(call.admin, *link, metadata::link_action::promote,
                                                                    plan->topics, is_dry_run)
                                      : result<void>{};
  return sent.transform([&] {
    return json{{"topics", plan->topics},
                {"problems", json(mirror::problems_json(plan->obstacles))},
                {"notes", plan->notes},
                {"plan", {{"digest", digest}}}};
  });
}

result<json> post_failover(api_call& call) {
  auto admin = impatient_link_client(call);
  auto link = selected_link(call.arguments);
  auto status = link.and_then([&](const auto& one) { return operations::read_link(admin, one); });
  if (!status)
    return fail(std::move(status));
  const auto change = operations::plan_link_failover(call.admin, *link, *status);
  auto sent = change.verdict;
  if (sent && !call.arguments.flag("dry_run"))
    sent = operations::request_closing(call.admin, *link, change.action, change.losses.topics, false);
  return sent.transform([&] {
    return json{{"topics", change.losses.topics},
                {"losses", json(operations::losses_json(change.losses))},
                {"warnings",
                 change.effect.empty() ? json::array() : json::array({change.remark, "This " + change.effect + '.'})}};
  });
}

} // namespace

route_list link_api() {
  auto name = parameter::text("name").required();
  auto topics = parameter::text("topics");
  auto dry_run = parameter::flag("dry_run");
  return {{"links", route_kind::cluster_read, get_links},
          {"link", route_kind::cluster_read, get_link, {name}},
          {"links/create",
           route_kind::write,
           post_link,
           {name, parameter::text("source").required(), parameter::text("source_config"), topics,
            parameter::text("exclude_topics"), parameter::text("groups"), parameter::text("exclude_groups"),
            parameter::text("acls"), parameter::text("rate_limit"),
            parameter::integer("replication_factor", 1, INT16_MAX), parameter::flag("keep_deleted"), dry_run}},
          {.name = "links/promote",
           .kind = route_kind::write,
           .handle = post_promotion,
           .parameters = {name, topics, dry_run},
           .checks_own_plan = true},
          {"links/failover", route_kind::write, post_failover, {name, topics, dry_run}},
          {"links/pause", route_kind::write, post_link_pause<true>, {name, dry_run}},
          {"links/resume", route_kind::write, post_link_pause<false>, {name, dry_run}}};
}

} // namespace troupe::admin
