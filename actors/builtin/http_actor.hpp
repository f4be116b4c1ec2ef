// The type `http`, which posts each record to a service by a durable call.
#pragma once

#include "actors/builtin/http_endpoint.hpp"

namespace troupe::builtin {

struct http_options {
  explicit http_options(option_reader& read);

  http_endpoint endpoint;
  std::vector<field_condition> where;
  task_options task;
  call_options call;
};

handler_type http_type(const node_permissions& node);

} // namespace troupe::builtin
