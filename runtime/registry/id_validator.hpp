// Checks that the records of a produced batch name schemas that are registered under the topic's subjects. It does not
// decode them. One validator serves one partition and remembers the registry's responses.
#pragma once

#include "runtime/metadata/configs/topic_config.hpp"
#include "runtime/record/batch_warrant.hpp"
#include "runtime/record/compression.hpp"
#include "runtime/record/record_view.hpp"
#include "runtime/registry/request.hpp"

namespace troupe::registry {

/// What a record says about the schema of its key or value.
struct schema_claim {
  bool is_key = false;
  metadata::subject_strategy strategy{};
  std::string schema{}; ///< 4 bytes of an id, or 16 of a GUID
  /// Protobuf's message indexes. Nothing: the claim is the same for all records with that schema.
  std::optional<std::string> message{};

  friend auto operator<=>(const schema_claim&, const schema_claim&) = default;
};

/// The request that asks the registry about a claim.
request claim_request(std::string_view topic, const schema_claim& claim);

class id_validator {
public:
  /// A confirmed claim is checked again in the background after the first, and before its next use after the second.
  static constexpr std::int64_t refresh_ms = 5'000;
  static constexpr std::int64_t expiry_ms = 60'000;

  struct verdict {
    error refusal{};                                             ///< errc::none: the batch passes, or must wait
    std::vector<std::pair<std::int32_t, std::string>> records{}; ///< the first that are at fault, with the reasons
    bool must_wait = false;                                      ///< check it again after the next learn()
    std::vector<schema_claim> to_ask{}; ///< each needs a call of learn(), even if the batch does not wait
    record::batch_warrant warrant{};
  };

  /// Numbers a batch on its arrival. A rejected claim counts only for batches that arrived before the registry was
  /// asked, because the schema may have been registered since.
  std::uint64_t next_arrival() { return ++arrivals_; }
  verdict check(const metadata::topic_options& topic, std::string_view batch, std::uint64_t arrival,
                std::int64_t now_ms);
  /// Takes the response to claim_request(). After a failure, a claim that was confirmed stays so.
  void learn(const schema_claim& claim, const response& answer, std::int64_t now_ms);
  /// Frees memory. Call it while no batch waits.
  void trim();

private:
  struct knowledge {
    error problem;                 ///< errc::none: confirmed
    std::uint64_t asked_after = 0; ///< the arrival
    std::int64_t confirmed_ms = 0;
  };
  class batch_check;

  std::map<schema_claim, knowledge> known_;
  std::map<schema_claim, std::uint64_t> in_flight_;
  std::uint64_t arrivals_ = 0;
};

} // namespace troupe::registry
