#include "tests/simulation/links/link_workload.hpp"

#include "runtime/wire/alter_configs.hpp"
#include "runtime/wire/create_partitions.hpp"
#include "runtime/wire/delete_records.hpp"
#include "tests/simulation/links/link_clients.hpp"
#include "tests/simulation/transactions/workload.hpp"

namespace troupe::simulation::cluster {

namespace {

constexpr std::int32_t change_timeout_ms = 2'000;

} // namespace

void link_workload::add(site& at, client_list& list, std::unique_ptr<client> one) {
  list.push_back(one.get());
  at.clients.push_back(std::move(one));
}

void link_workload::remove(site& at, client_list& list) {
  std::erase_if(at.clients, [&list](const auto& one) { return std::erase(list, one.get()) > 0; });
}

void link_workload::start_writer() {
  add(link_.source, at_source_, make_source_writer(link_, ++producer_ids_, seed()));
}

void link_workload::start_committer() { add(link_.source, at_source_, make_committer(link_, seed())); }

void link_workload::start_transactions() {
  auto& source = link_.source;
  if (!source.drawn.has(feature::transactions))
    return;
  transactions_.emplace(driver_.world.report, source.drawn.has(feature::compaction));
  for (const auto* id : linked_transactional_ids)
    add(source, at_source_,
        make_transactional_producer(source.parts(), *transactions_, source.drawn.own(id), false, seed()));
}

void link_workload::start_mirror_writer() {
  add(link_.mirror, at_mirror_, make_mirror_writer(link_, producer_ids_, seed()));
}

void link_workload::start_mirror_readers() {
  add(link_.mirror, at_mirror_, make_mirror_reader(link_, seed()));
  add(link_.mirror, at_mirror_, make_group_watcher(link_, driver_.drawn.link->moves_group, seed()));
}

void link_workload::stop_source() {
  remove(link_.source, at_source_);
  auto raise = [this](const place& where, std::int64_t end) {
    link_.acknowledged_end[where] = std::max(link_.acknowledged_end[where], end);
  };
  if (transactions_)
    for (const auto& [position, record] : transactions_->records())
      raise({link_.source.drawn.topic_of(workload::transactions).name, position.partition}, position.at + 1);
  transactions_.reset();
}

void link_workload::come_to_rest() {
  stop_source();
  stop_mirror();
  driver_.heal();
  for (auto* at : {&link_.source, &link_.mirror})
    for (auto& one : at->clients)
      one->finish();
  driver_.await("both clusters to be whole", [this] { return link_.source.unfinished() + link_.mirror.unfinished(); });
  link_.source.dismiss_clients();
  link_.mirror.dismiss_clients();
}

void link_workload::change_source() {
  auto& known = link_.source.known;
  auto places = known.live_places(workload::link);
  if (places.empty())
    return;
  auto where = places[driver_.world.random.below(places.size())];
  auto choice = driver_.draw(8);
  auto may_grow = std::ssize(places) < linked_partitions_max;
  if (choice < 3)
    delete_records(where);
  else if (choice == 3)
    change_config(where.topic, changing_config, std::to_string(100'000 + driver_.draw(100'000)));
  else if (choice == 6 && where.topic == expiring_topic)
    let_records_expire();
  else if (choice == 4 && may_grow)
    add_partition(where.topic);
  else if (auto name = "late" + std::to_string(producer_ids_); choice == 5 && may_grow && !known.find(name))
    known.topics().push_back({name, {}, 1, topic_state::asked_for, workload::link});
}

void link_workload::delete_records(const place& where) {
  auto has_link = link_.mirror.image().find_link(link_.name) != nullptr;
  auto most =
      driver_.drawn.link->deletions_overtake || !has_link ? link_.acknowledged_end[where] : link_.seen[where].end;
  if (most == 0)
    return;
  auto before = driver_.draw(2) == 0 ? most : driver_.draw(most);
  driver_.world.report.note("deleting " + where.to_string() + " before " + std::to_string(before));
  link_.deleting(where, before);
  driver_.world.records.deleting(link_.source.drawn.name, where, before, 0);
  auto code_of = [](auto& r) { return r.topics.at(0).partitions.at(0).error_code; };
  auto response =
      driver_.client_at(link_.source)
          .ask<wire::delete_records_response>(
              {where}, wire::delete_records_request{{{where.topic, {{where.partition, before}}}}, change_timeout_ms},
              code_of);
  if (response && code_of(*response) == 0)
    link_.surely_deleted_until[where] = std::max(link_.surely_deleted_until[where], before);
}

void link_workload::add_partition(const std::string& topic) {
  auto count = link_.source.known.find(topic)->partitions + 1;
  driver_.world.report.note("growing " + topic + " to " + std::to_string(count) + " partitions");
  driver_.client_at(link_.source)
      .ask<wire::create_partitions_response>({},
                                             wire::create_partitions_request{{{topic, count, {}}}, change_timeout_ms});
}

void link_workload::let_records_expire() {
  let_expire(link_.source);
  change_config(expiring_topic, "cleanup.policy", "compact,delete");
}

void link_workload::change_config(const std::string& topic, const std::string& key, const std::string& value) {
  constexpr std::int8_t topic_resource = 2;
  wire::incremental_alter_configs_request request;
  request.resources.push_back({topic_resource, topic, {}});
  request.resources[0].configs.push_back({key, 0, value});
  driver_.world.report.note("changing " + key + " of " + topic);
  driver_.client_at(link_.source).ask<wire::incremental_alter_configs_response>({}, request);
}

} // namespace troupe::simulation::cluster
