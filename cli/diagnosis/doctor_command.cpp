// troupe doctor
#include "cli/commands.hpp"
#include "cli/common/progress.hpp"
#include "cli/common/text_table.hpp"
#include "cli/config/cluster_file.hpp"
#include "cli/config/host_check.hpp"
#include "cli/diagnosis/host_diagnosis.hpp"
#include "cli/topology/file_arguments.hpp"

namespace troupe::command {

namespace {

struct doctor_arguments {
  std::string file;
  config::topology_request request;
  bool is_strict = false;
  bool is_json = false;
};

int run_doctor(const doctor_arguments& arguments, const streams& to) {
  auto file = load_cluster_file(arguments.file, with_environment(arguments.request));
  if (!file) {
    report(to, file.error());
    return exit_usage;
  }
  auto nodes = nodes_of_this_host(*file);
  if (nodes.empty())
    return report_usage(to, {errc::invalid_argument, "choose this host's node with --name: " + file->names()});
  report_warnings(to, *file);
  auto found = diagnose_host(nodes);
  text_table table;
  table.row({"CHECK", "RESULT", "DETAILS"});
  std::string lines;
  for (const auto& one : found) {
    table.row({one.check, one.level_name(), one.message});
    lines += to_line(one.as_json());
  }
  auto errors = std::ranges::count(found, diagnosis_level::error, &diagnosis::level);
  auto warnings = std::ranges::count(found, diagnosis_level::warning, &diagnosis::level);
  to.out << (arguments.is_json ? lines
                               : table.str() + operations::counted(errors, "error") + ", "
                                     + operations::counted(warnings, "warning") + ".\n");
  return errors > 0 || (arguments.is_strict && warnings > 0) ? exit_failed : exit_done;
}

} // namespace

void add_doctor_command(CLI::App& app, invocation& chosen) {
  auto arguments = std::make_shared<doctor_arguments>();
  arguments->request.selects_node = true;
  auto* doctor = add_command(app, "doctor",
                             "Check this host's disks, limits, clock and ports. Run it as the node's user, with the "
                             "arguments of `troupe node`. The node may be running. Fails if it finds an error.",
                             "  troupe doctor /etc/troupe/troupe.toml\n");
  add_node_options(*doctor, arguments->file, arguments->request);
  doctor->add_flag("--strict", arguments->is_strict, "Also fail on a warning");
  add_json_flag(*doctor, arguments->is_json, "Print one JSON object per finding");
  doctor->callback(
      [arguments, &chosen] { chosen = [arguments](const streams& to) { return run_doctor(*arguments, to); }; });
}

} // namespace troupe::command
