#include "cli/topic/discard_prompt.hpp"

#include "cli/common/confirmation.hpp"
#include "runtime/base/text.hpp"

namespace troupe::command {

bool discard_prompt::allows(const streams& to, const std::function<operations::discard_list()>& find,
                            admin_client* cluster) const {
  auto warnings = is_json ? operations::discard_list{} : find();
  for (const auto& warning : warnings)
    to.err << "warning: " << printable(warning) << '\n';
  const std::string question = "Type yes to continue: ";
  if (warnings.empty() || is_confirmed || is_dry_run || !is_typed_on_terminal()
      || (cluster != nullptr ? ask_for_yes(to, *cluster, question) : ask_for_yes(to, question)))
    return true;
  report(to, "not confirmed, so this change was not made; --yes skips the question");
  return false;
}

bool discard_prompt::allows(const streams& to, admin_client& client, const admin_client::resource& of,
                            const admin_client::config_changes& changes) const {
  auto find = [&] { return operations::valid_config_discards(client, of, changes); };
  return allows(to, find, &client);
}

json discard_prompt::preview(admin_client& client, const std::function<operations::discard_list()>& find) const {
  if (!is_json || !is_dry_run)
    return json::object();
  return {{"cluster_id", cluster_id_of(client)}, {"warnings", find()}};
}

void add_discard_confirmation(CLI::App& app, bool& is_confirmed) {
  app.add_flag("-y,--yes", is_confirmed, "Do not ask on a terminal before data is discarded");
}

} // namespace troupe::command
