#include "cli/recover/recovery_choice.hpp"

#include "actors/operations/moment.hpp"
#include "config/node/store_settings.hpp"
#include "runtime/storage/fs/file_system.hpp"

#include <sstream>
#include <thread>

#include <spdlog/spdlog.h>

namespace troupe::command {

namespace {

constexpr std::int64_t choice_retry_ms = 2'000;
/// For the other nodes to rejoin. After that, the choice might meet a difference that the operator never meant.
constexpr std::int64_t choice_patience_ms = 3'600'000;

std::string choice_path(const config::node_options& node) { return node.data_directory + "/recovery-keeps"; }

void attach_until_done(const objects::store_settings& settings, const connection_arguments& connection,
                       operations::kept_history keep) {
  auto connected = session::open(connection);
  std::string printed;
  for (auto end_ms = operations::monotonic_ms() + choice_patience_ms; connected && operations::monotonic_ms() < end_ms;
       operations::sleep_ms(choice_retry_ms)) {
    std::stringstream text;
    const streams to{text, text};
    auto store = operations::open_backup_store(settings, {});
    auto code = store ? attach_to_store(to, *store, (*connected)->admin(), keep) : report(to, store.error());
    if (std::exchange(printed, text.str()) != text.str())
      for (std::string line; std::getline(text, line);)
        spdlog::info("node: tier attach: {}", line);
    if (code == exit_done)
      return;
  }
  spdlog::error("node: the recovery could not decide on the object store: run `troupe tier attach`");
}

} // namespace

result<void> store_recovery_choice(const config::node_options& node, operations::kept_history keep) {
  const auto* word = keep == operations::kept_history::disks   ? "disks"
                     : keep == operations::kept_history::store ? "store"
                                                               : "additions";
  return node.object_store.empty()
             ? result<void>{}
             : storage::write_file_atomically(storage::posix_file_system(), choice_path(node), word);
}

void attach_in_background(const config::node_options& node, const connection_arguments& connection) {
  auto& fs = storage::posix_file_system();
  auto word = storage::read_file(fs, choice_path(node), limits::kib);
  if (!word || !fs.remove(choice_path(node)) || node.object_store.empty() || connection.servers.empty())
    return;
  auto keep = *word == "disks"   ? operations::kept_history::disks
              : *word == "store" ? operations::kept_history::store
                                 : operations::kept_history::additions;
  std::thread{attach_until_done, config::store_settings_of(node), connection, keep}.detach();
}

} // namespace troupe::command
