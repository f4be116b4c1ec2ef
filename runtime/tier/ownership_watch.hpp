// A broker's part in owning the object store: it writes the claim that the controller has committed, and reports the
// claims that it finds.
//
// Below metadata.version 11, copies of a cluster found each other by markers, and removed nothing once they had. Such a
// clone writes no claims. So its markers count as a veto, until an operator has attached the cluster.
#pragma once

#include "runtime/metadata/commands.hpp"
#include "runtime/metadata/image.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/layout.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

constexpr std::string_view attach_advice = "`troupe tier attach --dry-run` shows the difference";
constexpr std::string_view missing_claim_text = "the cluster's claim is missing from the object store";

/// Whether the store has lost the last claim that was confirmed. `claims` are sorted.
bool lacks_claim(const metadata::store_ownership& own, const std::vector<metadata::store_claim>& claims);
inline bytes claim_content() { return bytes::copy_of("troupe\n"); }

/// In the order of the listing.
std::vector<metadata::store_claim> claims_in(std::string_view cluster_id, const listing& found);

/// The markers in a listing of writers_folder().
std::vector<writer_marker> writer_markers_in(std::string_view cluster_id, const listing& found);
/// The writers that have answered each other, and so have run side by side.
std::set<metadata::writer_token> rivals_among(const std::vector<writer_marker>& markers);

class ownership_watch {
public:
  explicit ownership_watch(const tier_ports& ports) : ports_(ports) {}

  /// Only the broker in charge writes claims. `renews`: it needs the next generation.
  void advance(metadata::image_ptr image, bool is_in_charge, bool renews);
  std::int64_t due_ms() const;
  /// For the controller. It comes again until the metadata show its effect.
  std::optional<metadata::report_store> take_report() { return std::exchange(report_, std::nullopt); }

  /// On the monotonic clock.
  std::int64_t may_remove_until_ms() const;
  std::string problem() const;
  /// A single listing may have overlapped the replacement of a claim.
  bool is_claim_missing() const { return listings_without_claim_ > 1; }

private:
  const metadata::store_ownership& own() const { return image_->store_ownership(); }
  void look_for_rivals();
  void look_at_claims();
  void review(const std::vector<metadata::store_claim>& claims, std::int64_t listed_ms);
  void write_claim(std::uint64_t generation);

  const tier_ports& ports_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  bool is_in_charge_ = false;
  std::optional<std::set<metadata::writer_token>> rivals_; ///< none until the markers have been listed
  int listings_without_claim_ = 0;                         ///< in a row
  std::int64_t look_at_ms_ = 0;
  std::int64_t renew_at_ms_ = INT64_MAX;
  std::int64_t owned_since_ms_ = 0; ///< as far as this broker has seen, in case the wall clocks differ
  std::int64_t uncontested_until_ms_ = 0;
  std::optional<metadata::report_store> report_;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
