#include "runtime/worker/state/run_id.hpp"

#include <iomanip>
#include <sstream>

namespace troupe::worker {

namespace {

constexpr std::string_view run_table = "__troupe.run";
constexpr std::string_view run_key = "id";
constexpr int run_id_digits = 16;

} // namespace

std::optional<std::string> find_run_id(state_store& stores) {
  const auto* row = stores.table(run_table).find(run_key);
  return row != nullptr ? std::optional{*row} : std::nullopt;
}

result<void> ensure_run_id(state_store& stores, std::uint64_t random) {
  if (find_run_id(stores))
    return {};
  std::ostringstream id;
  id << std::hex << std::setfill('0') << std::setw(run_id_digits) << random;
  return stores.table(run_table).set(run_key, id.str()).transform([&] { stores.accept(); });
}

bool has_handler_state(state_store& stores) { return stores.size_bytes() > stores.table(run_table).size_bytes(); }

} // namespace troupe::worker
