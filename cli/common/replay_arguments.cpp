#include "cli/common/replay_arguments.hpp"

#include "cli/common/interruption.hpp"
#include "runtime/schema_client/record_filter.hpp"

namespace troupe::command {

std::string condition_problem(const std::string& text) {
  const auto condition = schema_client::field_condition::parse(text);
  return condition ? "" : condition.error().detail;
}

void replay_arguments::add_to(CLI::App& replay) {
  replay.add_flag("--dry-run", options.only_checks, "Count the letters without sending them");
  replay
      .add_option_function<std::string>(
          "--key", [this](const std::string& key) { options.key = key; }, "Only letters with this key")
      ->type_name("KEY");
  replay
      .add_option("--where", options.conditions,
                  "Only JSON letters with such a field, as in 'total>100'; may be repeated")
      ->check(condition_problem)
      ->type_name("CONDITION")
      ->allow_extra_args(false);
  replay.add_option("--count", options.count, "Send at most this many letters")->check(non_negative())->type_name("N");
}

result<operations::replay_report> run_replay(
    const replay_arguments& arguments, const streams& to, admin_client& admin,
    result<operations::replay_report> (*replay)(admin_client&, const std::string&, const operations::replay_options&)) {
  const interruption interrupted;
  auto options = arguments.options;
  options.is_cancelled = [&] { return interrupted.has_come(); };
  auto done = replay(admin, arguments.name, options);
  if (!done)
    return done;
  for (const auto& warning : done->warnings)
    report(to, warning);
  if (interrupted.has_come())
    return fail(errc::shutting_down, "the replay was interrupted; run it again to send the remaining letters");
  return done;
}

} // namespace troupe::command
