// A topology's [[schema]] entry, as it was written.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::config {

struct schema_reference_entry {
  std::string name;
  std::string subject;
  /// None: the version that the file declares for that subject, or else its latest.
  std::optional<std::int32_t> version;
};

struct schema_entry {
  std::string subject;
  std::string file;          ///< read when the entry is checked or planned; empty if there is `text`
  std::string text;          ///< the schema itself
  std::string format;        ///< empty: inferred
  std::string compatibility; ///< empty: left as it is
  bool normalizes = false;
  std::vector<schema_reference_entry> references;
};

} // namespace troupe::config
