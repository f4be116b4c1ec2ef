// POST /topics/NAME.
#include "actors/http_listener/routes.hpp"
#include "actors/supervision/supervisor.hpp"
#include "runtime/base/file_format.hpp"

#include <troupe/messages.hpp>

#include <nlohmann/json.hpp>

namespace troupe::http_listener {

namespace {

class topic_write : public std::enable_shared_from_this<topic_write> {
public:
  topic_write(route_context& context, route_call call, std::vector<client::new_record> records)
      : context_(context), call_(std::move(call)), records_(std::move(records)), written_(records_.size()) {}

  void send() {
    unreported_ = records_.size();
    if (unreported_ == 0)
      return respond();
    context_.writer.write(call_.clients->producer(), call_.name(), records_,
                          std::bind_front(&topic_write::on_delivery, shared_from_this()));
  }

private:
  void on_delivery(const client::delivery& delivery, const result<void>& outcome) {
    for (std::uint32_t i = 0; outcome && i < delivery.count; ++i)
      written_[delivery.first_id + i] = {delivery.partition, delivery.base_offset + i};
    collateral_ += delivery.is_collateral ? delivery.count : 0;
    if (!outcome) {
      const auto status = delivery.may_be_written  ? 504
                          : delivery.is_collateral ? 503
                                                   : status_of(delivery.what.code, 503);
      if (status_ == 200 || status_ == 503 || status == 504)
        std::tie(status_, why_) = std::pair{status, outcome.error().detail};
    }
    if ((unreported_ -= delivery.count) > 0)
      return;
    if (std::exchange(collateral_, 0) < records_.size())
      return respond();
    status_ = 200; // the broker has only rejected another request's record in the same batch
    supervision::run_after(context_.self, {}, [self = shared_from_this()] { self->send(); });
  }

  void respond() const {
    nlohmann::json body;
    if (status_ != 200)
      body["error"] = why_;
    if (status_ == 504)
      body["outcome"] = "unknown";
    auto& offsets = body["offsets"] = nlohmann::json::array();
    for (const auto& one : written_)
      offsets.push_back(one ? nlohmann::json{{"partition", one->first.value()}, {"offset", one->second.value()}}
                            : nlohmann::json());
    call_.respond(admin::json_response(body, status_));
  }

  route_context& context_;
  route_call call_;
  std::vector<client::new_record> records_;
  std::vector<std::optional<std::pair<partition_id, offset>>> written_;
  std::size_t unreported_ = 0;
  std::size_t collateral_ = 0;
  unsigned status_ = 200;
  std::string why_;
};

std::vector<client::new_record> records_of(const route_call& call, const std::vector<std::string_view>& values,
                                           bool are_lines) {
  client::new_record common;
  if (const auto key = call.parameter("key"))
    common.key = bytes::copy_of(*key);
  for (const auto& [name, value] : call.message_headers())
    common.headers.push_back({std::string{name}, bytes::copy_of(value)});
  const auto body = bytes::copy_of(call.request.body);
  std::vector<client::new_record> records;
  for (const auto value : values) {
    auto& record = records.emplace_back(common);
    record.value = body.slice(static_cast<std::size_t>(value.data() - call.request.body.data()), value.size());
    for (auto& header : record.headers)
      if (are_lines && header.key == idempotency_header) // or an actor would take the lines for repeats of each other
        header.value = bytes::copy_of(std::string{header.value->view()} + '/' + std::to_string(records.size()));
  }
  return records;
}

} // namespace

void write_topic(route_context& context, route_call call) {
  if (!permitted_topic(context, call, metadata::acl_operation::write))
    return;
  const auto are_lines = has_lines(call.request);
  if (are_lines && is_utf16(call.request.body))
    return call.respond(admin::refusal(415, "the lines are encoded as UTF-16: send them as UTF-8"));
  const auto values =
      are_lines ? record_lines(call.request.body, lines_max) : std::vector<std::string_view>{call.request.body};
  if (values.size() > lines_max)
    return call.respond(admin::refusal(413, "the body has more than " + std::to_string(lines_max) + " lines"));
  if (context.writer.is_backed_up())
    return call.respond(admin::refusal(503, "too many records are waiting for their partitions; retry later"));
  auto records = records_of(call, values, are_lines);
  std::string{}.swap(call.request.body);
  std::make_shared<topic_write>(context, std::move(call), std::move(records))->send();
}

} // namespace troupe::http_listener
