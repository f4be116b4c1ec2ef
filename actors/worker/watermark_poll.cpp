#include "actors/worker/watermark_poll.hpp"

#include "actors/supervision/supervisor.hpp"
#include "actors/worker/input_progress.hpp"

namespace troupe::worker {

namespace {

constexpr std::chrono::milliseconds watermark_poll_interval{200};

} // namespace

void watermark_poll::start() {
  supervision::run_after(self_, watermark_poll_interval, [this] { poll(); });
}

void watermark_poll::poll() {
  const auto is_retry = image_ != nullptr;
  image_ = owner_.image_if_needed();
  if (!image_)
    return start();
  list_commits(self_, *actor_, is_retry, [this](const std::optional<client::offset_map>& commits) {
    if (commits)
      on_commits(*commits);
    else
      finish({});
  });
}

void watermark_poll::finish(const watermark_found& found) {
  owner_.on_found(found);
  start();
}

/// The repartition topic's end includes open transactions, because committed records may lie behind them.
void watermark_poll::on_commits(const client::offset_map& commits) {
  const auto& topics = actor_->definition.inputs;
  list_ends({topics.begin(), topics.end() - 1}, true, [this, commits](const std::optional<end_offsets>& inputs) {
    if (!inputs)
      return finish({});
    const auto is_read = std::ranges::none_of(*inputs, [&](const auto& end) { return has_unread_input(commits, end); });
    list_ends({actor_->definition.inputs.back()}, false,
              [this, is_read, time_ms = shared_watermark_ms(commits, *inputs)](std::optional<end_offsets> ends) {
                image_ = nullptr;
                finish({time_ms, std::move(ends).value_or(end_offsets{}), is_read});
              });
  });
}

void watermark_poll::list_ends(const std::vector<std::string>& topics, bool read_committed, const ends_callback& done) {
  const end_query query{all_partitions_of(*image_, topics), read_committed};
  worker::list_ends(self_, *actor_->cluster, *image_, query,
                    [done, count = query.partitions.size()](const end_offsets& ends) {
                      done(ends.size() == count ? std::optional{ends} : std::nullopt);
                    });
}

} // namespace troupe::worker
