// Finds out whether another copy of this cluster uses the same folder in the object store. Only at
// metadata.version 10, where brokers of 0.4.0 take part; ownership_watch replaces it after that.
//
// Each writer leaves a marker, and answers the marker of every other writer with one that names both. A predecessor
// cannot answer, and its markers are removed after a while. Two writers that have answered each other have run side by
// side. From then on nothing is removed, until an operator removes the other one's markers.
#pragma once

#include "runtime/metadata/image.hpp"
#include "runtime/tier/catalog.hpp"
#include "runtime/tier/tier_ports.hpp"

namespace troupe::tier {

/// The writers that have answered each other.
std::set<metadata::writer_token> rivals_among(const std::vector<writer_marker>& markers);

class writer_watch {
public:
  writer_watch(const tier_ports& ports, node_id self) : ports_(ports), self_(self) {}

  /// `image` has this broker. `is_current`: the broker is in touch with the controller.
  void advance(const metadata::image_ptr& image, bool is_current);
  std::int64_t due_ms() const;

  /// On the monotonic clock. A writer that comes later than the last look cannot need what is removed until then.
  std::int64_t may_remove_until_ms() const { return may_remove_until_ms_; }
  bool has_rival() const { return !rivals_.empty(); }
  /// While a rival runs, or the store fails.
  std::string problem() const;
  /// Once it has stopped.
  std::string warning() const;

private:
  struct sighting {
    std::int64_t first_ms = 0;
    std::optional<std::int64_t> answered_ms{};
  };

  std::int64_t pause_ms() const;
  std::string rivals_text() const;
  bool is_stale(const writer_marker& marker) const;
  void review(const listing& found, std::int64_t listed_ms);
  void note_rivals(const std::vector<writer_marker>& markers);
  void carry_out(std::vector<writer_marker> missing, std::vector<std::string> obsolete);

  const tier_ports& ports_;
  node_id self_;
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  bool is_current_ = false;
  metadata::writer_token writer_ = no_writer;
  std::int64_t look_at_ms_ = 0;
  std::int64_t may_remove_until_ms_ = 0;
  std::map<metadata::writer_token, sighting> others_;
  std::set<metadata::writer_token> rivals_;
  std::optional<std::set<std::string>> heartbeats_; ///< of others, in the last listing
  std::int64_t rival_runs_until_ms_ = 0;
  step_pacer pacer_{ports_};
};

} // namespace troupe::tier
