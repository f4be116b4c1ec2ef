#include "cli/config/backup_notes.hpp"

#include "config/node/broker_settings.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/metadata/configs/tier_config.hpp"

namespace troupe::command {

config::mistakes notes_on_missing_backups(const config::topology& file) {
  const auto with_store = std::ranges::find_if(file.nodes, [](const auto& one) { return !one.object_store.empty(); });
  if (with_store == file.nodes.end())
    return {};
  const auto defaults = metadata::topic_defaults::make(broker_settings_of(*with_store));
  if (!defaults)
    return {};
  std::vector<std::string> names;
  for (const auto& topic : file.topics) {
    const auto options = defaults->resolve({topic.options.begin(), topic.options.end()});
    const auto kind = metadata::wanted_tier(options, topic.name, metadata::tier_kind::none);
    if (kind == metadata::tier_kind::none || options.remote_copy_disable)
      names.push_back(topic.name);
  }
  if (names.empty())
    return {};
  const auto first = file.topic_places.find(names.front());
  return {{.where = first == file.topic_places.end() ? config::place{} : first->second.entry,
           .what = (names.size() == 1 ? "topic '" + names.front() + "' has"
                                      : "topics '" + strings::join(names, "', '") + "' have")
                   + " no backup in the object store",
           .hint = "remote.log.copy.disable = true stops a topic's uploads; remove it from those whose records matter",
           .is_note = true}};
}

} // namespace troupe::command
