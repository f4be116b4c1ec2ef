// Records as the text of HTTP bodies and of server-sent events. Pure.
#pragma once

#include <troupe/record_batch.hpp>

namespace troupe::http_listener {

/// One line, whatever the record holds: the data of its event, which is a JSON object.
std::string record_event(partition_id partition, const client::received_record& record);

/// JSON for a JSON object or array, plain text for any other UTF-8, and otherwise binary.
std::string_view content_type_of(std::string_view value);

} // namespace troupe::http_listener
