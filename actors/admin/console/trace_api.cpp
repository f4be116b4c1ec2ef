// The causes and effects of a record.
#include "actors/admin/console/api.hpp"
#include "actors/operations/trace/record_trace.hpp"

namespace troupe::admin {

namespace {

json traced_position_json(const worker::cause_position& at) {
  return {{"topic", at.topic}, {"partition", at.partition}, {"offset", at.offset}};
}

result<json> post_trace(api_call& call) {
  const auto& arguments = call.arguments;
  auto trace = operations::trace_record(call.admin, {.topic = arguments.text("topic"),
                                                     .partition = arguments.integer<std::int32_t>("partition"),
                                                     .offset = arguments.integer<std::int64_t>("offset"),
                                                     .has_time = [&call] { return call.has_time(); }});
  if (!trace)
    return fail(std::move(trace));
  auto steps = json::array();
  for (const auto& step : trace->steps)
    steps.push_back({{"depth", step.depth},
                     {"is_start", step.is == operations::trace_step::role::start},
                     {"record", step.record ? traced_position_json(step.record->position) : json()},
                     {"text", operations::step_text(step)}});
  return json{{"steps", std::move(steps)}, {"partly_searched", trace->partly_searched}};
}

} // namespace

route_list trace_api() {
  return {{"records/trace",
           route_kind::query,
           post_trace,
           {parameter::text("topic").required(), parameter::integer("partition").required(),
            parameter::integer("offset", 0, INT64_MAX).required()},
           metadata::quota_type::consumer_byte_rate}};
}

} // namespace troupe::admin
