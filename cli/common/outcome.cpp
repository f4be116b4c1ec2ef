#include "cli/common/outcome.hpp"

#include "runtime/base/text.hpp"

#include <cerrno>
#include <cstring>
#include <ostream>

namespace troupe::command {

std::string sentence_of(const error& problem) { return problem.detail.empty() ? problem.message() : problem.detail; }

int report(const streams& to, const std::string& sentence) {
  to.out.flush();
  to.err << "troupe: " << printable(sentence) << std::endl;
  return exit_failed;
}

int report(const streams& to, const error& problem) {
  auto is_refused = problem == errc::io_error && problem.detail.ends_with(std::strerror(ECONNREFUSED));
  return report(to,
                sentence_of(problem)
                    + (is_refused ? "; specify another broker with --server, or start one with `troupe node`" : ""));
}

int report_usage(const streams& to, const error& problem) {
  report(to, problem);
  return exit_usage;
}

} // namespace troupe::command
