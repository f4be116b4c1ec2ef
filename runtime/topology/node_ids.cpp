#include "runtime/topology/node_ids.hpp"

#include <algorithm>

namespace troupe::topology {

namespace {

bool shares_address(const desired_node& node, const broker_state& broker) {
  return std::ranges::find_first_of(node.addresses, broker.addresses) != node.addresses.end();
}

bool is_on_another_host(const desired_node& node, const broker_state& broker) {
  if (node.addresses.empty() || broker.addresses.empty())
    return false;
  return std::ranges::find_first_of(node.addresses, broker.addresses, {}, &broker_address::host, &broker_address::host)
         == node.addresses.end();
}

bool shares_directory(const desired_node& node, const broker_state& broker) {
  const auto directory = broker.settings.find("log.dir");
  return directory != broker.settings.end() && directory->second == node.data_directory
         && !is_on_another_host(node, broker);
}

std::string address_text(const broker_address& address) { return address.host + ':' + std::to_string(address.port); }

class node_id_check {
public:
  node_id_check(const desired_state& desired, const cluster_state& actual, std::int32_t id)
      : desired_(desired), brokers_(actual.brokers), id_(id), node_(desired.nodes.at(id)),
        namesake_(brokers_.contains(id) ? &brokers_.at(id) : nullptr) {}

  std::optional<problem> run() const {
    if (!node_.has_stated_id)
      return check_position();
    // The nodes of one host get their ports in turn, so only another host shows that a stated id is wrong.
    if (namesake_ != nullptr && namesake_->is_live && is_on_another_host(node_, *namesake_))
      if (const auto other = other_broker(shares_address); other && brokers_.at(*other).is_live)
        return refusal("has the address of broker " + std::to_string(*other),
                       "write id = " + std::to_string(*other) + " in its [[node]], or correct its address");
    return std::nullopt;
  }

private:
  std::optional<problem> check_position() const {
    if (const auto other = other_broker(shares_directory))
      return renumbered("has the data directory of broker " + std::to_string(*other), *other);
    if (const auto other = other_broker(shares_address))
      return renumbered("has the address of broker " + std::to_string(*other), *other);
    if (namesake_ == nullptr)
      return std::nullopt;
    // A node that was started alone may get its address when it is restarted from the cluster's file.
    if (namesake_->is_live && brokers_.size() > 1 && is_on_another_host(node_, *namesake_))
      return doubtful("is not at " + address_text(namesake_->addresses.front()) + ", where that broker runs");
    if (lacks_a_broker() && !node_.is_broker)
      return doubtful("is no broker");
    if (lacks_a_broker() && node_.rack != namesake_->rack)
      return doubtful("is not in that broker's rack '" + namesake_->rack + "'");
    return std::nullopt;
  }

  /// The broker with another id that the node matches, unless it matches the one with its own.
  std::optional<std::int32_t> other_broker(bool (*matches)(const desired_node&, const broker_state&)) const {
    if (namesake_ != nullptr && matches(node_, *namesake_))
      return std::nullopt;
    for (const auto& [id, broker] : brokers_)
      if (matches(node_, broker))
        return id;
    return std::nullopt;
  }

  bool lacks_a_broker() const {
    return desired_.has_all_nodes && std::ranges::any_of(brokers_, [&](const auto& broker) {
             return !desired_.nodes.contains(broker.first) || !desired_.nodes.at(broker.first).is_broker;
           });
  }

  problem refusal(const std::string& evidence, std::string hint) const {
    const auto where = node_.addresses.empty() ? "" : " at " + address_text(node_.addresses.front());
    return {"node", node_.name, "node_id",
            "the [[node]]" + where + " would get the id " + std::to_string(id_) + ", but " + evidence, std::move(hint)};
  }

  problem renumbered(const std::string& evidence, std::int32_t real_id) const {
    return refusal(evidence,
                   "a [[node]] without an id is numbered by its position; write id = " + std::to_string(real_id)
                       + " in this one if it is that broker, and its own id in every other");
  }

  problem doubtful(const std::string& evidence) const {
    return refusal(evidence, "a [[node]] without an id is numbered by its position; write id = " + std::to_string(id_)
                                 + " in this one if it is the same node, and otherwise its own id or an unused one");
  }

  const desired_state& desired_;
  const std::map<std::int32_t, broker_state>& brokers_;
  std::int32_t id_;
  const desired_node& node_;
  const broker_state* namesake_; ///< the broker that has this id now; null if there is none
};

} // namespace

std::vector<problem> check_node_ids(const desired_state& desired, const cluster_state& actual) {
  std::vector<problem> problems;
  for (const auto& [id, node] : desired.nodes)
    if (auto found = node_id_check{desired, actual, id}.run())
      problems.push_back(std::move(*found));
  return problems;
}

} // namespace troupe::topology
