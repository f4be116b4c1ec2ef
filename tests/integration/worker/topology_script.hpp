// The script that takes part in the model test of topologies.
#pragma once

#include <string_view>

namespace troupe::test::staged {

constexpr std::string_view numbering_script = R"(
function handle(record, state)
  if record.headers["reply-to"] then return state.count or 0 end
  local event = record.value
  state.count = (state.count or 0) + 1
  troupe.send("out", record.key, event.verb .. " " .. event.id .. " is number " .. state.count)
  if event.verb == "price" and not troupe.lookup("prices", event.id) then troupe.send("out", record.key, "no price") end
  if event.verb == "delete" then troupe.delete() end
end
)";

} // namespace troupe::test::staged
