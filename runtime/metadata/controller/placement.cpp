#include "runtime/metadata/controller/placement.hpp"

#include "runtime/metadata/node_list.hpp"
#include "runtime/metadata/partition_queries.hpp"

#include <algorithm>
#include <map>

namespace troupe::metadata {

namespace {

struct candidate {
  node_id node;
  std::string rack; // brokers without one share the rack ""
};

/// One of each rack in turn, so that neighbours are on different racks as far as possible. Racks and the
/// brokers of each begin at a random place: topics of one partition do not all go to the same broker.
std::vector<candidate> interleaved(const std::map<std::string, std::vector<node_id>>& racks, random_source& random) {
  std::vector<std::vector<candidate>> rows;
  for (auto& [rack, nodes] : racks) {
    auto& row = rows.emplace_back();
    for (auto node : nodes)
      row.push_back({node, rack});
    std::rotate(row.begin(), row.begin() + static_cast<std::ptrdiff_t>(random.below(row.size())), row.end());
  }
  if (!rows.empty())
    std::rotate(rows.begin(), rows.begin() + static_cast<std::ptrdiff_t>(random.below(rows.size())), rows.end());
  std::vector<candidate> ring;
  for (std::size_t column = 0, added = 1; added > 0; ++column) {
    added = 0;
    for (auto& row : rows)
      if (column < row.size()) {
        ring.push_back(row[column]);
        ++added;
      }
  }
  return ring;
}

class replica_choice {
public:
  replica_choice(const std::vector<candidate>& chosen, std::size_t wanted) : wanted_(wanted) {
    for (auto& c : chosen)
      take(c);
  }

  /// Goes round the ring from `start`, again and again. Round N lets a rack have N replicas.
  void fill(const std::vector<candidate>& ring, std::size_t start) {
    for (std::size_t per_rack = 1; per_rack <= wanted_ && nodes.size() < wanted_; ++per_rack)
      for (std::size_t i = 0; i < ring.size() && nodes.size() < wanted_; ++i) {
        const auto& c = ring[(start + i) % ring.size()];
        if (in_rack_[c.rack] < per_rack && !contains(nodes, c.node))
          take(c);
      }
  }

  std::vector<node_id> nodes;

private:
  void take(const candidate& c) {
    nodes.push_back(c.node);
    ++in_rack_[c.rack];
  }

  std::size_t wanted_;
  std::map<std::string, std::size_t> in_rack_;
};

std::string too_few(std::int32_t wanted, std::int32_t ready, std::size_t registered) {
  auto text = std::to_string(wanted) + (wanted == 1 ? " replica is" : " replicas are") + " requested, but "
              + std::to_string(ready) + (ready == 1 ? " broker is" : " brokers are") + " available";
  if (registered != static_cast<std::size_t>(ready))
    text += " of " + std::to_string(registered) + " that are registered";
  return text;
}

} // namespace

result<std::vector<std::vector<node_id>>> place(const metadata_image& image, std::int32_t partitions,
                                                std::int32_t replication_factor, random_source& random) {
  std::map<std::string, std::vector<node_id>> ready, sick, offline;
  std::int32_t ready_count = 0;
  image.for_each_broker([&](const broker& b) {
    if (b.is_closed())
      return;
    auto serves = !b.fenced && !b.shutting_down;
    (!serves ? offline : steps_aside(image, b) ? sick : ready)[b.rack.value_or("")].push_back(b.node);
    ready_count += serves ? 1 : 0;
  });
  auto usable = undrained_broker_count(image);
  if (ready_count == 0 || replication_factor > static_cast<std::int32_t>(usable))
    return fail(errc::invalid_replication_factor,
                too_few(replication_factor, ready_count, image.broker_count())
                    + (usable < image.broker_count() ? "; cordoned and drained brokers get no new replicas" : ""));
  if (ready.empty())
    ready.swap(sick);
  auto leaders = interleaved(ready, random);
  auto reserve = interleaved(offline, random);
  auto second_choice = interleaved(sick, random);
  std::vector<std::vector<node_id>> placed;
  for (std::size_t i = 0; i < static_cast<std::size_t>(partitions); ++i) {
    auto at = i % leaders.size();
    auto round = i / leaders.size(); // shifts the followers, so that a broker's followers are spread as well
    replica_choice choice{{leaders[at]}, static_cast<std::size_t>(replication_factor)};
    auto shift = leaders.size() > 1 ? round % (leaders.size() - 1) : 0;
    choice.fill(leaders, at + 1 + shift);
    choice.fill(second_choice, i);
    choice.fill(reserve, i);
    placed.push_back(std::move(choice.nodes));
  }
  return placed;
}

std::size_t undrained_broker_count(const metadata_image& image) {
  std::size_t count = 0;
  image.for_each_broker([&count](const broker& b) { count += b.is_closed() ? 0U : 1U; });
  return count;
}

error drained_error(node_id node) {
  auto id = std::to_string(node.value());
  return {errc::invalid_replica_assignment,
          "broker " + id + " is drained: choose another, or run `troupe cluster undrain " + id + "`"};
}

error closed_error(const broker& which) {
  if (which.drained)
    return drained_error(which.node);
  return {errc::invalid_replica_assignment, "all data directories of broker " + std::to_string(which.node.value())
                                                + " are cordoned: choose another, or change its cordoned.log.dirs"};
}

std::vector<node_id> add_replicas(const metadata_image& image, const std::vector<node_id>& replicas,
                                  const std::vector<node_id>& candidates, std::size_t replication_factor,
                                  std::size_t turn) {
  auto with_racks = [&image](const std::vector<node_id>& nodes) {
    std::vector<candidate> all;
    for (auto node : nodes) {
      auto* known = image.find_broker(node);
      all.push_back({node, known ? known->rack.value_or("") : ""});
    }
    return all;
  };
  replica_choice choice{with_racks(replicas), replication_factor};
  choice.fill(with_racks(without(candidates, replicas)), turn);
  return std::move(choice.nodes);
}

} // namespace troupe::metadata
