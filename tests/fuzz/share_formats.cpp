// The peer messages, stored runs and durations of share groups. group_records.cpp covers their records.
#include "runtime/share/delivery_window.hpp"
#include "runtime/share/peer_messages.hpp"
#include <troupe/check.hpp>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  const std::string input{std::string_view{reinterpret_cast<const char*>(data), size}};
  if (auto message = share::decode_peer_message(input))
    CHECK(share::decode_peer_message(share::encode(*message).view()).value() == *message);
  CHECK(metadata::parse_start_age("by_duration:" + input).value_or(0) >= 0);
  const metadata::share_config config;
  share::delivery_counts counts;
  const share::window_context context{config, 0, 1, 0, counts};
  coordinator::share_state given{.start = offset{0}, .runs = input};
  if (const auto cut = input.find("snapshot"); cut != input.npos)
    given = {.start = offset{0}, .runs = input.substr(0, cut), .snapshot = input.substr(cut + 8)};
  if (auto window = share::delivery_window::restore(given, context)) {
    coordinator::share_state first;
    coordinator::share_state second;
    window->advance(context);
    window->store(first);
    share::delivery_window::restore(first, context).value().store(second);
    CHECK(first == second || given.snapshot); // without its snapshot, the state has other totals
    first.snapshot = window->take_snapshot();
    window->check_invariants();
    window->store(first);
    CHECK(share::delivery_window::restore(first, context).has_value() || first.snapshot == "");
  }
  return 0;
}
