// Transactional ids and their open transactions.
#include "actors/admin/console/api.hpp"
#include "actors/operations/transaction_abort.hpp"

namespace troupe::admin {

namespace {

constexpr std::size_t transaction_rows_max = 1'000;

bool is_open_transaction(const admin_client::transaction_listing& one) {
  return one.state == "Ongoing" || one.state.starts_with("Prepare");
}

result<json> get_transactions(api_call& call) {
  auto all = call.admin.list_transactions();
  if (!all)
    return fail(std::move(all));
  std::erase_if(*all, [&](const auto& one) { return !call.matches_filter(one.transactional_id); });
  std::ranges::stable_partition(*all, is_open_transaction);
  auto rows = json::array();
  for (const auto& one : std::span{*all}.first(std::min(all->size(), transaction_rows_max))) {
    rows.push_back({{"id", one.transactional_id},
                    {"state", one.state},
                    {"producer_id", one.producer.value()},
                    {"coordinator", one.coordinator}});
    if (!is_open_transaction(one) || !call.has_time())
      continue;
    if (auto details = call.admin.describe_transaction(one.transactional_id); details && is_open_transaction(*details))
      rows.back().update({{"timeout_ms", details->timeout_ms},
                          {"open_ms", system_clock{}.wall().value() - details->start_time.value()},
                          {"partitions", partitions_json(details->partitions)}});
  }
  return json{{"transactions", std::move(rows)}, {"count", all->size()}};
}

result<json> post_abort(api_call& call) {
  const auto id = call.arguments.text("id");
  const auto is_dry_run = call.arguments.flag("dry_run");
  const auto aborted = operations::abort_transaction(call.admin, id, is_dry_run);
  if (!aborted || !is_dry_run)
    return aborted.transform(acknowledged);
  return call.admin.describe_transaction(id).transform([](const admin_client::transaction_info& open) {
    return json{{"producer_id", open.producer.value()},
                {"started_ms", open.start_time.value()},
                {"partitions", partitions_json(open.partitions)}};
  });
}

} // namespace

route_list transaction_api() {
  return {{"transactions", route_kind::read, get_transactions, {parameter::text("filter")}},
          {"transactions/abort",
           route_kind::write,
           post_abort,
           {parameter::text("id").required(), parameter::flag("dry_run")}}};
}

} // namespace troupe::admin
