// What is committed to the metadata log is the same for all nodes, for ever, and in a node's life it does not go back.
#include "tests/simulation/cluster/checker.hpp"

#include "runtime/metadata/records.hpp"

#include <map>

namespace troupe::simulation::cluster {

namespace {

class agreement_checker final : public checker {
public:
  using checker::checker;

  void on(const metadata_seen& event) override {
    auto version = event.image->version();
    auto& last = last_[event.node];
    if (last.observer == event.observer && version < last.version)
      wrong("agreement: the metadata of node " + std::to_string(event.node) + " went back from version "
            + std::to_string(last.version.value()) + " to " + std::to_string(version.value()));
    last = {event.observer, version};
    if (version == metadata::metadata_version{})
      return;
    auto records = metadata::records_of(*event.image);
    auto [found, is_new] = records_.try_emplace(version, records);
    if (!is_new && found->second != records)
      wrong("agreement: node " + std::to_string(event.node) + " has other metadata in version "
            + std::to_string(version.value()) + " than another node had");
  }

private:
  struct seen {
    int observer = 0;
    metadata::metadata_version version;
  };
  std::map<int, seen> last_;
  std::map<metadata::metadata_version, std::vector<metadata::record>> records_;
};

} // namespace

checker_ptr make_agreement_checker(history& report, replica_disks& disks) {
  return std::make_unique<agreement_checker>(report, disks);
}

} // namespace troupe::simulation::cluster
