// Finds out from the store what is borrowed by the partitions for which no leader has recorded it:
//
//   - Once in each era, it reads all that an older release or another history may have restored.
//   - Once in each grace period, it reads the borrowers that the cluster does not have. These are deleted topics and
//     those of other histories, which borrow for as long as a head leads to the folder.
//
// The broker in charge has the controller record the results. Below metadata.version 15 nothing can be recorded, so
// each broker keeps its own table, and also reads new copies and those whose manifests change.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/tier/borrowed_folders.hpp"
#include "runtime/tier/lending.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

class borrowing_survey {
public:
  explicit borrowing_survey(const tier_ports& ports) : ports_(ports) {}

  void update(metadata::image_ptr image, const metadata::metadata_delta& delta);
  /// `is_in_charge`: this broker is the one that records the results.
  void advance(bool is_in_charge);
  std::int64_t due_ms() const;
  /// For the controller. The sender fills in the node and its epoch.
  std::optional<metadata::commit_borrowings> take_commit();
  std::string problem() const;

private:
  using findings = std::map<topic_partition, metadata::borrowing>;
  /// The manifest and the start from which a borrowing was read.
  using state_map = std::map<topic_partition, std::pair<std::string, offset>>;

  /// What is left to read, and what has been found. A step that fails is repeated.
  struct round {
    std::optional<std::uint64_t> era{}; ///< set if it covers the whole cluster
    bool must_list_topics = false;
    std::vector<topic_partition> live{};
    std::vector<topic_id> absent{};
    std::map<topic_partition, std::string> heads{}; ///< the newest one of each partition of an absent topic
    findings found{};
    state_map read_states{};
  };
  using round_ptr = std::shared_ptr<round>;

  const metadata::borrowing_table& table() const;
  bool is_active() const { return is_in_charge_ || !records_borrowings(*image_); }
  bool needs_full_round() const { return table().surveyed_era() != image_->store_ownership().era(); }
  bool awaits_record() const { return unrecorded_era_ || !unrecorded_.empty(); }
  std::string folder_of(const topic_partition& name) const;

  void note_new_copies(const metadata::metadata_delta& delta);
  void forget_recorded();
  void abandon();
  void begin_round();
  void add_borrowers(round& next) const;
  void list_topics(const round_ptr& work);
  void list_heads(const round_ptr& work);
  void read_head(const round_ptr& work);
  void read_live(const round_ptr& work);
  void finish_round();
  void publish();

  const tier_ports& ports_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  bool is_in_charge_ = false;
  round_ptr round_;
  std::int64_t round_at_ms_ = 0;
  std::optional<std::int64_t> unknown_since_ms_; ///< since then, some borrowing has been unknown
  step_pacer pacer_{ports_};

  // From metadata.version 15 on: the results that the metadata do not show yet.
  findings unrecorded_;
  std::optional<std::uint64_t> unrecorded_era_;
  std::int64_t send_at_ms_ = 0;

  // Below it.
  metadata::borrowing_table own_table_;
  state_map read_states_;
};

} // namespace troupe::tier
