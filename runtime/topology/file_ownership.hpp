// Which recorded resources (runtime/metadata/declarations.hpp) belong to one topology file, and how applying the file
// changes that record. `--prune` deletes only what this class reports as dropped.
#pragma once

#include "runtime/metadata/declarations.hpp"

#include <vector>

namespace troupe::topology {

struct file_identity {
  std::string name = {};            ///< if set, the file is the same wherever it is
  std::string path = {};            ///< absolute; empty for a pipe
  std::string former_name = {};     ///< a name or path that the user says the file has had
  std::string repository_path = {}; ///< see repository_path.hpp; empty outside a checkout

  /// Under which the cluster records the file: its name, its path in its repository, or else its absolute path.
  const std::string& recorded_name() const;
};

class file_ownership {
public:
  /// For a cluster that records nothing: the file owns nothing.
  file_ownership() = default;

  /// The file becomes an owner of every entry in `declared`. It takes over the entries that are recorded for its former
  /// name or for its own paths, and no others.
  static file_ownership for_apply(metadata::owners_by_entry recorded, const file_identity& file,
                                  std::set<std::string> declared);
  /// A starting node may have an outdated copy of a file, so it takes over nothing.
  static file_ownership for_startup(metadata::owners_by_entry recorded, const file_identity& file,
                                    std::set<std::string> declared);

  bool is_recorded() const { return is_recorded_; }
  /// Empty if the file has neither a name nor a path.
  const std::string& owner() const { return owner_; }
  /// Whether the cluster has no record of the file, under any of its names.
  bool is_new() const { return is_new_; }
  /// The names of the files that this one takes over.
  const std::vector<std::string>& predecessors() const { return predecessors_; }
  /// The paths of other files with the same base name and some common entries. One of them may be this file.
  const std::vector<std::string>& namesakes() const { return namesakes_; }
  /// Whether the file of that name or path has an entry that this file does not declare.
  bool lacks_entry_of(const std::string& other) const;

  /// With the changes so far.
  const metadata::owner_set& owners_of(const std::string& entry) const;
  bool was_recorded(const std::string& entry) const { return recorded_.contains(entry); }
  /// The names of the other files that declare the entry. This file changes it only after a confirmation.
  std::vector<std::string> other_files(const std::string& entry) const;
  bool has_other_file(const std::string& entry) const { return !other_files(entry).empty(); }
  /// The names of the resources of one kind that other files declare.
  std::set<std::string> declared_by_others(std::string_view kind) const;
  /// The entries that have this owner, with the changes so far.
  std::set<std::string> entries_of(const std::string& owner) const;
  /// Whether the file has declared the entry before, and no longer does.
  bool has_dropped(const std::string& entry) const;
  /// The names of the resources of one kind that the file has dropped, and that have no other owner.
  std::set<std::string> dropped(std::string_view kind) const;

  void add(const std::string& entry, const std::string& owner);
  void release(const std::string& entry, const std::string& owner);
  /// Gives up each dropped entry that has another owner, so that the last owner can prune it. Returns those entries.
  std::set<std::string> release_shared();
  /// Gives up the dropped entries of a kind whose resources do not exist.
  template <class Names>
  void release_missing(std::string_view kind, const Names& existing) {
    for (const auto& name : dropped(kind))
      if (!existing.contains(name))
        release(metadata::declared_entry(kind, name), owner_);
  }

  metadata::owners_by_entry additions() const;
  metadata::owners_by_entry removals() const;

private:
  file_ownership(metadata::owners_by_entry recorded, const file_identity& file, std::set<std::string> declared);

  void take_over(const std::string& name);
  void find_namesakes(const std::string& path);

  bool is_recorded_ = false;
  bool is_new_ = true;
  std::string owner_;
  metadata::owner_set own_paths_; ///< as owners; they mean this file, whatever it is recorded under
  std::set<std::string> declared_;
  metadata::owners_by_entry recorded_; ///< as the cluster has it
  metadata::owners_by_entry planned_;  ///< as it is to be
  std::vector<std::string> predecessors_;
  std::vector<std::string> namesakes_;
};

} // namespace troupe::topology
