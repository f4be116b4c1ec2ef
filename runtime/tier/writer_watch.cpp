#include "runtime/tier/writer_watch.hpp"

#include <algorithm>

namespace troupe::tier {
namespace {

using metadata::writer_token;

constexpr std::int64_t look_pause_max_ms = 30'000;
/// A broker that has missed the change of its own cluster's token has lost its lease by then.
constexpr std::int64_t answer_delay_ms = 3'000;
constexpr std::int64_t predecessor_patience_min_ms = 8'000;
constexpr std::int64_t missed_heartbeats_max = 4;

} // namespace

std::set<writer_token> rivals_among(const std::vector<writer_marker>& markers) {
  std::set<std::pair<writer_token, writer_token>> answers;
  for (const auto& one : markers)
    if (one.seen != no_writer)
      answers.emplace(one.writer, one.seen);
  std::set<writer_token> rivals;
  for (const auto& [writer, seen] : answers)
    if (answers.contains({seen, writer}))
      rivals.insert(writer);
  return rivals;
}

std::int64_t writer_watch::pause_ms() const { return std::min(ports_.options.grace_ms() / 4, look_pause_max_ms); }

std::int64_t writer_watch::due_ms() const { return writer_ == no_writer ? INT64_MAX : pacer_.earliest_ms(look_at_ms_); }

void writer_watch::advance(const metadata::image_ptr& image, bool is_current) {
  image_ = image;
  is_current_ = is_current;
  if (std::exchange(writer_, image->store_writer()) != writer_) {
    others_.clear();
    look_at_ms_ = may_remove_until_ms_ = 0;
  }
  auto now_ms = ports_.now_ms();
  if (writer_ == no_writer)
    may_remove_until_ms_ = INT64_MAX;
  if (now_ms < due_ms())
    return;
  look_at_ms_ = now_ms + pause_ms();
  ports_.store.list(writers_folder(image_->cluster_id()),
                    pacer_.then<listing>([this, now_ms](const listing& found) { review(found, now_ms); }));
}

/// Whether a broker of this cluster wrote it before it knew the current token.
bool writer_watch::is_stale(const writer_marker& marker) const {
  auto is_ours = false;
  image_->for_each_broker(
      [&](const metadata::broker& one) { is_ours |= one.incarnation.value() == marker.incarnation; });
  return is_ours && marker.seen == writer_;
}

void writer_watch::review(const listing& found, std::int64_t listed_ms) {
  const auto& cluster = image_->cluster_id();
  const auto* own = image_->find_broker(self_);
  if (!own)
    return;
  auto now_ms = ports_.now_ms();
  auto incarnation = own->incarnation.value();
  std::vector<writer_marker> markers;
  std::vector<std::string> obsolete;
  std::map<writer_token, sighting> others;
  std::set<writer_token> answered; // no_writer stands for the own marker
  for (const auto& object : found) {
    auto one = writer_marker_of(cluster, object.key);
    if (!one)
      continue;
    if (is_stale(*one) || (one->writer == writer_ && one->time_ms != 0 && one->incarnation == incarnation)) {
      obsolete.push_back(object.key);
      continue;
    }
    markers.push_back(*one);
    if (one->writer != writer_)
      others[one->writer] = others_.try_emplace(one->writer, sighting{now_ms}).first->second;
    else if (one->time_ms == 0)
      answered.insert(one->seen);
  }
  others_ = std::move(others);
  note_rivals(markers);
  may_remove_until_ms_ = others_.empty() && answered.contains(no_writer) ? listed_ms + ports_.options.grace_ms() : 0;

  std::vector<writer_marker> missing;
  if (!answered.contains(no_writer))
    missing.push_back({writer_});
  if (has_rival())
    missing.push_back({writer_, no_writer, incarnation, static_cast<std::uint64_t>(ports_.clock.wall().value())});
  for (auto& [other, seen] : others_)
    if (answered.contains(other))
      seen.answered_ms = seen.answered_ms.value_or(now_ms);
    else if (seen.answered_ms.reset(); is_current_ && now_ms >= seen.first_ms + answer_delay_ms)
      missing.push_back({writer_, other, incarnation});

  auto patience_ms = std::max(ports_.options.grace_ms(), predecessor_patience_min_ms);
  for (const auto& one : markers) {
    auto other = others_.find(one.writer == writer_ ? one.seen : one.writer);
    auto is_over = other != others_.end() && listed_ms - other->second.answered_ms.value_or(listed_ms) >= patience_ms;
    if (!has_rival() && (is_over || (other == others_.end() && one.seen != no_writer)))
      obsolete.push_back(writer_key(cluster, one));
  }
  carry_out(std::move(missing), std::move(obsolete));
}

void writer_watch::note_rivals(const std::vector<writer_marker>& markers) {
  auto has_met = !std::exchange(rivals_, rivals_among(markers)).contains(writer_) && rivals_.contains(writer_);
  std::set<std::string> heartbeats;
  for (const auto& one : markers)
    if (one.writer != writer_ && one.time_ms != 0)
      heartbeats.insert(writer_key(image_->cluster_id(), one));
  if (heartbeats_ && (has_met || !std::ranges::includes(*heartbeats_, heartbeats)))
    rival_runs_until_ms_ = ports_.now_ms() + missed_heartbeats_max * pause_ms();
  heartbeats_ = std::move(heartbeats);
}

void writer_watch::carry_out(std::vector<writer_marker> missing, std::vector<std::string> obsolete) {
  if (!missing.empty()) {
    auto key = writer_key(image_->cluster_id(), missing.back());
    missing.pop_back();
    std::erase(obsolete, key);
    ports_.store.put(key, {bytes::copy_of("troupe\n")}, pacer_.then<void>([=, this] { carry_out(missing, obsolete); }));
  } else if (!obsolete.empty()) {
    ports_.store.remove(std::move(obsolete), pacer_.then<void>([this] { pacer_.clear(); }));
  } else {
    pacer_.clear();
  }
}

std::string writer_watch::rivals_text() const {
  std::string text;
  for (auto one : rivals_)
    if (one != writer_)
      text += (text.empty() ? "writer " : ", ") + std::to_string(one.value());
  return "another copy of this cluster (" + text + "; this one is " + std::to_string(writer_.value()) + ")";
}

std::string writer_watch::problem() const {
  if (!has_rival() || ports_.now_ms() >= rival_runs_until_ms_)
    return pacer_.problem();
  return rivals_text()
         + " is using the same object store, so nothing is removed from it: give one of the two another object_store";
}

std::string writer_watch::warning() const {
  if (!has_rival() || ports_.now_ms() < rival_runs_until_ms_)
    return {};
  return rivals_text()
         + " has used the same object store, so nothing is removed from it: once that copy is gone for good or has "
           "another object_store, run `troupe tier clean`";
}

} // namespace troupe::tier
