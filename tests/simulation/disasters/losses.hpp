// The exceptions to the rule that an acknowledged record stays readable, and that an id keeps its meaning.
#pragma once

#include <array>
#include <cstdint>

namespace troupe::simulation::cluster {

enum class loss : std::uint8_t {
  replicas,
  early_election,
  write_cache,
  other_history,
  unusable_objects,
  stopped_copies,
  late_upload,
  failover,
  link_cut,
  reused_ids
};

/// Each begins a row of "Ways to lose data" in docs/design/data-safety.md.
inline constexpr std::array loss_rows{"Every complete replica is lost",
                                      "An unclean election before the surviving replicas are back",
                                      "Every replica loses its write cache",
                                      "`tier attach --keep disks`",
                                      "The surviving metadata do not match the store",
                                      "A disaster after copying to the store was stopped",
                                      "The store completes a lost cluster's last upload",
                                      "A failover",
                                      "`link repair` or `link failback`",
                                      "All nodes start from copies"};

/// Records or ids, by `loss`.
using loss_counts = std::array<std::uint64_t, loss_rows.size()>;

} // namespace troupe::simulation::cluster
