// The commands that concern the cluster as a whole: its id, feature levels, producer ids and quorum.
#pragma once

#include "runtime/metadata/controller/draft.hpp"
#include "runtime/metadata/controller/feature_control.hpp"

namespace troupe::metadata {

class cluster_control : public subject_control {
public:
  cluster_control(draft& into, const metadata_image& committed, const feature_control& features)
      : subject_control(into), committed_(committed), features_(features) {}

  form_cluster_reply decide(const form_cluster& what);
  update_features_reply decide(const update_features& what);
  allocate_producer_ids_reply decide(const allocate_producer_ids& what);
  describe_quorum_reply decide(const describe_quorum& what);
  change_quorum_reply decide(const change_quorum& what);

private:
  const metadata_image& committed_;
  const feature_control& features_;
};

} // namespace troupe::metadata
