#include "runtime/tier/cluster_keeper.hpp"

#include <algorithm>

namespace troupe::tier {

namespace {

constexpr std::int64_t marker_recheck_ms = 1'000;
/// A broker that has just started needs a moment to write its marker.
constexpr std::int64_t stranger_patience_ms = 10'000;

} // namespace

void cluster_keeper::update(metadata::image_ptr image, const metadata::metadata_delta& delta) {
  // While another copy of the cluster owned the store, it may have removed this broker's marker as outdated.
  const auto is_attached_again = image_ && !image_->owns_store() && image->owns_store();
  if (delta.everything || !delta.brokers.empty() || is_attached_again)
    markers_at_ms_ = ports_.now_ms();
  snapshots_.update(image, delta);
  survey_.update(image, delta);
  purge_.update(image, delta);
  image_ = std::move(image);
}

bool cluster_keeper::is_in_charge() const {
  auto first = metadata::no_leader;
  image_->for_each_broker([&](const metadata::broker& one) {
    if (first == metadata::no_leader && !one.fenced && std::ranges::count(strangers_, one.node) == 0)
      first = one.node;
  });
  return first == self_ && is_current_;
}

std::string cluster_keeper::marker_of(const metadata::broker& broker) const {
  return brokers_folder(image_->cluster_id()) + std::to_string(broker.node.value()) + '-'
         + std::to_string(broker.epoch.value());
}

std::string cluster_keeper::removal_problem() const {
  if (auto problem = survey_.problem(); !problem.empty())
    return problem;
  return is_in_charge() ? purge_.problem() : "";
}

std::string cluster_keeper::problem() const {
  auto if_in_charge = [this](const std::string& problem) { return !problem.empty() && is_in_charge() ? problem : ""; };
  for (const auto& one : {pacer_.problem(), ownership_.problem(), if_in_charge(snapshots_.problem())})
    if (!one.empty())
      return one;
  if (strangers_.empty() && ownership_.is_claim_missing())
    return std::string{missing_claim_text}
           + ", so other objects may be missing too: check object_store and the bucket's lifecycle rules, then put the "
             "objects back or run `troupe tier repair`";
  if (strangers_.empty() || ports_.now_ms() < strangers_since_ms_ + stranger_patience_ms)
    return may_remove() ? removal_problem() : "";
  return "broker " + std::to_string(strangers_.front().value())
         + " has written nothing to this object store, so local segments are kept"
         + (may_upload_ ? "" : " and nothing is uploaded")
         + ": give every node the same object_store, "
           "which for file:// is a shared file system";
}

std::int64_t cluster_keeper::due_ms() const {
  if (!image_->find_broker(self_))
    return INT64_MAX;
  return std::min({pacer_.earliest_ms(markers_at_ms_), ownership_.due_ms(), snapshots_.due_ms(), survey_.due_ms(),
                   purge_.due_ms()});
}

void cluster_keeper::advance(bool is_current) {
  is_current_ = is_current;
  const auto* own = image_->find_broker(self_);
  if (!own)
    return;
  if (!std::exchange(was_claim_missing_, ownership_.is_claim_missing()) && was_claim_missing_) {
    metadata::metadata_delta all; // the markers and the snapshots may be gone too
    all.everything = true;
    update(image_, all);
  }
  ports_.board.is_claim_missing = strangers_.empty() && was_claim_missing_;
  if (pacer_.may_begin()) {
    if (marker_ != marker_of(*own))
      write_marker(marker_of(*own));
    else if (ports_.now_ms() >= markers_at_ms_)
      ports_.store.list(brokers_folder(image_->cluster_id()),
                        pacer_.then<listing>([this](const listing& found) { check_markers(found); }));
  }
  auto is_due_here = has_checked_markers_ && is_in_charge();
  snapshots_.advance(is_due_here && image_->owns_store(), may_remove());
  ownership_.advance(image_, is_due_here && may_upload_, snapshots_.awaits_generation());
  survey_.advance(is_due_here && may_upload_ && image_->owns_store());
  purge_.advance(is_due_here && is_store_shared() && may_remove());
}

void cluster_keeper::write_marker(const std::string& key) {
  ports_.store.put(key, {bytes::copy_of("troupe\n")}, pacer_.then<void>([this, key] { marker_ = key; }));
}

void cluster_keeper::check_markers(const listing& markers) {
  std::set<std::string> keys;
  std::vector<std::string> outdated;
  auto own_prefix = marker_.substr(0, marker_.rfind('-') + 1);
  for (const auto& one : markers) {
    keys.insert(one.key);
    if (one.key.starts_with(own_prefix) && one.key != marker_ && is_current_ && may_remove())
      outdated.push_back(one.key);
  }
  if (!keys.contains(marker_))
    marker_.clear();
  if (strangers_.empty())
    strangers_since_ms_ = ports_.now_ms();
  strangers_.clear();
  std::size_t sharing = 0;
  image_->for_each_broker([&](const metadata::broker& one) {
    if (one.fenced)
      return;
    if (keys.contains(marker_of(one)))
      ++sharing;
    else
      strangers_.push_back(one.node);
  });
  has_checked_markers_ = true;
  may_upload_ = sharing > strangers_.size();
  markers_at_ms_ = ports_.now_ms() + (strangers_.empty() ? ports_.options.sweep_interval_ms() : marker_recheck_ms);
  pacer_.clear();
  if (outdated.empty())
    return;
  auto next_ms = std::exchange(markers_at_ms_, ports_.now_ms()); // a failure is retried at once
  ports_.store.remove(std::move(outdated), pacer_.then<void>([this, next_ms, listed_ms = markers_at_ms_] {
    markers_at_ms_ = markers_at_ms_ == listed_ms ? next_ms : markers_at_ms_;
  }));
}

} // namespace troupe::tier
