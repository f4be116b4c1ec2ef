#include "actors/admin/full_disks.hpp"

#include "actors/operations/actor_obstacles.hpp"
#include "runtime/metadata/image.hpp"

#include <nlohmann/json.hpp>

namespace troupe::admin {

std::string full_disks_in(const metadata::metadata_image& image) {
  std::vector<std::int32_t> nodes;
  image.for_each_broker([&](const metadata::broker& one) {
    if (!one.fenced && (one.full || one.directory_sickness.cause == metadata::sickness_cause::full_disk))
      nodes.push_back(one.node.value());
  });
  return operations::full_disks_text(nodes);
}

http_response naming_full_disks(http_response response, const std::string& full_disks) {
  if (full_disks.empty() || (response.status != 503 && response.status != 504))
    return response;
  auto body = nlohmann::json::parse(response.body, nullptr, false);
  if (!body.contains("error") || !body["error"].is_string())
    return response;
  if (const auto why = body["error"].get<std::string>(); why.find(full_disks) == std::string::npos) {
    body["error"] = why + "; " + full_disks;
    response.body = json_response(body).body;
  }
  return response;
}

http::responder naming_full_disks(http::responder respond, const metadata::metadata_image& image) {
  auto full_disks = full_disks_in(image);
  if (full_disks.empty())
    return respond;
  return http::responder{
      [respond = std::move(respond), full_disks = std::move(full_disks)](http_response response, auto delay) {
        respond(naming_full_disks(std::move(response), full_disks), delay);
      }};
}

} // namespace troupe::admin
