#pragma once

#include "runtime/schema/limits.hpp"
#include <troupe/error.hpp>

#include <set>
#include <string>
#include <vector>

namespace troupe::schema {

/// The documents that `start` refers to, directly or not, once each and nearest first. A document's `references` are
/// pairs of a name and a pointer to a document.
template <class Document>
result<std::vector<const Document*>> reachable_from(const Document& start) {
  std::vector<const Document*> found;
  std::set<const Document*> seen;
  for (std::size_t next = 0; next <= found.size(); ++next) {
    for (const auto& reference : (next == 0 ? start : *found[next - 1]).references)
      if (seen.insert(reference.second.get()).second)
        found.push_back(reference.second.get());
    if (found.size() > limits::references)
      return fail(errc::too_large, "the schema refers to more than " + std::to_string(limits::references) + " schemas");
  }
  return found;
}

} // namespace troupe::schema
