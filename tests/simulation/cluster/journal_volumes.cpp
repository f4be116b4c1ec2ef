#include "tests/simulation/cluster/journal_volumes.hpp"

#include "config/node/data_directories.hpp"
#include "runtime/storage/data_directory.hpp"
#include "runtime/storage/journal/journal_anchor.hpp"

namespace troupe::simulation::cluster {

namespace {

/// So that the paths of all journal files contain "/journal/".
constexpr auto journal_volume = "/journal";

} // namespace

std::string journal_folder(const test::simulated_file_system& disk, const std::string& directory) {
  auto home = directory + "/journal";
  auto place = storage::decode_anchor(disk.content(storage::anchor_path(home)).value_or(""));
  return !place || place->folder == storage::journal_place::inside ? home : place->folder;
}

std::string journal_volumes::draw(const test::simulated_file_system& disk) {
  if (disk.capacity_bytes({}) == 0 && random_.one_in(3)) // a move needs room
    has_volume_ = !has_volume_;
  return has_volume_ ? journal_volume : "";
}

std::string journal_volumes::path_at_home(const test::simulated_file_system& disk, const config::node_options& node,
                                          const std::string& path) {
  if (path.starts_with(journal_volume))
    for (const auto& directory : config::data_directories_of(node))
      if (auto folder = journal_folder(disk, directory); path.starts_with(folder + '/'))
        return directory + "/journal" + path.substr(folder.size());
  return path;
}

void journal_volumes::started(const test::simulated_file_system& disk) {
  snapshot_ = disk.durable_copy();
  is_snapshot_behind_ = false;
}

std::string journal_volumes::try_bad_volume(const test::simulated_file_system& disk, const config::node_options& node) {
  auto copy = disk.durable_copy();
  auto folder = journal_folder(*copy, node.data_directory);
  if (!folder.starts_with(journal_volume))
    return {};
  const std::array<std::string, 3> absences{"missing", "empty", "foreign"};
  auto kind = snapshot_ && is_snapshot_behind_ ? "stale" : absences[random_.below(absences.size())];
  CHECK(copy->remove_all(journal_volume).has_value());
  if (kind != "missing")
    CHECK(copy->make_directories(kind == "stale" ? folder : journal_volume + std::string{"/lost+found"}).has_value());
  if (kind == "foreign")
    CHECK(copy->make_directories(journal_volume + std::string{"/journal-of-another.0"}).has_value());
  if (kind == "stale")
    for (const auto& name : snapshot_->list(folder).value_or(std::vector<std::string>{}))
      copy->plant_file(folder + '/' + name, snapshot_->content(folder + '/' + name).value_or(""));
  storage::data_directory_options options;
  options.path = node.data_directory;
  options.node = node_id{node.node_id};
  options.journal_volume = random_.one_in(2) ? journal_volume : "";
  auto opened = storage::open_data_directory(*copy, options);
  auto said = opened ? "nothing" : opened.error().message();
  return said.find(" is " + kind) != std::string::npos ? ""
                                                       : "of a journal volume that is " + kind + ", it says " + said;
}

} // namespace troupe::simulation::cluster
