#include "cli/link/link_report.hpp"

#include "cli/common/progress.hpp"
#include "runtime/base/text.hpp"

#include <ostream>

namespace troupe::command {

void report_link_problems(const streams& to, const std::vector<mirror::problem>& problems) {
  constexpr std::size_t repeats_max = 10;
  std::map<std::string, std::size_t> counts;
  for (const auto& problem : problems)
    if (++counts[problem.message] <= repeats_max)
      report(to, problem.text());
  for (const auto& [message, count] : counts)
    if (count > repeats_max)
      report(to, operations::counted(count - repeats_max, "more topic") + ": " + message);
}

std::string link_subject(const link_arguments& arguments, std::size_t topics) {
  return (arguments.topics.empty() ? "" : operations::counted(topics, "topic") + " of ") + "link '" + arguments.name
         + "'";
}

void print_link_result(const link_arguments& arguments, const streams& to, std::string_view action, bool is_done,
                       const std::string& text, const json& more) {
  json line{{"name", arguments.name}, {"action", action}, {"done", is_done}};
  line.update(more);
  if (arguments.is_json)
    to.out << to_line(line);
  else if (!text.empty())
    to.out << printable(text) << '\n';
}

} // namespace troupe::command
