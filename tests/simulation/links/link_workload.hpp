// What happens on both sides of a link while it copies: its clients, and changes to the source's topics.
#pragma once

#include "tests/simulation/links/link_driver.hpp"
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
  link_workload(link_driver& driver, link_checker& link, std::int64_t& producer_ids)
      : driver_(driver), link_(link), producer_ids_(producer_ids) {}

  /// Creates the plan's topics, and later moves replicas, leaders and voters.
  void start_admin(site& at);
  /// The pipelining producer of the other simulations, whose checks do not survive an unclean election or a failback.
  void start_producer();
  void start_writer();
  void start_transactions_and_groups();
  /// With the id of the source's latest writer.
  void start_mirror_writer();
  void start_mirror_readers();
  /// Deletes records, or adds a partition or a topic, or changes a config.
  void change_source();

  void stop_source();
  /// Stops all clients and faults, and waits until both clusters are whole.
  void come_to_rest();

private:
  using client_list = std::vector<const client*>;

  static void add(site& at, client_list& list, std::unique_ptr<client> one);
  static void remove(site& at, client_list& list);
  std::uint64_t seed() { return driver_.world.random.next(); }
  void delete_records(const place& where);
  void add_partition(const std::string& topic);
  void change_config(const std::string& topic);

  link_driver& driver_;
  link_checker& link_;
  std::int64_t& producer_ids_;
  client_list at_source_;
  client_list at_mirror_;
  client_list admins_;
  bool has_producer_ = false;
  std::optional<transaction_checker> transactions_;
};

} // namespace troupe::simulation::cluster
