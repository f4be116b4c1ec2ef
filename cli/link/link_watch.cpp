#include "cli/link/link_watch.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "config/text/quantity.hpp"
#include "runtime/base/option_check.hpp"
#include "runtime/base/text.hpp"
#include "runtime/metadata/link_settings.hpp"

namespace troupe::command {

link_watch::link_watch(admin_client& admin, const link_arguments& arguments, std::ostream& err)
    : admin_(admin), arguments_(arguments), shown_(err, arguments.shows_progress),
      deadline_ms_(monotonic_ms(admin_) + std::min(arguments.give_up_ms, 365 * day_ms)) {}

result<void> link_watch::await(const std::function<bool(const links::link_status&)>& is_done) {
  for (;;) {
    auto asked_at_ms = monotonic_ms(admin_);
    auto read = describe_link(admin_, arguments_.name, arguments_.topics);
    if (read) {
      status_ = std::move(*read);
      read_at_ms_ = asked_at_ms;
      if (is_done(status_))
        return {};
    } else if (!is_unavailable(read.error()) || read_at_ms_ == 0 || has_timed_out()) {
      return fail(std::move(read));
    }
    if (has_timed_out())
      return fail(errc::timed_out, "gave up after " + config::format_duration(arguments_.give_up_ms) + ' ' + awaited_
                                       + (2 * status_.link.settings.sync_interval_ms >= arguments_.give_up_ms
                                              ? "; the link's --sync-interval is "
                                                    + config::format_duration(status_.link.settings.sync_interval_ms)
                                              : ""));
    shown_.show([&] { return printable(awaited_); });
    auto pause_ms = std::clamp<std::int64_t>(status_.link.settings.sync_interval_ms / 4, 50, 1000);
    sleep_ms(admin_, std::min(pause_ms, deadline_ms_ - monotonic_ms(admin_)));
  }
}

result<void> link_watch::await_round() {
  return await([this, called_at_ms = monotonic_ms(admin_)](const links::link_status& now) {
    return now.link.sync && read_at_ms_ - now.link.sync->age_ms > called_at_ms;
  });
}

result<void> check_link_selection(const links::link_status& status, const std::vector<std::string>& patterns) {
  for (const auto& pattern : patterns) {
    const metadata::name_filter filter{{pattern}};
    if (std::ranges::none_of(status.topics, [&](const auto& topic) { return filter.matches(topic.name); }))
      return fail(errc::not_found,
                  "link " + status.link.name + " has no topic whose whole name matches '" + pattern + "'");
  }
  return {};
}

result<links::link_status> read_link(admin_client& admin, const link_arguments& arguments) {
  auto status = describe_link(admin, arguments.name, arguments.topics);
  if (auto selected = status ? check_link_selection(*status, arguments.topics) : result<void>{}; !selected)
    return fail(std::move(selected));
  return status;
}

} // namespace troupe::command
