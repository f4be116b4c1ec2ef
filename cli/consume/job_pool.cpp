#include "cli/consume/job_pool.hpp"

#include "cli/up/child_process.hpp"
#include "config/text/variables.hpp"
#include "runtime/base/strings.hpp"

#include <filesystem>

#include <poll.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

namespace troupe::command {

namespace {

bool is_closed_pipe(int descriptor) {
  pollfd output{descriptor, 0, 0};
  return ::poll(&output, 1, 0) > 0 && (output.revents & (POLLERR | POLLHUP)) != 0;
}

result<std::string> find_job_program(const std::string& name) {
  const auto has_directory = name.find('/') != name.npos;
  const auto directories = has_directory ? "" : config::environment_variable("PATH").value_or("/usr/bin:/bin");
  std::error_code ignored;
  for (auto directory : strings::split(directories, ':'))
    if (auto path = std::filesystem::path{directory} / name;
        is_regular_file(path, ignored) && ::access(path.c_str(), X_OK) == 0)
      return path.string();
  return fail(errc::not_found, "cannot run '" + name + "': "
                                   + (has_directory ? "it is not an executable file" : "PATH has no such program"));
}

std::vector<std::string> job_variables(const queue_job& job) {
  return {"TROUPE_JOB_TOPIC=" + job.topic, "TROUPE_JOB_PARTITION=" + std::to_string(job.partition.value()),
          "TROUPE_JOB_OFFSET=" + std::to_string(job.at.value()), "TROUPE_JOB_DELIVERY=" + std::to_string(job.attempt)};
}

} // namespace

job_pool::job_pool(std::vector<std::string> command, const job_options& options)
    : command_(std::move(command)), schedule_(options),
      status_(
          find_job_program(command_.front()).transform([this](const std::string& path) { command_.front() = path; })) {}

void job_pool::add(client::acquired_record record, std::string input) {
  const auto at = std::exchange(record.record, {})->offset;
  const auto batch = std::exchange(record.batch, {}); // a job that waits must not keep it in memory
  schedule_.add({std::move(record), std::string{batch.topic()}, batch.partition(), at, std::move(input)});
}

void job_pool::on_ended(std::uint64_t id, const result<int>& wait_status, std::int64_t now_ms) {
  using outcome = job_schedule::outcome;
  const auto code = wait_status && WIFEXITED(*wait_status) ? WEXITSTATUS(*wait_status) : -1;
  const auto how = code == 0 ? outcome::succeeded : code == EX_DATAERR ? outcome::rejected : outcome::failed;
  if (!wait_status)
    status_ = std::unexpected{wait_status.error()};
  else if (how == outcome::failed && (is_closed_pipe(STDOUT_FILENO) || is_closed_pipe(STDERR_FILENO)))
    status_ = fail(errc::io_error, "cannot run the command: its output is a closed pipe");
  if (!status_)
    schedule_.enter(job_schedule::phase::stopping);
  schedule_.ended(id, how,
                  !wait_status               ? "could not be started"
                  : code >= 0                ? "exited with " + std::to_string(code)
                  : WIFSTOPPED(*wait_status) ? "tried to use the terminal"
                                             : "was killed by signal " + std::to_string(WTERMSIG(*wait_status)),
                  now_ms);
}

job_effects job_pool::advance(std::int64_t now_ms, const std::function<void()>& on_end) {
  for (auto next = running_.begin(); next != running_.end();)
    if (auto job = next++; job->second.wait_status.wait_for(std::chrono::seconds{0}) == std::future_status::ready) {
      const auto ended = running_.extract(job);
      on_ended(ended.key(), ended.mapped().wait_status.get(), now_ms);
    }
  auto effects = schedule_.advance(now_ms);
  for (const auto id : effects.stops)
    running_.at(id).thread.request_stop();
  for (auto& job : std::exchange(effects.starts, {})) {
    std::packaged_task<result<int>(const std::stop_token&)> run{
        std::bind_front(run_with_input, command_, job_variables(job), std::move(job.input))};
    auto& started = running_[job.record.id];
    started.wait_status = run.get_future();
    started.thread = std::jthread{[task = std::move(run), on_end](const std::stop_token& stop) mutable {
      task(stop);
      on_end();
    }};
  }
  return effects;
}

} // namespace troupe::command
