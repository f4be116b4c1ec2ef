#include "runtime/storage/directories/directory_survey.hpp"

#include "runtime/base/cluster_lineage.hpp"
#include "runtime/directories/directory_paths.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

using directories::catalog_entry;
using directories::directory;
using directories::directory_state;

constexpr std::size_t catalog_max_bytes = 256 * limits::mib;

result<directories::catalog> read_catalog(file_system& fs, const std::string& first_directory) {
  auto path = directories::catalog_path(first_directory);
  auto file = read_file(fs, path, catalog_max_bytes);
  if (!file)
    return file.error() == errc::not_found ? result<directories::catalog>{} : fail(std::move(file));
  auto entries = directories::decode_catalog(*file);
  if (!entries)
    return fail(errc::corrupt, path + ": " + entries.error().detail
                                   + "; check that every data directory is mounted, then delete this file to have it "
                                     "rebuilt");
  return entries;
}

class surveyor {
public:
  surveyor(file_system& fs, const std::vector<std::string>& paths, const directory_meta* first, node_id node,
           bool has_peers)
      : fs_(fs), paths_(paths), node_(node), has_peers_(has_peers), first_(first) {}

  result<directory_survey> run() {
    if (first_ && first_->is_extra)
      return fail(errc::invalid_argument, paths_.front()
                                              + " is an extra data directory: the directory with the "
                                                "metadata log must stay first in log.dirs");
    out_.directories.push_back({paths_.front(), first_ ? topic_id{first_->directory_id} : topic_id{}});
    if (first_) {
      auto stored = read_catalog(fs_, paths_.front());
      if (!stored)
        return fail(std::move(stored));
      out_.catalog = std::move(*stored);
    }
    for (std::size_t i = 1; i < paths_.size(); ++i)
      if (auto added = add_extra(paths_[i]); !added)
        return fail(std::move(added));
    for (const auto& entry : out_.catalog)
      if (auto added = is_present(entry.id) ? result<void>{} : add_absent(entry); !added)
        return fail(std::move(added));
    return std::move(out_);
  }

private:
  bool is_present(const topic_id& id) const { return std::ranges::count(out_.directories, id, &directory::id) > 0; }

  result<void> check_extra(const std::string& path, const directory_meta& meta) const {
    if (meta.node != node_)
      return fail(errc::wrong_format, path + " belongs to node " + std::to_string(meta.node.value()) + ", not to node "
                                          + std::to_string(node_.value()));
    auto cluster = first_ ? cluster_lineage::parse(first_->cluster_id).cluster_id : "";
    if (!cluster.empty() && !meta.cluster_id.empty() && cluster != meta.cluster_id)
      return fail(errc::wrong_format, path + " belongs to the cluster " + meta.cluster_id + ", not to " + cluster);
    for (const auto& other : out_.directories)
      if (other.id == topic_id{meta.directory_id})
        return fail(errc::invalid_argument,
                    other.path + " and " + path + " are the same data directory, or one is a copy: list only one");
    if (!meta.is_extra)
      return fail(errc::invalid_argument, path + " holds a metadata log, so it must stay first in log.dirs");
    if (!first_ && !has_peers_)
      return fail(errc::invalid_argument, path + " holds replicas, but " + paths_.front()
                                              + " has no metadata log for them: mount that directory, or empty both");
    return {};
  }

  result<void> add_extra(const std::string& path) {
    auto meta = read_meta(fs_, path);
    if (!meta && (meta.error() == errc::wrong_format || meta.error() == errc::busy))
      return fail(std::move(meta));
    if (!meta) {
      auto& added = out_.directories.emplace_back(directory{path});
      if (meta.error() != errc::not_found)
        mark(added, directory_state::failed, meta.error().message());
      return {};
    }
    if (auto checked = check_extra(path, *meta); !checked)
      return checked;
    const topic_id id{meta->directory_id};
    auto known = std::ranges::find(out_.catalog, id, &catalog_entry::id);
    if (known != out_.catalog.end() && !known->replicas.empty() && meta->broker_epoch < known->broker_epoch)
      out_.has_older_copy = true;
    out_.directories.push_back({path, id, known != out_.catalog.end() ? known->broker_epoch : 0});
    return {};
  }

  static void mark(directory& one, directory_state state, std::string why) {
    one.state = state;
    one.failure = std::move(why);
  }

  /// An empty directory may be the mount point of a disk that is not mounted, so it is used only once nothing is
  /// missed.
  void take_place(directory& configured, const catalog_entry& entry) const {
    if (configured.is_online() && !fs_.exists(configured.path).value_or(false))
      mark(configured, directory_state::failed, "it does not exist");
    else if (configured.is_online() && !entry.replicas.empty())
      mark(configured, directory_state::failed, "its data is gone: the disk is not mounted, or was replaced");
    if (!configured.is_online()) {
      configured.id = entry.id;
      configured.broker_epoch = entry.broker_epoch;
    }
  }

  result<void> add_absent(const catalog_entry& entry) {
    auto configured = std::ranges::find_if(out_.directories, [&](const directory& one) {
      return directories::normal_path(one.path) == directories::normal_path(entry.path);
    });
    auto is_configured = configured != out_.directories.end();
    if (is_configured && configured->id.is_zero()) {
      take_place(*configured, entry);
      return {};
    }
    if (entry.replicas.empty())
      return {};
    if (auto meta = read_meta(fs_, entry.path); meta && topic_id{meta->directory_id} == entry.id)
      return fail(errc::invalid_argument, entry.path + " is not in log.dirs, but still holds "
                                              + std::to_string(entry.replicas.size())
                                              + " replica(s): list it again, and move them before removing it");
    auto& added = out_.directories.emplace_back(directory{entry.path, entry.id, entry.broker_epoch});
    if (is_configured)
      mark(added, directory_state::failed, "another directory has taken its place");
    else
      mark(added, directory_state::removed, "it is gone and no longer in log.dirs");
    return {};
  }

  file_system& fs_;
  const std::vector<std::string>& paths_;
  node_id node_;
  bool has_peers_;
  const directory_meta* first_;
  directory_survey out_;
};

} // namespace

result<directory_survey> survey_directories(file_system& fs, const std::vector<std::string>& paths,
                                            const directory_meta* first, node_id node, bool has_peers) {
  if (auto conflict = directories::path_conflict(paths))
    return fail(errc::invalid_argument, std::move(*conflict));
  return surveyor{fs, paths, first, node, has_peers}.run();
}

} // namespace troupe::storage
