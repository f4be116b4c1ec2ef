#include "runtime/worker/placement.hpp"

#include "runtime/base/check.hpp"

namespace troupe::worker {

std::vector<std::size_t> place_instances(const std::vector<instance_place>& instances, std::size_t members,
                                         std::size_t rotation) {
  CHECK(members > 0, "the assignor is a member");
  std::vector<std::size_t> placed(instances.size());
  std::vector<std::size_t> load(members);
  std::vector<std::vector<std::size_t>> movable(members);
  auto place = [&](std::size_t instance, std::size_t member) {
    placed[instance] = member;
    ++load[member];
    if (!instances[instance].pinned)
      movable[member].push_back(instance);
  };
  auto least_loaded = [&] {
    auto best = rotation % members;
    for (std::size_t i = 1; i < members; ++i)
      if (auto member = (rotation + i) % members; load[member] < load[best])
        best = member;
    return best;
  };
  for (std::size_t i = 0; i < instances.size(); ++i)
    if (auto member = instances[i].pinned ? instances[i].pinned : instances[i].owner)
      place(i, *member);
  for (std::size_t i = 0; i < instances.size(); ++i)
    if (!instances[i].pinned && !instances[i].owner)
      place(i, least_loaded());
  for (;;) {
    auto to = least_loaded();
    auto from = to;
    for (std::size_t member = 0; member < members; ++member)
      if (!movable[member].empty() && load[member] > load[from])
        from = member;
    if (load[from] <= load[to] + 1)
      return placed;
    place(movable[from].back(), to);
    movable[from].pop_back();
    --load[from];
  }
}

} // namespace troupe::worker
