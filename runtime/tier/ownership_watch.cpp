#include "runtime/tier/ownership_watch.hpp"

namespace troupe::tier {

namespace {

constexpr std::int64_t claims_pause_max_ms = 30'000;
constexpr std::int64_t claims_resend_ms = 1'000;
/// An original that is running needs this long to veto its clone.
constexpr std::int64_t veto_patience_min_ms = 8'000;
constexpr std::size_t reported_claims_max = 2 * metadata::store_ownership::claimants_max;
/// Cold starts that follow each other hold back removals for at most so many deletion delays.
constexpr std::int64_t held_delays_max = 7;

/// How long ago the wait after a cold start has ended; negative while it lasts. `running_ms`: as the owner.
std::int64_t time_past_wait_ms(const tier_ports& ports, const metadata::metadata_image& image,
                               std::int64_t running_ms) {
  const auto shortest_ms = std::max(ports.options.grace_ms(), veto_patience_min_ms);
  const auto wait_ms = std::max(ports.options.deletion_delay_ms, shortest_ms);
  const auto since = image.store_ownership().owned_since;
  const auto held_ms = ports.clock.wall() - since;
  if (since == timestamp_ms{0})
    return std::max(held_ms, running_ms) - wait_ms;
  return std::max(running_ms - wait_ms, std::min(held_ms - held_delays_max * wait_ms, running_ms - shortest_ms));
}

} // namespace

std::vector<metadata::store_claim> claims_in(std::string_view cluster_id, const listing& found) {
  std::vector<metadata::store_claim> claims;
  for (const auto& one : found)
    if (auto claim = claim_of(cluster_id, one.key))
      claims.push_back(*claim);
  return claims;
}

std::vector<writer_marker> writer_markers_in(std::string_view cluster_id, const listing& found) {
  std::vector<writer_marker> markers;
  for (const auto& one : found)
    if (auto marker = writer_marker_of(cluster_id, one.key))
      markers.push_back(*marker);
  return markers;
}

std::set<metadata::writer_token> rivals_among(const std::vector<writer_marker>& markers) {
  std::set<std::pair<metadata::writer_token, metadata::writer_token>> answers;
  for (const auto& one : markers)
    if (one.seen != no_writer)
      answers.emplace(one.writer, one.seen);
  std::set<metadata::writer_token> rivals;
  for (const auto& [writer, seen] : answers)
    if (answers.contains({seen, writer}))
      rivals.insert(writer);
  return rivals;
}

// A generation follows a confirmed one, unless it is the first of the cluster or of an era.
bool lacks_claim(const metadata::store_ownership& own, const std::vector<metadata::store_claim>& claims) {
  auto begins_era = own.generation % metadata::store_ownership::era_generations == 0;
  auto confirmed = own.is_confirmed ? own.generation : begins_era ? 0 : own.generation - 1;
  return !own.is_detached() && (claims.empty() ? 0 : claims.back().generation) < confirmed;
}

std::int64_t ownership_watch::due_ms() const { return std::min(pacer_.earliest_ms(look_at_ms_), renew_at_ms_); }

void ownership_watch::advance(metadata::image_ptr image, bool is_in_charge, bool renews) {
  const auto before = std::exchange(image_, std::move(image));
  auto has_changed = std::exchange(is_in_charge_, is_in_charge) != is_in_charge || before->store_ownership() != own();
  if (has_changed && (own().is_detached() || (is_in_charge && !own().is_confirmed)))
    look_at_ms_ = 0;
  auto now_ms = ports_.now_ms();
  if (before->store_ownership().owned_since != own().owned_since || before->store_ownership().status != own().status
      || before->store_writer() != image_->store_writer())
    owned_since_ms_ = now_ms;
  if (!is_in_charge || own().is_detached() || !(own().generation == 0 || (renews && own().is_confirmed))) {
    renew_at_ms_ = INT64_MAX;
  } else if (renew_at_ms_ == INT64_MAX || now_ms >= renew_at_ms_) {
    renew_at_ms_ = now_ms + claims_resend_ms;
    (report_ ? *report_ : report_.emplace()).used_generation = own().generation;
  }
  if (now_ms < pacer_.earliest_ms(look_at_ms_))
    return;
  if (own().era() == 0 && !rivals_)
    look_for_rivals();
  else
    look_at_claims();
}

// This precedes the first listing of the claims, and so every removal.
void ownership_watch::look_for_rivals() {
  ports_.store.list(writers_folder(image_->cluster_id()), pacer_.then<listing>([this](const listing& found) {
    rivals_ = rivals_among(writer_markers_in(image_->cluster_id(), found));
    rivals_->erase(image_->store_writer());
    pacer_.clear();
  }));
}

void ownership_watch::look_at_claims() {
  const auto listed_ms = ports_.now_ms();
  ports_.store.list(claims_folder(image_->cluster_id()), pacer_.then<listing>([this, listed_ms](const listing& found) {
    auto claims = claims_in(image_->cluster_id(), found);
    const auto has_rival = own().era() == 0 && rivals_ && !rivals_->empty();
    if (has_rival && !own().is_detached())
      claims.push_back({own().veto(), *rivals_->begin()});
    review(claims, listed_ms);
  }));
}

// A claim is written only after a listing, so that an old copy does not disturb the owner, and counts only after the
// next one, so that two copies cannot both win.
void ownership_watch::review(const std::vector<metadata::store_claim>& claims, std::int64_t listed_ms) {
  listings_without_claim_ = lacks_claim(own(), claims) ? listings_without_claim_ + 1 : 0;
  if (listings_without_claim_ > 0) { // the claim stays absent, so that the problem outlasts restarts
    uncontested_until_ms_ = 0;
    look_at_ms_ = ports_.now_ms() + retry_pause_ms(listings_without_claim_);
    ports_.board.damaged_reads.add(is_claim_missing() ? 1 : 0);
    return pacer_.clear();
  }
  auto is_contested = std::ranges::any_of(claims, [this](const auto& one) { return own().is_contested_by(one); });
  uncontested_until_ms_ = is_contested ? 0 : listed_ms + ports_.options.grace_ms();
  auto may_claim = is_in_charge_ && own().generation > 0 && !own().is_detached() && !is_contested;
  if (may_claim && std::ranges::count(claims, metadata::store_claim{own().generation, image_->store_writer()}) == 0)
    return write_claim(own().generation);
  if (own().status == metadata::store_status::displaced && (claims.empty() || claims.back().generation < own().veto()))
    return write_claim(own().veto());
  pacer_.clear();
  look_at_ms_ = listed_ms + std::min(ports_.options.grace_ms() / 4, claims_pause_max_ms);
  if (is_contested ? !own().is_detached() : may_claim && !own().is_confirmed) {
    auto highest = std::span{claims}.last(std::min(claims.size(), reported_claims_max));
    // Time 0 tells the controller that the wait is over, and that the leaders have had the time to remove objects.
    auto is_over =
        own().status == metadata::store_status::owner
        && time_past_wait_ms(ports_, *image_, ports_.now_ms() - owned_since_ms_) >= 2 * ports_.options.grace_ms();
    report_ = metadata::report_store{{highest.begin(), highest.end()}, is_over ? timestamp_ms{0} : ports_.clock.wall()};
    look_at_ms_ = std::min(look_at_ms_, ports_.now_ms() + claims_resend_ms);
  }
  std::vector<std::string> lower;
  for (const auto& one : claims)
    if (may_claim && one.generation < own().generation)
      lower.push_back(claim_key(image_->cluster_id(), one));
  if (!lower.empty()) // a failure must not delay the next listing, which tries again
    ports_.store.remove(std::move(lower), [](const result<void>&) {});
}

void ownership_watch::write_claim(std::uint64_t generation) {
  ports_.store.put(claim_key(image_->cluster_id(), {generation, image_->store_writer()}), {claim_content()},
                   pacer_.then<void>([] {}));
}

// A fresh clone of a stopped cluster cannot be told from it. The wait gives the original time to come back.
std::int64_t ownership_watch::may_remove_until_ms() const {
  auto has_waited = time_past_wait_ms(ports_, *image_, ports_.now_ms() - owned_since_ms_) >= 0;
  return own().status == metadata::store_status::owner && has_waited ? uncontested_until_ms_ : 0;
}

std::string ownership_watch::problem() const {
  if (!own().is_detached())
    return pacer_.problem();
  return "the cluster is detached from the object store, because " + own().doubt
         + ": these disks are an older copy, or a clone is using the same object store. Nothing is uploaded or removed "
           "until you decide; "
         + std::string{attach_advice};
}

} // namespace troupe::tier
