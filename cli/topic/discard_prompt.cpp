#include "cli/topic/discard_prompt.hpp"

#include "cli/common/confirmation.hpp"
#include "runtime/base/text.hpp"

namespace troupe::command {

namespace {

constexpr auto discard_question = "Type yes to continue: ";

void print_discards(const streams& to, const operations::discard_list& warnings) {
  for (const auto& warning : warnings)
    to.err << "warning: " << printable(warning) << '\n';
}

} // namespace

bool discard_prompt::allows(const streams& to, const std::function<operations::discard_list()>& find,
                            admin_client* cluster) const {
  auto warnings = is_json ? operations::discard_list{} : find();
  print_discards(to, warnings);
  if (warnings.empty() || is_confirmed || is_dry_run || !is_typed_on_terminal()
      || confirm_plan(to, cluster, warnings, find, discard_question))
    return true;
  report(to, "not confirmed, so this change was not made; --yes skips the question");
  return false;
}

bool discard_prompt::allows_alteration(const streams& to, const operations::discard_list& warnings,
                                       admin_client& cluster,
                                       const std::function<operations::discard_list()>& recheck) const {
  return allows_risk(to, "discards data", warnings, cluster, recheck);
}

bool discard_prompt::allows_risk(const streams& to, std::string_view effect, const operations::discard_list& warnings,
                                 admin_client& cluster,
                                 const std::function<operations::discard_list()>& recheck) const {
  const auto needs_answer = !warnings.empty() && !is_confirmed && !is_dry_run;
  if (!is_json || needs_answer)
    print_discards(to, warnings);
  auto is_accepted = [&] {
    return recheck ? confirm_plan(to, &cluster, recheck(), recheck, discard_question)
                   : ask_for_yes(to, cluster, discard_question);
  };
  if (!needs_answer || (!is_json && is_typed_on_terminal() && is_accepted()))
    return true;
  report(to, "this change " + std::string{effect} + ", so it was not made; confirm it on a terminal or with --yes");
  return false;
}

json discard_prompt::preview(admin_client& client, const std::function<operations::discard_list()>& find) const {
  if (!is_json || !is_dry_run)
    return json::object();
  return {{"cluster_id", cluster_id_of(client)}, {"warnings", find()}};
}

void add_discard_confirmation(CLI::App& app, bool& is_confirmed) {
  app.add_flag("-y,--yes", is_confirmed, "Do not ask on a terminal before data is discarded");
}

void add_alteration_confirmation(CLI::App& app, bool& is_confirmed) {
  app.add_flag("-y,--yes", is_confirmed, "Make changes that discard data without asking");
}

} // namespace troupe::command
