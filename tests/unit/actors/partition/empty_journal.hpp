// A small journal with nothing in it, for tests of the disk actor.
#pragma once

#include "runtime/storage/journal/journal.hpp"

#include <memory>

namespace troupe::test {

inline result<std::shared_ptr<storage::journal>> empty_journal(storage::file_system& files) {
  storage::journal_options options;
  options.directory = "/data/journal";
  options.directory_id[0] = 1;
  options.file_size_bytes = 1 << 20;
  options.group_max_bytes = 1 << 16;
  if (auto made = files.make_directories("/data"); !made)
    return fail(std::move(made));
  auto opened = storage::journal::open(files, options, [](const storage::journal_entry&) {});
  if (!opened)
    return fail(std::move(opened));
  return std::shared_ptr<storage::journal>{std::move(opened->log)};
}

} // namespace troupe::test
