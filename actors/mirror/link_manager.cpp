// Starts and stops a broker's link actors as the metadata require, and checks new sources.
#include "actors/interface/controller_messages.hpp"
#include "actors/mirror/source_probe.hpp"
#include "actors/supervision/supervisor.hpp"
#include "actors/supervision/tree.hpp"
#include "runtime/metadata/link_queries.hpp"
#include "runtime/mirror/link_board.hpp"

namespace troupe::mirror {

namespace {

constexpr std::size_t source_probes_max = 16;

class link_manager final : public caf::event_based_actor {
public:
  link_manager(caf::actor_config& config, link_environment environment)
      : caf::event_based_actor(config), environment_(std::move(environment)) {}

  const char* name() const override { return "link_manager"; }

  caf::behavior make_behavior() override {
    children_.log_to(environment_.supervision);
    set_down_handler([this](caf::down_msg& down) { children_.on_down(down); });
    send(environment_.views, view_subscription{caf::actor_cast<view_subscriber>(this)});
    return {
        [this](const view_update& m) { on_image(m.view->image); },
        [this](controller_request& m) { on_request(std::move(m)); },
        [](posted_job& m) { m.run(); },
    };
  }

  void on_exit() override {
    children_.abandon();
    probes_.clear();
    environment_ = {};
  }

private:
  using children = std::map<std::string, supervision::child_id>;
  using spawner = caf::actor (*)(caf::actor_system&, link_environment, std::string);

  void on_image(metadata::image_ptr image) {
    image_ = std::move(image);
    environment_.board->set_image(image_);
    adjust(fetchers_, supervision::tree::link_fetcher, spawn_link_fetcher, [](const std::string&) { return true; });
    adjust(coordinators_, supervision::tree::link_coordinator, spawn_link_coordinator,
           [this](const std::string& link) { return coordinator_of_link(*image_, link) == environment_.self; });
  }

  void adjust(children& running, const supervision::child_spec& spec, spawner start,
              const std::function<bool(const std::string&)>& is_wanted) {
    std::erase_if(running, [&](const auto& one) {
      auto is_over = !image_->find_link(one.first) || !is_wanted(one.first);
      if (is_over)
        children_.remove(one.second);
      return is_over;
    });
    for (const auto& entry : image_->links())
      if (const auto& link = entry.first; !running.contains(link) && is_wanted(link))
        running[link] =
            children_.add(spec, {link, [this, start, link] { return start(system(), environment_, link); }});
  }

  void on_request(controller_request request) {
    auto& what = std::get<metadata::alter_link>(request.what);
    const auto* known = image_->find_link(what.name);
    auto keeps_source = known && known->settings.source == what.settings.source
                        && known->settings.source_config == what.settings.source_config;
    if (keeps_source) // so that a link can be changed while its source is down
      what.source = known->source;
    if (keeps_source || what.action > metadata::link_action::alter)
      return send(environment_.controller, std::move(request));
    if (probes_.size() >= source_probes_max)
      return send(request.reply_to, controller_reply{request.tag, errc::busy, {}, {}});
    auto settings = what.settings;
    auto id = ++last_probe_;
    probes_.try_emplace(
        id, address(), environment_, settings, [this, id, request](result<metadata::link_source> found) mutable {
          probes_.erase(id);
          if (!found)
            return send(request.reply_to,
                        controller_reply{request.tag, errc::none, metadata::link_reply{found.error()}, {}});
          std::get<metadata::alter_link>(request.what).source = std::move(*found);
          send(environment_.controller, std::move(request));
        });
  }

  link_environment environment_;
  supervision::supervisor children_{this, supervision::tree::link_manager.name};
  metadata::image_ptr image_ = metadata::metadata_image::empty();
  children fetchers_;
  children coordinators_;
  std::map<std::uint64_t, source_probe> probes_;
  std::uint64_t last_probe_ = 0;
};

} // namespace

caf::actor spawn_link_manager(caf::actor_system& system, link_environment environment) {
  return system.spawn<link_manager>(std::move(environment));
}

} // namespace troupe::mirror
