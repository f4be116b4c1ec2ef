// UpdateFeatures: the controller finalizes all of the requested levels or none.
#include "actors/kafka/handlers/controller_operation.hpp"
#include "actors/kafka/server/handlers.hpp"
#include "runtime/wire/update_features.hpp"

namespace troupe::kafka {

namespace {

class update_features_operation final : public controller_operation<wire::update_features_response> {
public:
  void start(const operation_context& context, const wire::update_features_request& request) {
    metadata::update_features what{{}, request.validate_only};
    for (const auto& update : request.feature_updates) {
      auto kind =
          update.allow_downgrade ? metadata::upgrade_kind::safe_downgrade : metadata::upgrade_kind{update.upgrade_type};
      what.updates.push_back({update.feature, update.max_version_level, kind});
      response_.results.push_back({update.feature, 0, {}});
    }
    ask(context, std::move(what), request.timeout_ms);
  }

private:
  void fill(const operation_context&, controller_reply& reply) override {
    const auto* updated = std::get_if<metadata::update_features_reply>(&reply.what);
    if (reply.code != errc::none || !updated)
      refuse_all(reply.code);
    else if (updated->what.code != errc::none)
      response_ = {0, wire::number(wire::error_code::invalid_update_version), updated->what.detail, {}};
  }

  void refuse_all(errc why) override { response_ = {0, controller_error_number(why), message_of({why, {}}), {}}; }
};

} // namespace

result<operation_ptr> handle_update_features(const operation_context& context, const wire::request_header& header,
                                             const bytes& body) {
  return begin<update_features_operation, wire::update_features_request>(context, header, body);
}

} // namespace troupe::kafka
