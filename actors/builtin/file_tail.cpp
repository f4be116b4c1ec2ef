#include "actors/builtin/file_tail.hpp"

#include "actors/builtin/log_follower.hpp"

namespace troupe::builtin {

file_tail::file_tail(file_location location, const std::optional<std::string>& position)
    : position_(position.value_or("")) {
  const auto name = location.name();
  using positions = std::map<std::string, std::string>;
  follower_ = std::make_shared<log_follower>(log_listing{std::move(location), name, {}},
                                             position ? positions{{name, *position}} : positions{});
}

std::string file_tail::position() const { return position_; }

std::vector<std::string> file_tail::read() {
  constexpr std::int64_t hour_ms = 3'600'000; // makes every check of the follower due
  auto made = follower_->read(now_ms_ += hour_ms);
  for (const auto& [name, position] : made.positions)
    position_ = position.value_or("");
  std::vector<std::string> lines;
  for (auto& [name, records] : made.records)
    std::ranges::move(records.values, std::back_inserter(lines));
  return lines;
}

} // namespace troupe::builtin
