#include "runtime/metadata/controller/balance_control.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/metadata/node_list.hpp"

#include <algorithm>

namespace troupe::metadata {

namespace {

/// `image` shows the broker as drained.
error check_drain(const metadata_image& image, node_id node) {
  auto name = "cannot drain broker " + std::to_string(node.value());
  std::vector<node_id> serving;
  image.for_each_broker([&](const broker& b) {
    if (!b.is_closed() && !b.fenced)
      serving.push_back(b.node);
  });
  if (serving.empty())
    return {errc::invalid_request, name + ": no other broker is available; add a broker first"};
  error wrong;
  image.for_each_topic([&](const topic& t) {
    for (const auto& p : t.partitions) {
      if (wrong.code != errc::none || !contains(p.replicas, node) || contains(p.removing, node))
        continue;
      auto target = without(p.replicas, p.removing);
      auto left = std::ssize(without(serving, target)) + std::ranges::count_if(target, [&](node_id other) {
                    const auto* b = image.find_broker(other);
                    return b && !b->drained;
                  });
      if (left < std::ssize(target))
        wrong = {errc::invalid_request, name + ": topic " + t.name + " has replication factor "
                                            + std::to_string(target.size()) + ", but only " + std::to_string(left)
                                            + " broker(s) would remain; add a broker, or lower the factor with `troupe "
                                            + "cluster reassign --without " + std::to_string(node.value())
                                            + " --replication-factor " + std::to_string(left) + "`"};
    }
  });
  return wrong;
}

error add_drains(const metadata_image& image, const std::vector<node_id>& nodes, bool drained,
                 std::vector<record>& records) {
  for (auto node : nodes) {
    const auto* known = image.find_broker(node);
    if (!known)
      return {errc::invalid_request, "there is no broker " + std::to_string(node.value())};
    if (known->drained != drained)
      records.push_back(broker_drain_record{node, drained});
  }
  return {};
}

error add_pins(const metadata_image& image, const std::vector<named_partition>& partitions, bool pinned,
               std::vector<record>& records) {
  for (const auto& [name, id] : std::set(partitions.begin(), partitions.end())) {
    const auto* t = image.find_topic(name);
    auto is_all = id == alter_placement::every_partition;
    if (!t || !(is_all || t->find_partition(id)))
      return {errc::unknown_topic_or_partition,
              name.substr(0, limits::topic_name_max_bytes) + (t ? "-" + std::to_string(id.value()) : "")};
    auto end = is_all ? static_cast<std::int32_t>(t->partitions.size()) : id.value() + 1;
    for (partition_id one{is_all ? 0 : id.value()}; one.value() < end; ++one)
      if (const auto* p = t->find_partition(one); p->pinned != pinned)
        records.push_back(partition_placement_record{t->id, one, pinned, p->cause});
  }
  return {};
}

} // namespace

alter_placement_reply balance_control::decide(const alter_placement& what) {
  return {into().all_or_nothing([&] { return change_placement(what); })};
}

error balance_control::change_placement(const alter_placement& what) {
  std::vector<record> records;
  for (auto is_set : {false, true}) {
    if (auto wrong = add_drains(image(), is_set ? what.drain : what.undrain, is_set, records); wrong != errc::none)
      return wrong;
    if (auto wrong = add_pins(image(), is_set ? what.pin : what.unpin, is_set, records); wrong != errc::none)
      return wrong;
  }
  add(std::move(records));
  for (auto node : std::set(what.drain.begin(), what.drain.end()))
    if (!into().base().find_broker(node)->drained)
      if (auto wrong = check_drain(image(), node); wrong != errc::none)
        return wrong;
  return {};
}

fencing_reply balance_control::decide(const report_load& what) {
  auto wrong = check_broker(what.node, what.epoch);
  if (wrong.code == errc::none)
    balancer_.take(what, now_ms());
  return {std::move(wrong)};
}

fencing_reply balance_control::decide(const report_directory_load& what) {
  auto refusal = check_broker(what.load.node, what.load.epoch);
  if (refusal == errc::none)
    add(balancer_.take(what, image(), now_ms()));
  return {std::move(refusal)};
}

fencing_reply balance_control::decide(const report_cordon& what) {
  auto refusal = check_broker(what.node, what.epoch);
  if (refusal == errc::none && image().find_broker(what.node)->cordoned != what.cordoned)
    add({broker_cordon_record{what.node, what.cordoned}});
  return {std::move(refusal)};
}

describe_moves_reply balance_control::decide(const describe_moves&) {
  return {balancer_.describe(image(), balancer_options::of(config().defaults.node(), image()), now_ms())};
}

std::vector<std::string> balance_control::advance() {
  auto step = balancer_.advance(into().image(), balancer_options::of(config().defaults.node(), image()), now_ms());
  add(std::move(step.records));
  for (const auto& moves : step.moves)
    reassign(moves.what, moves.cause);
  return std::move(step.news);
}

} // namespace troupe::metadata
