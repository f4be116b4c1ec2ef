#include "actors/operations/link/link_poller.hpp"

#include "actors/admin_client/tier_admin.hpp"
#include "config/text/quantity.hpp"
#include "runtime/metadata/link_settings.hpp"

namespace troupe::operations {

link_poller::link_poller(admin_client& admin, link_selection link, std::int64_t give_up_ms, observer on_wait)
    : admin_(admin), link_(std::move(link)), give_up_ms_(give_up_ms), on_wait_(std::move(on_wait)),
      timer_(&admin, give_up_ms) {}

result<void> link_poller::await(const std::function<bool(const mirror::link_status&)>& is_done) {
  for (;;) {
    auto asked_at_ms = timer_.elapsed_ms();
    auto read = admin_requests::describe_link(admin_, link_.name, link_.patterns);
    if (read) {
      status_ = std::move(*read);
      read_at_ms_ = asked_at_ms;
      if (is_done(status_))
        return {};
    } else if (!admin_requests::is_unavailable(read.error()) || read_at_ms_ < 0 || has_timed_out()) {
      return fail(std::move(read));
    }
    if (has_timed_out())
      return fail(errc::timed_out, "gave up after " + config::format_duration(give_up_ms_) + ' ' + awaited_
                                       + (2 * status_.link.settings.sync_interval_ms >= give_up_ms_
                                              ? "; the link's --sync-interval is "
                                                    + config::format_duration(status_.link.settings.sync_interval_ms)
                                              : ""));
    if (on_wait_)
      on_wait_(awaited_);
    timer_.pause(std::clamp<std::int64_t>(status_.link.settings.sync_interval_ms / 4, 50, 1000));
  }
}

result<void> link_poller::await_round() {
  return await([this, called_at_ms = timer_.elapsed_ms()](const mirror::link_status& now) {
    return now.link.sync && read_at_ms_ - now.link.sync->age_ms > called_at_ms;
  });
}

result<void> check_link_selection(const mirror::link_status& status, const std::vector<std::string>& patterns) {
  for (const auto& pattern : patterns) {
    const metadata::name_filter filter{{pattern}};
    if (std::ranges::none_of(status.topics, [&](const auto& topic) { return filter.matches(topic.name); }))
      return fail(errc::not_found,
                  "link " + status.link.name + " has no topic whose whole name matches '" + pattern + "'");
  }
  return {};
}

result<mirror::link_status> read_link(admin_client& admin, const link_selection& link) {
  auto status = admin_requests::describe_link(admin, link.name, link.patterns);
  if (auto selected = status ? check_link_selection(*status, link.patterns) : result<void>{}; !selected)
    return fail(std::move(selected));
  return status;
}

mirror::link_status first_round_of(admin_client& admin, const link_selection& link) {
  link_poller watch{admin, link, 5'000};
  if (!watch.await([](const mirror::link_status& now) { return now.link.sync.has_value(); }))
    return {};
  auto status = watch.status();
  std::erase_if(status.problems, [](const mirror::problem& one) { return !one.has_failed; });
  return status;
}

} // namespace troupe::operations
