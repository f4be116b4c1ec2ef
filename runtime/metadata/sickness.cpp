#include "runtime/metadata/sickness.hpp"

#include <algorithm>

namespace troupe::metadata {

namespace {

struct sickness_words {
  std::string_view name;
  std::string_view summary;
};

sickness_words words_of(sickness_cause cause) {
  switch (cause) {
  case sickness_cause::none:
    return {"none", "healthy"};
  case sickness_cause::full_disk:
    return {"full_disk", "the disk is full"};
  case sickness_cause::slow_disk:
    return {"slow_disk", "the disk is slow"};
  case sickness_cause::hung_disk:
    return {"hung_disk", "the disk does not respond"};
  case sickness_cause::stale_metadata:
    return {"stale_metadata", "the metadata is stale"};
  case sickness_cause::network:
    return {"network", "the network is faulty"};
  case sickness_cause::clock:
    return {"clock", "the clock is wrong"};
  }
  return {"unknown", "unknown cause"};
}

} // namespace

std::string_view cause_name(sickness_cause cause) { return words_of(cause).name; }

std::string sickness_text(const sickness& what) {
  std::string text{words_of(what.cause).summary};
  if (!what.detail.empty())
    text += ": " + what.detail;
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < 0x20 || c == 0x7f; }, '?');
  return text;
}

} // namespace troupe::metadata
