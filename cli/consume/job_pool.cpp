#include "cli/consume/job_pool.hpp"

#include "cli/up/child_process.hpp"
#include "config/text/variables.hpp"
#include "runtime/base/strings.hpp"

#include <filesystem>

#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

namespace troupe::command {

namespace {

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

job_pool::job_pool(std::vector<std::string> command, std::size_t parallel, warning_sink warn)
    : command_(std::move(command)), parallel_(parallel), warn_(std::move(warn)),
      status_(find_job_program(command_.front()).map([this](const std::string& path) { command_.front() = path; })) {}

void job_pool::add(const client::acquired_record& record, std::string input) {
  waiting_.emplace_back(record, std::move(input));
}

client::acknowledge_type job_pool::verdict_of(const client::acquired_record& record, const result<int>& wait_status) {
  if (!wait_status) {
    status_ = tl::unexpected{wait_status.error()};
    return client::acknowledge_type::release;
  }
  const auto code = *wait_status;
  if (code == 0)
    return client::acknowledge_type::accept;
  const auto is_rejected = WIFEXITED(code) && WEXITSTATUS(code) == EX_DATAERR;
  warn_("offset " + std::to_string(record.record->offset.value()) + " of " + std::string{record.batch.topic()} + '-'
        + std::to_string(record.batch.partition().value()) + ", delivery " + std::to_string(record.delivery_count)
        + ": the command "
        + (WIFEXITED(code) ? "exited with " + std::to_string(WEXITSTATUS(code))
                           : "was killed by signal " + std::to_string(WTERMSIG(code)))
        + (is_rejected ? "; the job is rejected" : "; the job is retried up to the delivery limit"));
  return is_rejected ? client::acknowledge_type::reject : client::acknowledge_type::release;
}

std::vector<client::acknowledgement> job_pool::advance(const std::function<void()>& on_end) {
  std::vector<client::acknowledgement> verdicts;
  running_.remove_if([&](running_job& job) {
    const auto has_ended = job.wait_status.wait_for(std::chrono::seconds{0}) == std::future_status::ready;
    if (has_ended)
      verdicts.push_back({job.record.id, verdict_of(job.record, job.wait_status.get())});
    return has_ended;
  });
  for (; !waiting_.empty() && running_.size() < parallel_; waiting_.pop_front()) {
    auto& [record, input] = waiting_.front();
    if (!status_ || record.has_lost_lock())
      continue;
    std::packaged_task<result<int>()> run{
        std::bind_front(run_with_input, command_, job_variables(record), std::move(input))};
    auto wait_status = run.get_future();
    std::jthread thread{[task = std::move(run), on_end]() mutable {
      task();
      on_end();
    }};
    running_.push_back({record, std::move(wait_status), std::move(thread)});
  }
  return verdicts;
}

} // namespace troupe::command
