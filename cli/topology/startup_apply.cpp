#include "cli/topology/startup_apply.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/moment.hpp"
#include "cli/common/session.hpp"
#include "cli/topology/changed_inputs.hpp"
#include "cli/topology/file_arguments.hpp"
#include "config/node/listener_security.hpp"
#include "runtime/metadata/deleted_names.hpp"

#include <thread>

#include <spdlog/spdlog.h>

namespace troupe::command {

namespace {

constexpr std::int64_t next_broker_wait_ms = 10'000;
constexpr std::int64_t startup_retry_ms = 1'000;
/// The request costs a broker time for each of its partitions, so it is not repeated for every step of a large file.
constexpr std::int64_t restore_check_interval_ms = 100;
constexpr std::size_t remembered_messages_max = 10'000;

/// Other errors may pass once more nodes are up.
bool is_final_refusal(errc code) {
  using enum errc;
  return code == invalid_topic || code == invalid_partitions || code == invalid_config || code == invalid_request
         || code == invalid_argument || code == policy_violation || code == unsupported_version
         || code == topic_authorization_failed || code == permission_denied || code == malformed;
}

/// The node applies its file as a client of its first listener with a fixed port.
void warn_of_missing_credentials(const config::node_options& node, const std::string& path) {
  const auto listeners = config::effective_listeners(node);
  const auto used = std::ranges::find_if(listeners, [](const auto& one) { return one.port != 0; });
  if (used != listeners.end() && used->protocol != "PLAINTEXT" && node.client_properties_file.empty())
    spdlog::warn("node: cannot create what {} declares, because the listener needs {} and client_properties_file is "
                 "not set: set it and restart, or use `troupe apply --command-config`",
                 path, used->protocol);
}

} // namespace

startup_apply::startup_apply(config::topology file, topology::plan_scope scope, std::size_t brokers, message_sink print)
    : file_(std::move(file)), options_{scope}, brokers_(brokers), print_(std::move(print)),
      is_done_(!file_.declares_resources) {
  for (auto& topic : file_.topics)
    topics_left_.insert(topic.name);
}

void startup_apply::print_once(const std::string& text) {
  if (printed_.size() == remembered_messages_max)
    printed_.clear();
  if (printed_.insert(text).second)
    print_(text);
}

bool startup_apply::give_up(const std::string& subject, const error& why) {
  auto is_final = is_final_refusal(why.code);
  print_once(subject + ": " + operations::sentence_of(why) + (is_final ? "" : "; retrying"));
  has_failed_ |= is_final;
  return is_final;
}

bool startup_apply::awaits_brokers(admin_client& admin) {
  auto count = admin.live_brokers().value_or(admin_client::broker_ids{}).size();
  if (count > most_brokers_) {
    most_brokers_ = count;
    awaits_until_ms_ = operations::monotonic_ms() + next_broker_wait_ms;
  }
  return count < brokers_ && operations::monotonic_ms() < awaits_until_ms_;
}

/// A standby may start while its primary is down. The link and the topics that it selects then wait, and the rest goes
/// on.
bool startup_apply::waits_for_source(const topology::change& what, const error& why) {
  auto waits = what.kind == "link" ? why == errc::invalid_config && options_.scope == topology::plan_scope::missing
                                   : is_link_missing_ && what.kind == "topic" && why == errc::invalid_request;
  if (waits)
    print_once(what.kind + ' ' + what.name + ": " + operations::sentence_of(why) + "; retrying");
  is_link_missing_ |= waits;
  return waits;
}

result<void> startup_apply::skip_deleted(admin_client& admin, std::vector<step>& steps) {
  std::map<std::string, std::set<std::string>> deleted;
  for (const auto& one : steps)
    if (one.change.action == topology::change_action::create && !deleted.contains(one.change.kind)) {
      auto names = admin_requests::names_deleted(admin, one.change.kind);
      if (!names)
        return fail(std::move(names));
      deleted[one.change.kind] = std::move(*names);
    }
  std::erase_if(steps, [&](const step& one) {
    const auto& what = one.change;
    if (what.action != topology::change_action::create
        || !deleted[what.kind].contains(what.deletion_name.empty() ? what.name : what.deletion_name))
      return false;
    print_once(what.kind + ' ' + what.name
               + ": not created, because it was deleted or renamed; remove it from the file, or run `troupe apply`");
    if (what.kind == "topic")
      topics_left_.erase(what.name);
    return true;
  });
  // One step creates all ACLs on the cluster that the file has then.
  std::erase_if(file_.acls, [&](const auto& acl) { return deleted["acl"].contains(metadata::deletion_name(acl)); });
  return {};
}

/// The restore may bring back what the file declares. A step that is in flight when it begins does no harm, because the
/// restore holds its topics by name.
bool startup_apply::waits_for_restore(admin_client& admin) {
  if (operations::monotonic_ms() < next_restore_check_ms_)
    return false;
  const auto is_restoring = admin_requests::has_unfinished_restore(admin);
  if (is_restoring.value_or(false))
    print_once("the file is applied once the restore has finished: see `troupe status`");
  if (is_restoring.value_or(true))
    return true;
  next_restore_check_ms_ = operations::monotonic_ms() + restore_check_interval_ms;
  return false;
}

bool startup_apply::run(const step& one) {
  auto& what = one.change;
  auto subject = what.kind + ' ' + what.name;
  auto creates = what.action == topology::change_action::create;
  auto updates = what.action == topology::change_action::update && options_.scope == topology::plan_scope::additive;
  auto creates_topic = creates && what.kind == "topic";
  // A topic that has been deleted since it was first seen stays deleted.
  if ((!creates && !updates) || (creates_topic && !topics_left_.contains(what.name)))
    return true;
  if (what.is_refused)
    print_once(
        subject
        + ": not applied, because its new defaults need an ACL or a topic that it lacks; `troupe plan` names it");
  else if (what.discards_data)
    print_once(subject + ": not applied, because "
               + (depends_on_other_step(what) ? what.details.back() : "the change discards data")
               + "; use `troupe apply`");
  else if (auto done = one.run())
    print_once(subject + (creates ? ": created" : ": updated"));
  else if (waits_for_source(what, done.error()))
    return true;
  else if (done.error() == errc::topic_already_exists || !give_up(subject, done.error()))
    return false;
  if (creates_topic)
    topics_left_.erase(what.name);
  return true;
}

void startup_apply::attempt(admin_client& admin) {
  auto planned = reconcile(admin, file_, options_);
  if (auto checked = planned.and_then([&](auto& found) { return skip_deleted(admin, found.steps); }); !checked) {
    is_done_ = give_up("cannot apply the file", checked.error());
    return;
  }
  for (auto& name : planned->existing_topics)
    if (topics_left_.erase(name) > 0 && options_.scope == topology::plan_scope::additive)
      print_("topic " + name + ": already exists");
  for (auto& problem : planned->problems)
    print_once("not applied: " + problem.message());
  // Missing topics are created in any case, as by the first release.
  if (!planned->problems.empty())
    std::erase_if(planned->steps, [](const step& one) {
      return one.change.kind != "topic" || one.change.action != topology::change_action::create;
    });
  if (!topics_left_.empty() && awaits_brokers(admin))
    return;
  // Without the permission, the resources are created all the same.
  if (auto recorded = planned->record_owners(); !recorded) {
    const auto is_final = is_final_refusal(recorded.error().code);
    print_once("cannot record what the file declares: " + operations::sentence_of(recorded.error())
               + (is_final ? "" : "; retrying"));
    if (!is_final)
      return;
  }
  is_link_missing_ = false;
  auto take = [&](const step& one) {
    const auto creates = one.change.action == topology::change_action::create;
    return !(creates && waits_for_restore(admin)) && run(one);
  };
  is_done_ = std::ranges::all_of(planned->steps, take) && !is_link_missing_;
  has_failed_ |= is_done_ && !topics_left_.empty();
}

void apply_in_background(const config::topology& file, const std::string& path, const config::node_options& node,
                         const std::function<void()>& when_stopped) {
  auto connection = connection_to({node}, path);
  auto brokers = connection_to(file.nodes, path).servers.size();
  if (brokers == 0)
    spdlog::warn("node: {} is not applied, because none of its nodes has a Kafka port: use `troupe apply --server`",
                 path);
  startup_apply startup{file, topology::plan_scope::missing, brokers,
                        [](const std::string& text) { spdlog::info("node: {}", text); }};
  if (connection.servers.empty())
    return;
  warn_of_missing_credentials(node, path);
  std::thread{[connection, startup, when_stopped]() mutable {
    auto opened = session::open(connection);
    if (!opened) {
      spdlog::error("node: cannot apply the file: {}", operations::sentence_of(opened.error()));
      return when_stopped();
    }
    startup.use(**opened);
    for (auto& admin = (*opened)->admin(); !startup.is_done(); operations::sleep_ms(startup_retry_ms)) {
      startup.attempt(admin);
      if (startup.is_done() || !(*opened)->check_login())
        when_stopped();
    }
  }}.detach();
}

} // namespace troupe::command
