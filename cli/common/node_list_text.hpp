// Node ids as commands print them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::command {

/// "1,2,3"
inline std::string node_list_text(const std::vector<std::int32_t>& nodes) {
  std::string text;
  for (auto node : nodes)
    text += (text.empty() ? "" : ",") + std::to_string(node);
  return text;
}

} // namespace troupe::command
