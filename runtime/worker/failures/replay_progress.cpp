#include "runtime/worker/failures/replay_progress.hpp"

#include "runtime/base/strings.hpp"

namespace troupe::worker {

void replay_progress::trim(std::int64_t start) {
  const auto all_until = sent.contains("") ? sent.at("") : start;
  std::erase_if(
      sent, [&](const auto& one) { return one.second <= start || (!one.first.empty() && one.second <= all_until); });
  refused.erase(refused.begin(), refused.lower_bound(start));
}

replay_progress parse_replay_progress(std::string_view metadata) {
  replay_progress progress;
  for (const auto word : strings::split(metadata, ' ')) {
    const auto head = word.substr(0, word.find(','));
    const auto at = strings::to_number<std::int64_t>(head.substr(head.find('=') + 1));
    if (at && head.starts_with("sent="))
      progress.sent[std::string{word.substr(head.size())}] = *at;
    else if (at && head.starts_with("refused="))
      progress.refused.insert(*at);
  }
  return progress;
}

std::string to_words(const replay_progress& progress) {
  std::string words;
  for (const auto& [terms, until] : progress.sent)
    words += " sent=" + std::to_string(until) + terms;
  for (const auto at : progress.refused)
    words += " refused=" + std::to_string(at);
  return words;
}

std::string without_selections(std::string_view metadata) {
  auto words = strings::split(metadata, ' ');
  for (auto& word : words)
    if (word.starts_with("sent="))
      word = word.substr(0, word.find(','));
  return strings::join(words, " ");
}

} // namespace troupe::worker
