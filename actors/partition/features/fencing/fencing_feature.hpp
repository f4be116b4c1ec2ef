// Keeps a transaction that was open when the log may have lost its end apart from the producer's later ones. Its marker
// may be among the lost records, and the next marker would then decide both. See docs/design/transactions.md.
#pragma once

#include "actors/partition/partition_feature.hpp"

namespace troupe {

class fencing_feature final : public partition_feature {
public:
  static bool is_wanted(const partition_context& context);

  explicit fencing_feature(const partition_parts& parts) : parts_(parts) {}

  /// Aborts the transactions that an unclean election has interrupted.
  void review(bool leads) override;
  /// Refuses further records of an interrupted transaction, and turns a later transaction's commit into its abort.
  bool takes_append(append_request& request) override;

private:
  enum class interruption : std::uint8_t { none, older_metadata, unclean_election };

  interruption interruption_of(const storage::open_transaction& open) const;
  void log_abort(producer_id producer, offset first) const;

  partition_parts parts_;
};

} // namespace troupe
