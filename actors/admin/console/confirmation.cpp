#include "actors/admin/console/confirmation.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/security/crypto.hpp"

namespace troupe::admin {

namespace {

constexpr std::string_view changed_plan_text = "nothing was changed, because the preview is out of date";

result<json> preview_of(api_call& call) {
  return call.request.route->handle(call).transform([](json preview) {
    if (!preview.contains("plan") || !preview["plan"].contains("digest")) {
      auto digest = digest_of(preview);
      preview["plan"]["digest"] = std::move(digest);
    }
    preview["dry_run"] = true;
    return preview;
  });
}

result<void> check_plan(const api_call& call) {
  const auto arguments = call.arguments.with_flag("dry_run");
  api_call trial{call.request, arguments, call.admin, call.stats, call.fetched};
  return preview_of(trial).and_then(
      [&](const json& preview) { return check_digest(call, preview.at("plan").at("digest").get<std::string>()); });
}

} // namespace

result<json> handle_confirmed(api_call& call) {
  const auto& route = *call.request.route;
  if (call.arguments.flag("dry_run"))
    return preview_of(call);
  if (call.arguments.has("digest") && !route.checks_own_plan)
    if (auto unchanged = check_plan(call); !unchanged)
      return fail(std::move(unchanged));
  return route.handle(call);
}

std::string digest_of(const json& effect) {
  const auto text = effect.dump(-1, ' ', true, json::error_handler_t::replace);
  return strings::hex(security::digest(security::scram_hash::sha_256, text));
}

result<void> check_digest(const api_call& call, const std::string& current) {
  if (call.arguments.has("digest") && call.arguments.text("digest") != current)
    return fail(errc::invalid_request, std::string{changed_plan_text});
  return {};
}

bool is_changed_plan(const error& why) { return why.detail == changed_plan_text; }

json offsets_json(const offset_map& offsets) {
  auto out = json::object();
  for (const auto& [partition, at] : offsets)
    out[std::to_string(partition.value())] = at.value();
  return out;
}

} // namespace troupe::admin
