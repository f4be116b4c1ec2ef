// The members that core classes keep for programs written against 0.3.0. Each forwards to its feature.
#include "actors/partition/features/caching/write_cache.hpp"
#include "actors/partition/features/mirror/mirror_feature.hpp"
#include "actors/partition/features/schemas/schema_verifier.hpp"
#include "actors/partition/features/tiering/tiered_log.hpp"
#include "actors/partition/leader/leader_role.hpp"
#include "actors/partition/log/log_truncation.hpp"

namespace troupe {

namespace {

tiered_log& tiered(const local_replica& replica) { return static_cast<tiered_log&>(*replica.whole()); }

/// The features of a leader_role outside a partition actor.
struct standalone_leadership final : partition_feature {
  standalone_leadership(const partition_context& context, local_replica& replica, leader_role& leader)
      : schemas(context, leader.appends(),
                [&leader](append_request& request) { leader.admit(request, admission_stage::replicas); }),
        mirror(context, replica, leader.core()) {}

  bool takes_append(append_request& request) override { return schemas.takes(request); }
  void resign(std::vector<append_request>& held) override { schemas.resign(held); }
  void on_high_watermark() override { mirror.on_high_watermark(); }

  schema_verifier schemas;
  mirror_appends mirror;
};

} // namespace

local_replica::local_replica(const partition_context& context) : context_(context), is_standalone_(true) {
  tiered_log::of(context, *this);
}

bool local_replica::is_remote(offset from) const { return tiered(*this).is_remote(from); }
tier::remote_log local_replica::remote() const { return tiered(*this).stored(); }
void local_replica::set_manifest(tier::manifest_ptr committed) { tiered(*this).set_manifest(std::move(committed)); }
bool local_replica::knows_remote_epochs() const { return tiered(*this).knows_remote_epochs(); }
void local_replica::follow_tier(bool leads) { tiered(*this).trim_local(leads); }
bool local_replica::evict_uploaded(offset end) { return whole_->evict_local(end); }
bool local_replica::awaits_upload_for_space() const { return tiered(*this).awaits_upload_for_space(); }
void local_replica::review_caching() { caching_feature::review_cache(context_, *this); }

void local_replica::open_standalone() {
  caching_feature::resume(context_, *this);
  review_caching();
}

bool log_truncation::apply_cuts() { return mirror_feature::apply_cuts(context_, replica_, *this); }

leader_role::leader_role(const partition_context& context, local_replica& replica, consumer_reads& reads, bool resumes)
    : leader_role(context, replica, reads, own_features_, resumes) {
  auto features = std::make_unique<standalone_leadership>(context, replica, *this);
  mirror_ = &features->mirror;
  own_features_.add(std::move(features));
}

void leader_role::append_mirrored(mirror_request& request) {
  if (mirror_->append(request))
    on_appended();
}

} // namespace troupe
