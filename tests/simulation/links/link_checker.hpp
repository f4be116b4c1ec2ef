// What clients did on both sides of one link, and the checks that apply while it runs. link_audit has those at rest.
#pragma once

#include "tests/simulation/cluster/site.hpp"
#include "tests/simulation/links/link_plan.hpp"
#include "tests/simulation/links/log_copy.hpp"

namespace troupe::simulation::cluster {

/// These commit plain offsets. The transactional ids name further groups.
constexpr std::array committing_groups{"staying", "moving"};
constexpr auto moving_group = committing_groups[1];
/// The metadata of the commit with which it moves. Every other commit has "NUMBER OFFSET".
constexpr auto moved_note = "moved";

struct group_offset {
  std::int64_t at = -1;
  std::int32_t epoch = -1;
  std::string note;
};
using group_offsets = std::map<place, group_offset>;

const metadata::partition* find_place(const site& in, const place& where);
/// Its place in the plan; -1 if the cluster has no such node.
int place_of_node(const site& in, node_id id);
/// Turns off the checkers which assume that committed records stay and that a topic's name is used once.
void expect_discards(site& in, history& report);

/// Tells the conservation check that retention applies to expiring_topic from now on.
void let_expire(site& in);

class link_checker {
public:
  link_checker(std::string link, site& from, site& to, history& report);

  /// The mirror cluster's metadata: no failure without a cause.
  void learn(const metadata::metadata_image& image);
  /// Before DeleteRecords is sent to the source.
  void deleting(const place& where, std::int64_t before);
  /// The mirror cluster has acknowledged a client's record.
  void written_at_mirror(const place& where, std::int64_t at, log_entry record);
  void read_offsets_at_mirror(const std::string& group, const group_offsets& offsets);
  /// From now on the mirror cluster may truncate or recreate its topics.
  void allow_discards();
  /// The operator has deleted all mirrors.
  void forget_mirrors() { topic_ids_.clear(); }
  /// Whether the source may have lost records that the mirror has.
  bool may_diverge(const place& where) const;
  /// Whether something else than the link's own clients removes records.
  bool may_start_anywhere(const std::string& topic) const;
  /// Of those that have a new topic id: the first that no command has named; empty if there is none.
  std::string copied_again_unasked() const;

  const std::string name;
  site& source;
  site& mirror;

  std::map<place, std::int64_t> acknowledged_end;   ///< at the source
  std::map<place, std::int64_t> deleted_until;      ///< the most that was requested
  std::map<std::string, std::int64_t> last_commits; ///< by group: the number of the last acknowledged one at the source
  std::optional<place> diverged;                    ///< the source had an unclean election
  std::map<place, log_copy> seen;                   ///< at the mirror, since the last audit
  std::map<place, log_copy::entries> own_records;   ///< of the mirror cluster's clients
  std::map<place, std::map<std::int64_t, std::int64_t>> named_gaps; ///< by a failback: the end of each by its begin
  bool follows_disaster = false;
  std::map<place, std::int64_t> surely_deleted_until; ///< the source has acknowledged it
  bool is_repairing = false;                          ///< the command also repairs a mirror that fails while it runs
  std::set<std::string> named_as_copied_again;        ///< by a repair or a failback
  bool is_moving = false;                             ///< moving_group was told to commit at the mirror
  bool has_moved = false;                             ///< and that was acknowledged

private:
  bool has_cause(const place& where, const metadata::mirror_failure& failure);
  bool is_stored(const place& where, std::int64_t at);
  void wrong(const std::string& why) { report_.fail(outcome::correctness, "link " + name + ": " + why); }

  history& report_;
  std::map<place, std::int64_t> overtaken_until_; ///< deletions of records that the mirror was not known to have
  std::map<std::string, topic_id> topic_ids_;
  std::set<std::string> copied_again_;
  bool discards_ = false;
};

} // namespace troupe::simulation::cluster
