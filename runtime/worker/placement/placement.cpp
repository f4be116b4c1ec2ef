#include "runtime/worker/placement/placement.hpp"

#include <troupe/check.hpp>

#include <algorithm>
#include <charconv>
#include <numeric>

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

namespace {

bool has_member(const std::vector<std::size_t>& members, std::size_t member) {
  return std::ranges::count(members, member) > 0;
}

/// The numbers of the words that consist of `letter` and a number.
std::set<std::int32_t> numbered_words(std::string_view text, char letter) {
  std::set<std::int32_t> numbers;
  for (auto at = text.find(' '); at != std::string_view::npos && at + 2 < text.size(); at = text.find(' ', at + 1)) {
    std::int32_t number = -1;
    std::from_chars(text.data() + at + 2, text.data() + text.size(), number);
    if (number >= 0 && text[at + 1] == letter)
      numbers.insert(number);
  }
  return numbers;
}

/// Treats the least loaded of an instance's warm members as its owner, if it has none.
void promote_standbys(std::vector<instance_place>& instances, std::size_t members) {
  std::vector<std::size_t> load(members);
  for (const auto& one : instances)
    if (one.owner)
      ++load[*one.owner];
  for (auto& one : instances)
    if (!one.owner && !one.warm.empty()) {
      one.owner = std::ranges::min(one.warm, {}, [&](auto member) { return load[member]; });
      ++load[*one.owner];
    }
}

} // namespace

std::vector<warm_place> place_with_standbys(std::vector<instance_place> instances, std::size_t members,
                                            std::size_t rotation, std::size_t standbys) {
  const auto running = instances;
  promote_standbys(instances, members);
  const auto targets = place_instances(instances, members, rotation);
  std::vector<std::size_t> copies(members);
  for (const auto& one : instances)
    for (const auto* kind : {&one.warm, &one.cold})
      for (auto member : *kind)
        ++copies[member];
  std::vector<warm_place> places;
  for (std::size_t i = 0; i < instances.size(); ++i) {
    const auto& one = instances[i];
    auto& place =
        places.emplace_back(warm_place{!one.owner || has_member(one.warm, targets[i]) ? targets[i] : *one.owner});
    auto is_new = [&](auto member) { return !has_member(one.warm, member) && !has_member(one.cold, member); };
    std::vector<std::size_t> others(members);
    std::iota(others.begin(), others.end(), 0);
    std::erase(others, place.member);
    std::ranges::sort(others, {}, [&](auto member) {
      return std::tuple{!has_member(one.warm, member), is_new(member), is_new(member) ? copies[member] : 0,
                        (member + members - place.member) % members};
    });
    others.resize(std::min(others.size(), standbys));
    if (targets[i] != place.member && !has_member(others, targets[i]))
      others.push_back(targets[i]);
    for (auto member : others)
      copies[member] += is_new(member);
    if (running[i].owner != place.member && !is_new(place.member))
      others.push_back(place.member);
    place.standbys = std::move(others);
  }
  return places;
}

std::string to_words(const standby_list& list) {
  std::string text;
  for (auto instance : list.warm)
    text += " w" + std::to_string(instance);
  for (auto instance : list.cold)
    text += " c" + std::to_string(instance);
  return text;
}

standby_list parse_standby_list(std::string_view text) {
  return {.warm = numbered_words(text, 'w'), .cold = numbered_words(text, 'c')};
}

std::string refusal_words(const std::set<std::int32_t>& instances) {
  std::string text;
  for (auto instance : instances)
    text += " r" + std::to_string(instance);
  return text;
}

std::set<std::int32_t> parse_refusals(std::string_view text) { return numbered_words(text, 'r'); }

void avoid_members(instance_place& instance, const std::set<std::size_t>& refusing, std::size_t members) {
  if (refusing.empty() || refusing.size() >= members)
    return;
  auto refuses = [&](std::size_t member) { return refusing.contains(member); };
  std::erase_if(instance.warm, refuses);
  if (instance.owner && refuses(*instance.owner))
    instance.owner.reset();
  if (instance.pinned && !refuses(*instance.pinned))
    return;
  std::size_t willing = 0;
  while (refuses(willing))
    ++willing;
  instance.pinned = instance.owner.value_or(willing);
}

} // namespace troupe::worker
