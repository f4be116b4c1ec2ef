#include "runtime/mirror/fault_text.hpp"

namespace troupe::mirror {

std::string explain(const metadata::mirror_failure& failure) {
  using enum metadata::mirror_fault;
  auto from = std::to_string(failure.from.value());
  switch (failure.fault) {
  case diverged:
    return "the source has other records than the mirror"
           + (failure.from < offset{0} ? "" : " from offset " + from + " on");
  case records_lost:
    return "the source deleted offsets " + from + " to " + std::to_string(failure.until.value() - 1)
           + " before they were copied";
  case source_behind:
    return "the source's log ends at offset " + from + ", below the mirror's";
  case old_format:
    return "the records at offset " + from + " have message format 0 or 1";
  case too_large:
    return "the batch at offset " + from + " is too large to store";
  case stale:
    return "the mirror was behind for longer than delete.retention.ms, and the link cannot replace the tombstones or "
           "transaction markers that it may have missed";
  default:
    return "fault " + std::to_string(static_cast<int>(failure.fault));
  }
}

} // namespace troupe::mirror
