// troupe transaction list|describe|abort
#include "actors/operations/transaction_abort.hpp"
#include "cli/commands.hpp"
#include "cli/common/client_command.hpp"
#include "cli/common/json.hpp"
#include "cli/common/offsets.hpp"
#include "cli/common/text_table.hpp"
#include "cli/topic/discard_prompt.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/base/text.hpp"
#include "runtime/wire/describe_transactions.hpp"

#include <algorithm>

namespace troupe::command {

namespace {

struct transaction_arguments {
  connection_arguments connection;
  std::vector<std::string> ids;
  std::vector<std::string> states;
  std::int64_t older_than_ms = 0;
  std::string topic;
  std::vector<std::int32_t> partitions;
  std::int64_t start_offset = -1;
  bool is_dry_run = false;
  bool is_json = false;
  bool is_confirmed = false;
};

/// Prints objects as JSON lines, or as a table with their keys as the heading.
void print_transactions(const transaction_arguments& arguments, const streams& to, const json& rows) {
  text_table table;
  for (const auto& row : rows) {
    if (arguments.is_json) {
      to.out << to_line(row);
      continue;
    }
    std::vector<std::string> heading, cells;
    for (const auto& field : row.items()) {
      std::ranges::replace(heading.emplace_back(strings::upper(field.key())), '_', '-');
      std::string cell;
      for (const auto& part : field.value()) // a scalar yields itself, null nothing
        cell += (cell.empty() ? "" : " ") + (part.is_string() ? part.get<std::string>() : part.dump());
      cells.push_back(cell.empty() ? "-" : cell);
    }
    if (table.empty())
      table.row(heading);
    table.row(cells);
  }
  to.out << table.str();
}

json listing_as_json(const admin_client::transaction_listing& one) {
  return {{"transactional_id", one.transactional_id},
          {"state", one.state},
          {"producer_id", one.producer.value()},
          {"coordinator", one.coordinator}};
}

json transaction_as_json(const admin_client::transaction_info& one) {
  std::vector<std::string> partitions;
  for (const auto& [topic, numbers] : one.partitions)
    for (auto number : numbers)
      partitions.push_back(topic + "-" + std::to_string(number.value()));
  auto is_open = one.state == "Ongoing" || one.state.starts_with("Prepare");
  auto line = listing_as_json(one);
  line.update({{"epoch", one.epoch.value()},
               {"timeout_ms", one.timeout_ms},
               {"age_ms", is_open ? json(std::max<std::int64_t>(operations::wall_time() - one.start_time, 0)) : json()},
               {"partitions", partitions}});
  return line;
}

/// A transaction as a partition's leader sees it. Without an id it hangs, or the user may not describe its id.
struct partition_transaction {
  admin_client::producer_info writer;
  std::optional<std::string> id;
};

result<std::vector<partition_transaction>> open_transactions(const transaction_arguments& arguments,
                                                             admin_client& client) {
  auto topic = select_partitions(client, arguments.topic, arguments.partitions);
  auto before = topic.and_then([&](const topic_info& found) { return client.describe_producers(found); });
  auto running = before.and_then([&](auto&) {
    return client.list_transactions({"Ongoing", "PrepareCommit", "PrepareAbort"});
  });
  // One that ends between the two listings would seem to hang, so the leaders are asked twice.
  auto after = running.and_then([&](auto&) { return client.describe_producers(*topic); });
  if (!after)
    return fail(std::move(after));
  std::vector<partition_transaction> open;
  for (const auto& writer : *before) {
    auto is_same = [&](auto& one) {
      return one.partition == writer.partition && one.transaction_start == writer.transaction_start;
    };
    if (writer.transaction_start == no_offset || std::ranges::none_of(*after, is_same))
      continue;
    auto owner = std::ranges::find(*running, writer.producer, &admin_client::transaction_listing::producer);
    open.push_back({writer, owner == running->end() ? std::nullopt : std::optional{owner->transactional_id}});
  }
  return open;
}

/// A listing silently leaves out the ids that the user may not describe. Only a grant for all ids covers this one.
bool has_hidden_transactional_ids(admin_client& client) {
  const auto response =
      client.call_any<wire::describe_transactions_response>(wire::describe_transactions_request{{"*"}});
  return response && std::ranges::any_of(response->transaction_states, [](const auto& one) {
           return one.error_code == wire::number(wire::error_code::transactional_id_authorization_failed);
         });
}

constexpr auto hidden_ids_warning =
    "Without Describe on all transactional ids, a healthy transaction cannot be told from a hanging one.";

int list_transactions(const transaction_arguments& arguments, const streams& to, admin_client& client) {
  json hangs_without_id = true;
  auto of_partition = [&](const partition_transaction& one) -> json {
    return {{"topic", arguments.topic},
            {"partition", one.writer.partition.value()},
            {"start_offset", one.writer.transaction_start.value()},
            {"producer_id", one.writer.producer.value()},
            {"transactional_id", one.id ? json(*one.id) : json()},
            {"hanging", one.id ? json(false) : hangs_without_id}};
  };
  if (!arguments.topic.empty()) {
    auto open = open_transactions(arguments, client);
    if (!open)
      return report(to, open.error());
    if (std::ranges::any_of(*open, [](const auto& one) { return !one.id; }) && has_hidden_transactional_ids(client)) {
      hangs_without_id = arguments.is_json ? json() : json("unknown");
      to.err << "warning: " << hidden_ids_warning << '\n';
    }
    print_transactions(arguments, to, json_array(*open, of_partition));
    return exit_done;
  }
  auto all = client.list_transactions(arguments.states, arguments.older_than_ms > 0 ? arguments.older_than_ms : -1);
  if (!all)
    return report(to, all.error());
  print_transactions(arguments, to, json_array(*all, listing_as_json));
  return exit_done;
}

int describe_transactions(const transaction_arguments& arguments, const streams& to, admin_client& client) {
  int code = exit_done;
  auto rows = json::array();
  for (const auto& id : arguments.ids)
    if (auto found = client.describe_transaction(id))
      rows.push_back(transaction_as_json(*found));
    else
      code = report(to, found.error());
  print_transactions(arguments, to, rows);
  return code;
}

/// A marker on one partition would split a transaction that its coordinator can still commit.
result<void> abort_by_offset(const transaction_arguments& arguments, admin_client& client, const std::string& where) {
  auto open = open_transactions(arguments, client);
  if (!open)
    return fail(std::move(open));
  for (const auto& one : *open) {
    if (one.writer.transaction_start != offset{arguments.start_offset})
      continue;
    if (one.id)
      return operations::abort_transaction(client, *one.id, arguments.is_dry_run);
    return arguments.is_dry_run ? operations::check_may_alter_cluster(client)
                                : client.abort_hanging_transaction(arguments.topic, one.writer);
  }
  return fail(errc::not_found, "no open transaction starts " + where + ": see `troupe transaction list --topic "
                                   + arguments.topic + "`");
}

int abort_transactions(const transaction_arguments& arguments, const streams& to, admin_client& client) {
  if (arguments.ids.empty() && arguments.partitions.size() != 1)
    return report_usage(
        to, {errc::invalid_argument, "give a transactional id, or --topic, one --partition and --start-offset"});
  if (arguments.ids.empty() && has_hidden_transactional_ids(client))
    to.err << "warning: " << hidden_ids_warning << " Aborting a healthy one by offset can split it.\n";
  auto discards = [] { return operations::discard_list{"An abort discards the transaction's records and offsets."}; };
  if (!discard_prompt{arguments.is_confirmed, arguments.is_dry_run, arguments.is_json}.allows(to, discards, &client))
    return exit_failed;
  int code = exit_done;
  auto print = [&](json line, const std::string& which, const result<void>& aborted) {
    line.update({{"ok", aborted.has_value()}, {"changed", aborted && !arguments.is_dry_run}});
    if (!aborted)
      code = report(to, aborted.error());
    if (arguments.is_json)
      to.out << to_line(line);
    else if (aborted)
      to.out << (arguments.is_dry_run ? "would abort" : "aborted") << " the transaction " << printable(which) << '\n';
  };
  for (const auto& id : arguments.ids)
    print({{"transactional_id", id}}, "of '" + id + "'",
          operations::abort_transaction(client, id, arguments.is_dry_run));
  for (auto partition : arguments.partitions) {
    auto where = "at offset " + std::to_string(arguments.start_offset) + " of " + arguments.topic + "-"
                 + std::to_string(partition);
    print({{"topic", arguments.topic}, {"partition", partition}}, where, abort_by_offset(arguments, client, where));
  }
  return code;
}

} // namespace

void add_transaction_commands(CLI::App& app, invocation& chosen) {
  auto* family =
      add_command(app, "transaction", "List, describe and abort transactions.", "  troupe transaction list\n");
  family->require_subcommand(1);

  auto list =
      add_listing_command(*family, chosen, "list", "List transactional ids, or the open transactions of a topic.",
                          "  troupe transaction list --older-than 5m\n", list_transactions);
  list->add_option("--state", list.arguments->states, "Only this state, such as Ongoing; may be repeated")
      ->transform(CLI::IsMember({"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort",
                                 "PrepareEpochFence"},
                                CLI::ignore_case)
                      .description(""))
      ->type_name("STATE")
      ->allow_extra_args(false);
  add_duration(*list.app, "--older-than", list.arguments->older_than_ms,
               "Only transactions that have been open for longer");
  list->add_option("-t,--topic", list.arguments->topic, "List what holds back read_committed consumers of this topic")
      ->type_name("TOPIC")
      ->excludes("--state", "--older-than");

  auto describe =
      add_listing_command(*family, chosen, "describe", "Show the state, producer, age and partitions of transactions.",
                          "  troupe transaction describe billing-1\n", describe_transactions);
  describe->add_option("ID", describe.arguments->ids, "Transactional ids")->required();

  auto abort = add_listing_command(*family, chosen, "abort", "Abort open transactions and fence their producers.",
                                   "  troupe transaction abort billing-1\n"
                                   "  troupe transaction abort --topic orders --partition 0 --start-offset 120\n",
                                   abort_transactions);
  auto* ids = abort->add_option("ID", abort.arguments->ids, "Transactional ids");
  auto* topic =
      abort->add_option("-t,--topic", abort.arguments->topic, "Select the transaction by its first record instead")
          ->type_name("TOPIC")
          ->excludes(ids);
  add_partition_filter(*abort.app, abort.arguments->partitions)->description("The record's partition")->needs(topic);
  topic->needs(abort->add_option("--start-offset", abort.arguments->start_offset, "The record's offset")
                   ->check(non_negative())
                   ->type_name("N")
                   ->needs(topic));
  abort->add_flag("--dry-run", abort.arguments->is_dry_run, "Find the transactions, but abort nothing");
  add_discard_confirmation(*abort.app, abort.arguments->is_confirmed);
}

} // namespace troupe::command
