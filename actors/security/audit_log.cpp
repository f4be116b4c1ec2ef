#include "actors/security/audit_log.hpp"

#include "runtime/security/crypto.hpp"

#include <filesystem>
#include <fstream>
#include <utility>

#include <nlohmann/json.hpp>
#include <pthread.h>
#include <spdlog/sinks/rotating_file_sink.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>

namespace troupe::security {

namespace {

/// Also ends a line that a crash left unfinished.
std::string recover_last_line(const std::string& path) {
  std::ifstream file{path};
  std::string last;
  auto is_torn = false;
  for (std::string line; std::getline(file, line); last.swap(line))
    is_torn = file.eof();
  if (is_torn)
    std::ofstream{path, std::ios::app} << '\n';
  return last;
}

} // namespace

result<std::unique_ptr<audit_log>> audit_log::open(const std::string& path, std::size_t file_max_bytes,
                                                   const clock_port& clock) {
  if (std::error_code ignored; std::filesystem::is_other(path, ignored))
    return fail(errc::invalid_config, "audit_log_file: " + path + " is not a regular file");
  try {
    auto last_line = recover_last_line(path);
    spdlog::file_event_handlers handlers;
    handlers.after_open = [](const std::string&, std::FILE* file) { ::fchmod(::fileno(file), 0640); };
    auto file =
        std::make_shared<spdlog::sinks::rotating_file_sink_st>(path, file_max_bytes, rotated_files, false, handlers);
    file->set_pattern("%v");
    return std::unique_ptr<audit_log>{new audit_log{std::move(file), std::move(last_line), clock}};
  } catch (const spdlog::spdlog_ex& e) {
    return fail(errc::io_error, std::string{"audit_log_file: "} + e.what());
  }
}

audit_log::audit_log(std::shared_ptr<spdlog::sinks::sink> file, std::string last_line, const clock_port& clock)
    : file_(std::move(file)), last_line_(std::move(last_line)), clock_(clock), writer_([this] { run(); }) {}

audit_log::~audit_log() {
  {
    std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  wakeup_.notify_one();
  writer_.join();
}

void audit_log::record(std::string_view kind, const principal& client, std::vector<field> fields) {
  fields.insert(fields.begin(), {field{"principal", client.name}, field{"host", client.host}});
  std::lock_guard lock{mutex_};
  last_time_ = clock_.wall();
  auto is_excess = (kind == "denied" && !admits_refusal(client.host + ' ' + client.name))
                   || (kind == "login_failed" && !admits_refusal(client.host));
  // A flood of denials or logins leaves room for changes.
  if (is_excess || backlog_bytes_ >= (kind == "change" ? backlog_max_bytes : backlog_max_bytes / 2)) {
    ++dropped_;
    return;
  }
  for (const auto& one : fields)
    backlog_bytes_ += sizeof one + one.value.size();
  backlog_.push_back({last_time_, kind, std::move(fields)});
  wakeup_.notify_one();
}

void audit_log::flush(std::chrono::milliseconds timeout) {
  std::unique_lock lock{mutex_};
  written_.wait_for(lock, timeout, [this] { return !is_writing_ && backlog_.empty() && dropped_ == 0; });
}

bool audit_log::admits_refusal(std::string source) {
  constexpr std::size_t sources_max = 10'000; // further ones share a limit
  constexpr std::int64_t minute_ns = 60'000 * ns_per_ms;
  if (auto now_ns = clock_.monotonic_ns(); now_ns >= refusals_until_ns_) {
    refusals_.clear();
    refusals_until_ns_ = now_ns + minute_ns;
  }
  if (refusals_.size() >= sources_max && !refusals_.contains(source))
    source.clear();
  return ++refusals_[source] <= refusals_per_minute_max;
}

void audit_log::run() {
  ::pthread_setname_np(::pthread_self(), "troupe-audit");
  std::size_t lost = 0;
  for (auto is_last = false; !is_last;) {
    std::unique_lock lock{mutex_};
    is_writing_ = false;
    written_.notify_all();
    // Dropped events do not wake this thread, or each would get a line.
    wakeup_.wait_for(lock, std::chrono::seconds{1}, [this] { return stopping_ || !backlog_.empty(); });
    is_writing_ = true;
    is_last = stopping_;
    auto events = std::exchange(backlog_, {});
    backlog_bytes_ = 0;
    lost += std::exchange(dropped_, 0);
    auto time = last_time_;
    lock.unlock();
    for (const auto& next : events)
      lost += write(next) ? 0 : 1;
    if (lost == 0)
      continue;
    if (write({time, "dropped", {{"count", std::to_string(lost), true}}}))
      lost = 0;
  }
}

bool audit_log::write(const event& next) {
  using nlohmann::ordered_json;
  ordered_json object{{"time_ms", next.time.value()}, {"event", next.kind}};
  for (const auto& one : next.fields) {
    auto is_json = one.is_json && ordered_json::accept(one.value);
    object[std::string{one.key}] = is_json ? ordered_json::parse(one.value) : ordered_json(one.value);
  }
  object["previous"] = to_base64(digest(scram_hash::sha_256, last_line_));
  auto line = object.dump(-1, ' ', true, ordered_json::error_handler_t::replace);
  try {
    file_->log({"audit", spdlog::level::info, line});
    file_->flush();
  } catch (const spdlog::spdlog_ex& e) {
    if (!std::exchange(is_failing_, true))
      spdlog::error("audit: events are being lost: {}", e.what());
    return false;
  }
  is_failing_ = false;
  last_line_ = std::move(line);
  return true;
}

} // namespace troupe::security
