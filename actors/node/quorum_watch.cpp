#include "actors/node/quorum_watch.hpp"

#include "runtime/recovery/markers.hpp"

#include <spdlog/spdlog.h>

namespace troupe {

namespace {

constexpr int checks_per_log_line = 20;

} // namespace

std::string quorum_watch::check(const node_parts& parts, const peer::welcome& welcome, bool is_starting) {
  if (auto successor = welcome.successor()) {
    const auto& directory = parts.options.data_directory;
    if (auto marked = recovery::write_marker(*parts.ports.files, directory, recovery::marker::fenced, *successor);
        !marked)
      spdlog::error("node: cannot mark {} as fenced: {}", directory, marked.error().message());
    return recovery::fenced_message(*successor);
  }
  pass_on_confirmation(parts);
  auto problem = parts.watch.quorum_problem->get();
  waiting_checks_ = is_starting || !problem.empty() ? waiting_checks_ + 1 : 0;
  if (waiting_checks_ > 0 && waiting_checks_ % checks_per_log_line == 0) {
    if (is_starting)
      log_awaited_nodes(parts);
    if (!problem.empty())
      spdlog::warn("node: {}", problem);
  }
  return admission_error(parts, welcome);
}

/// The confirmation must not outlive the first start, or it could found a second cluster after a loss of metadata.
void quorum_watch::pass_on_confirmation(const node_parts& parts) {
  if (has_joined_)
    return;
  auto& files = *parts.ports.files;
  const auto& directory = parts.options.data_directory;
  if (!parts.watch.cluster->get().empty())
    has_joined_ = recovery::remove_marker(files, directory, recovery::marker::new_cluster).has_value();
  else if (recovery::read_marker(files, directory, recovery::marker::new_cluster).value_or(std::nullopt))
    caf::anon_send(driver_, confirm_new_cluster{});
}

} // namespace troupe
