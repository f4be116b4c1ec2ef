#include "actors/application/open_windows.hpp"

#include "runtime/worker/asks/state_read.hpp"
#include "runtime/worker/state/sized_text.hpp"
#include "runtime/worker/time/window_table.hpp"

namespace troupe::application_support {

result<std::vector<open_window>> read_open_windows(admin_client& admin, const std::string& actor,
                                                   const handler_traits& traits, const std::optional<std::string>& key,
                                                   troupe::read_options options) {
  options.store = worker::open_windows_store;
  auto bound = [&](std::string_view start) { return key ? std::optional{worker::sized(*key, start)} : std::nullopt; };
  auto rows = actor_calls{admin.access()}.scan(actor, bound(""), bound("\xFF"), options);
  if (!rows)
    return fail(std::move(rows));
  std::vector<open_window> windows;
  for (const auto& [entry, value] : *rows) {
    const auto row_key = worker::window_key_in(entry);
    const auto row = worker::parse_window({row_key, value});
    windows.push_back(
        {std::string{row.key}, row.start_ms, row.end_ms, entry.substr(row_key.size()),
         std::string{traits.windows_show_results ? row.value.substr(0, row.value.find('\n')) : row.value}});
  }
  std::ranges::sort(windows);
  return windows;
}

} // namespace troupe::application_support
