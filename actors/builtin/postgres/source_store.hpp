// The store of a source. Its changes commit with the records that the same call has sent.
#pragma once

#include "runtime/postgres/source_state.hpp"

#include <troupe/context.hpp>

namespace troupe::builtin {

class source_store {
public:
  /// Throws needs_operator if it is the store of another type.
  explicit source_store(context& in);

  /// Each writes its entry only if that has changed. A topic without a table_state loses its entry.
  void save(context& in);
  void save_table(context& in, const std::string& topic) const;

  postgres::source_state source;
  postgres::table_states tables;

private:
  postgres::source_state saved_;
};

} // namespace troupe::builtin
