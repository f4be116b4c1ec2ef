// Gives each leadership a schema_verifier.
#pragma once

#include "actors/partition/features/schemas/schema_verifier.hpp"
#include "actors/partition/leader/leader_role.hpp"

namespace troupe {

class schema_feature final : public partition_feature {
public:
  explicit schema_feature(const partition_parts& parts) : parts_(parts) {}

  bool takes_append(append_request& request) override {
    if (!verifier_)
      verifier_.emplace(parts_.context, parts_.leader->appends(),
                        [this](append_request& passed) { parts_.leader->admit(passed, admission_stage::replicas); });
    return verifier_->takes(request);
  }

  void resign(std::vector<append_request>& held) override {
    if (verifier_)
      verifier_->resign(held);
    verifier_.reset();
  }

private:
  const partition_parts parts_;
  std::optional<schema_verifier> verifier_;
};

} // namespace troupe
