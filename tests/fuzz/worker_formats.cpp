// Commit metadata and worker reports: whatever is read can be written and read again unchanged.
#include "runtime/base/check.hpp"
#include "runtime/worker/changelog_mark.hpp"
#include "runtime/worker/crash_mark.hpp"
#include "runtime/worker/report.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe;
  const std::string text{reinterpret_cast<const char*>(data), size};
  auto mark = worker::parse_crash_mark(text);
  CHECK(worker::parse_crash_mark(to_words(mark)) == mark);
  const client::offset_map commit{{{}, {offset{0}, no_leader_epoch, text}}};
  CHECK(!worker::has_lost_changelog({}, commit) || worker::marked_changelog_end({}, commit) == offset{0});
  if (auto report = worker::decode_report(text))
    CHECK(worker::decode_report(encode_report(*report)).value() == *report);
  return 0;
}
