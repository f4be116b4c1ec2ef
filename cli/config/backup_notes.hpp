// Tells which topics of a file would have no backup in its object store.
#pragma once

#include "config/topology.hpp"

namespace troupe::command {

/// One note for all of them. None if the file's nodes have no object store.
config::mistakes notes_on_missing_backups(const config::topology& file);

} // namespace troupe::command
