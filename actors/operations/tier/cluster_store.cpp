#include "actors/operations/tier/cluster_store.hpp"

#include "actors/admin_client/poll_timer.hpp"
#include "actors/admin_client/tier_admin.hpp"
#include "actors/operations/tier/backup_reader.hpp"
#include "runtime/object_store/blocking_store.hpp"
#include "runtime/tier/layout.hpp"

namespace troupe::operations {

namespace {

constexpr std::int64_t marker_poll_ms = 100;

result<void> check_store_urls(admin_client& admin, const std::string& url) {
  auto advice = ": check --from, or set object_store = \"" + url + "\" on every node and restart them";
  auto overview = admin_requests::describe_tiers(admin, std::vector<std::string>{});
  if (!overview && overview.error() == errc::invalid_config)
    return fail(errc::invalid_config, "the cluster has no object store, and reads restored records from one" + advice);
  if (!overview)
    return fail(std::move(overview));
  if (overview->stores.empty())
    return fail(errc::permission_denied, "this command needs the Describe permission on the cluster");
  for (const auto& [broker, own] : overview->stores)
    if (without_trailing_slash(own) != url)
      return fail(errc::invalid_config, "broker " + std::to_string(broker) + " has object_store " + own
                                            + ", and reads restored records only from there" + advice
                                            + ", or copy the source's folder into " + own);
  return {};
}

/// The same URL is another store on another endpoint or machine. A broker writes its marker as it starts.
result<void> check_store_markers(const admin_client& admin, const opened_store& store, const std::string& cluster) {
  for (const poll_timer timer{admin};;) {
    auto markers = objects::blocking_store{*store.objects}.list(tier::brokers_folder(cluster));
    if (!markers || !markers->empty())
      return markers.transform([](const auto&) {});
    if (!timer.pause(marker_poll_ms))
      return fail(errc::invalid_config, "the brokers have written nothing to " + store.url
                                            + " as this command sees it: check that both use the same endpoint or "
                                              "file system, and `troupe tier status`");
  }
}

} // namespace

result<opened_store> open_backup_store(objects::store_settings settings, const std::string& cluster) {
  settings.url = without_trailing_slash(settings.url);
  auto store = objects::open_store(settings);
  if (!store)
    return fail(std::move(store));
  auto slash = settings.url.rfind('/');
  auto last_part = settings.url.substr(slash + 1);
  auto own_folder = tier::cluster_folder(last_part);
  auto found = objects::blocking_store{**store}.list(tier::snapshots_folder(last_part).substr(own_folder.size()));
  if (!found)
    return fail(found.error().code,
                "cannot look for a backup at " + settings.url + " (check --from): " + sentence_of(found.error()));
  auto is_snapshot = [&](const auto& one) { return tier::snapshot_of(last_part, own_folder + one.key).has_value(); };
  if (std::ranges::none_of(*found, is_snapshot))
    return opened_store{*store, settings.url, cluster};
  if (!cluster.empty() && cluster != last_part)
    return fail(errc::invalid_argument, "--from names cluster " + last_part + ", but --cluster names " + cluster);
  settings.url.resize(slash);
  return objects::open_store(settings).transform([&](const auto& parent) {
    return opened_store{parent, settings.url, last_part};
  });
}

result<std::vector<stored_cluster>> find_backups(const opened_store& store, admin_client* admin) {
  auto clusters = backup_reader{*store.objects}.clusters();
  if (!clusters || !clusters->empty())
    return clusters;
  auto message = "there is no backup at " + store.url + ": check --from";
  if (auto overview =
          admin ? admin_requests::describe_tiers(*admin, std::vector<std::string>{}) : admin_requests::tier_overview{};
      overview && !overview->stores.empty())
    message += "; the cluster's object_store is " + overview->stores.begin()->second;
  return fail(errc::not_found, message);
}

result<void> check_cluster_store(admin_client& admin, const std::string& cluster, const opened_store& store) {
  return check_store_urls(admin, store.url).and_then([&] { return check_store_markers(admin, store, cluster); });
}

} // namespace troupe::operations
