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

// The exit statuses of a shell, `timeout` or `env` that cannot start its program.
constexpr int status_not_executable = 126;
constexpr int status_not_found = 127;
constexpr int missing_program_runs_max = 3;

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

std::vector<std::string> job_variables(const client::acquired_record& job) {
  return {"TROUPE_JOB_TOPIC=" + std::string{job.batch.topic()},
          "TROUPE_JOB_PARTITION=" + std::to_string(job.batch.partition().value()),
          "TROUPE_JOB_OFFSET=" + std::to_string(job.record->offset.value()),
          "TROUPE_JOB_DELIVERY=" + std::to_string(job.delivery_count)};
}

} // namespace

job_pool::job_pool(std::vector<std::string> command, const job_options& options)
    : command_(std::move(command)), schedule_(options),
      status_(find_job_program(command_.front()).map([this](const std::string& path) { command_.front() = path; })) {}

void job_pool::add(const client::acquired_record& record, std::string input) {
  schedule_.add({record.id,
                 "offset " + std::to_string(record.record->offset.value()) + " of " + record.batch.topic() + '-'
                     + std::to_string(record.batch.partition().value()),
                 record.delivery_count, record.lock_lost, job_variables(record), std::move(input)});
}

void job_pool::on_ended(std::uint64_t id, const result<int>& wait_status, std::int64_t now_ms) {
  using outcome = job_schedule::outcome;
  if (!wait_status) {
    status_ = tl::unexpected{wait_status.error()};
    return schedule_.ended(id, outcome::failed, "could not be started", now_ms);
  }
  const auto code = WIFEXITED(*wait_status) ? WEXITSTATUS(*wait_status) : -1;
  const auto cause = code >= 0 ? "exited with " + std::to_string(code)
                               : "was killed by signal " + std::to_string(WTERMSIG(*wait_status));
  const auto how = code == 0 ? outcome::succeeded : code == EX_DATAERR ? outcome::rejected : outcome::failed;
  has_command_run_ |= code != status_not_executable && code != status_not_found;
  if (!has_command_run_ && ++missing_program_runs_ >= missing_program_runs_max && running_.empty())
    status_ = fail(errc::not_found, "cannot run the command: every run " + cause
                                        + ", which means that a program is missing or not executable");
  if (how == outcome::failed && (is_closed_pipe(STDOUT_FILENO) || is_closed_pipe(STDERR_FILENO)))
    status_ = fail(errc::io_error, "cannot run the command: its output is a closed pipe");
  schedule_.ended(id, how, cause, now_ms);
}

job_effects job_pool::advance(std::int64_t now_ms, const std::function<void()>& on_end) {
  for (auto next = running_.begin(); next != running_.end();)
    if (auto job = next++; job->second.wait_status.wait_for(std::chrono::seconds{0}) == std::future_status::ready) {
      const auto ended = running_.extract(job);
      on_ended(ended.key(), ended.mapped().wait_status.get(), now_ms);
    }
  if (!status_)
    schedule_.enter(job_schedule::phase::stopping);
  auto effects = schedule_.advance(now_ms);
  for (const auto id : effects.stops)
    running_.at(id).thread.request_stop();
  for (auto& job : std::exchange(effects.starts, {})) {
    std::packaged_task<result<int>(const std::stop_token&)> run{
        std::bind_front(run_with_input, command_, std::move(job.variables), std::move(job.input))};
    auto& started = running_[job.id];
    started.wait_status = run.get_future();
    started.thread = std::jthread{[task = std::move(run), on_end](const std::stop_token& stop) mutable {
      task(stop);
      on_end();
    }};
  }
  return effects;
}

} // namespace troupe::command
