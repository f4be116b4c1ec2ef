// What happens on both sides of a link while it copies: its clients, and changes to the source's topics.
#pragma once

#include "tests/simulation/cluster/driver.hpp"
#include "tests/simulation/transactions/transaction_checker.hpp"

namespace troupe::simulation::cluster {

/// The config that changes at the source.
constexpr auto changing_config = "max.message.bytes";
/// Each also names a group.
constexpr std::array linked_transactional_ids{"a", "b"};

/// Removing a client is like its crash: the requests that it has sent may still take effect.
class link_workload {
public:
  /// `producer_ids` counts the ids that any workload of the run has used.
  link_workload(driver& runs, link_checker& link, std::int64_t& producer_ids)
      : driver_(runs), link_(link), producer_ids_(producer_ids) {}

  void start_writer();
  void start_committer();
  /// For the time after the source's own workloads have finished. Nothing but the link's audit checks them.
  void start_transactions();
  /// With the id of the source's latest writer.
  void start_mirror_writer();
  void start_mirror_readers();
  /// Deletes records, or adds a partition or a topic, or changes a config.
  void change_source();

  void stop_source();
  void stop_mirror() { remove(link_.mirror, at_mirror_); }
  /// Stops all clients and faults, and waits until both clusters are whole.
  void come_to_rest();

private:
  using client_list = std::vector<const client*>;

  static void add(site& at, client_list& list, std::unique_ptr<client> one);
  static void remove(site& at, client_list& list);
  std::uint64_t seed() { return driver_.world.random.next(); }
  void delete_records(const place& where);
  void add_partition(const std::string& topic);
  void change_config(const std::string& topic, const std::string& key, const std::string& value);
  /// As a tool does that resets the configs of a compacted topic.
  void let_records_expire();

  driver& driver_;
  link_checker& link_;
  std::int64_t& producer_ids_;
  client_list at_source_;
  client_list at_mirror_;

  std::optional<transaction_checker> transactions_;
};

} // namespace troupe::simulation::cluster
