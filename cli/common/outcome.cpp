#include "cli/common/outcome.hpp"

#include "cli/config/container.hpp"
#include "runtime/base/text.hpp"

#include <cerrno>
#include <cstring>
#include <ostream>

namespace troupe::command {

int report(const streams& to, const std::string& sentence) {
  to.out.flush();
  to.err << "troupe: " << printable(sentence) << std::endl;
  return exit_failed;
}

int report(const streams& to, const error& problem) {
  auto is_refused = problem == errc::io_error && problem.detail.ends_with(std::strerror(ECONNREFUSED));
  if (is_refused && problem.detail.find("at the source: ") != std::string::npos)
    return report(to,
                  problem.detail + "; check that the source is running, or name another of its brokers with --source");
  if (is_refused && !image_config_file().empty())
    return report(to,
                  problem.detail
                      + "; the node is not running, or advertises an address that works only outside this container: "
                        "add a second listener to KAFKA_ADVERTISED_LISTENERS, and name it with --server");
  return report(to,
                operations::sentence_of(problem)
                    + (is_refused ? "; specify another broker with --server, or start one with `troupe node`" : ""));
}

int report_usage(const streams& to, const error& problem) {
  report(to, problem);
  return exit_usage;
}

} // namespace troupe::command
