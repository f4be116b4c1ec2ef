#include "runtime/metrics/warning_board.hpp"

namespace troupe::metrics {

bool warning_board::post(const std::string& subject, std::string text, std::int64_t now_ms) {
  const std::lock_guard lock{mutex_};
  auto known = warnings_.find(subject);
  auto is_new = known == warnings_.end() || known->second.expires_ms <= now_ms || known->second.text != text;
  if (warnings_.insert_or_assign(subject, warning{std::move(text), now_ms + lifetime_ms}).second)
    expire(now_ms);
  return is_new;
}

std::vector<std::string> warning_board::messages(std::int64_t now_ms) {
  const std::lock_guard lock{mutex_};
  expire(now_ms);
  std::vector<std::string> shown;
  for (auto one = warnings_.begin(); one != warnings_.end() && shown.size() < shown_max; ++one)
    shown.push_back(one->first + ": " + one->second.text);
  if (warnings_.size() > shown_max)
    shown.push_back("the node's log has " + std::to_string(warnings_.size() - shown_max) + " more");
  return shown;
}

void warning_board::expire(std::int64_t now_ms) {
  std::erase_if(warnings_, [now_ms](const auto& one) { return one.second.expires_ms <= now_ms; });
}

} // namespace troupe::metrics
