#include "tests/simulation/runner.hpp"

#include "tests/simulation/history.hpp"

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <sstream>

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

namespace troupe::simulation {

namespace {

struct child_run {
  std::uint64_t seed = 0;
  int why_fd = -1; ///< a file in memory, to which the child writes why it failed
};

pid_t begin(const child_run& one, unsigned seconds, const std::function<verdict(std::uint64_t)>& run) {
  std::fflush(nullptr);
  auto child = one.why_fd < 0 ? -1 : ::fork();
  if (child == 0) {
    ::alarm(seconds);
    auto [what, why] = run(one.seed);
    ::dprintf(one.why_fd, "%s", why.c_str());
    std::fflush(nullptr);
    ::_exit(static_cast<int>(what));
  }
  return child;
}

verdict collect(int status, const child_run& one) {
  std::string why(static_cast<std::size_t>(::lseek(one.why_fd, 0, SEEK_END)), '\0');
  why.resize(static_cast<std::size_t>(std::max<ssize_t>(::pread(one.why_fd, why.data(), why.size(), 0), 0)));
  ::close(one.why_fd);
  if (WIFEXITED(status))
    return {static_cast<outcome>(WEXITSTATUS(status)), why};
  return {WTERMSIG(status) == SIGALRM ? outcome::liveness : outcome::crash,
          "ended by signal " + std::to_string(WTERMSIG(status))};
}

/// A line now and then, for a run that takes long.
class progress {
public:
  explicit progress(seed_range seeds) : seeds_(seeds.last - seeds.first + 1) {}

  void show(const tally& total) {
    if (auto now = std::chrono::steady_clock::now(); now >= next_) {
      next_ = now + interval;
      std::fprintf(stderr, "%llu of %llu seeds, %llu bad\n", static_cast<unsigned long long>(total.runs),
                   static_cast<unsigned long long>(seeds_), static_cast<unsigned long long>(total.failed()));
    }
  }

private:
  static constexpr std::chrono::seconds interval{20};

  std::uint64_t seeds_;
  std::chrono::steady_clock::time_point next_ = std::chrono::steady_clock::now() + interval;
};

} // namespace

std::string kind_of_failure(const std::string& why) {
  constexpr int words_max = 14;
  std::istringstream words{why};
  std::string kind;
  int count = 0;
  for (std::string word; count < words_max && words >> word;) {
    if (word.find_first_of("0123456789'=") == std::string::npos && word != "A" && word != "B") {
      kind += ' ' + word;
      ++count;
    } else if (!kind.ends_with('*')) {
      kind += " *";
    }
    if (word.ends_with(';'))
      break;
  }
  return kind.erase(0, 1);
}

tally run_seeds(seed_range seeds, unsigned processes, unsigned seconds, std::uint64_t failures_max,
                const std::function<verdict(std::uint64_t)>& run) {
  tally total;
  progress so_far{seeds};
  std::map<pid_t, child_run> children;
  for (auto next = seeds.first; !children.empty() || (next <= seeds.last && total.failed() < failures_max);) {
    if (children.size() < processes && next <= seeds.last && total.failed() < failures_max) {
      const child_run one{next++, ::memfd_create("why", 0)};
      auto child = begin(one, seconds, run);
      if (child < 0) {
        std::perror("fork");
        std::exit(static_cast<int>(outcome::usage));
      }
      children[child] = one;
      continue;
    }
    int status = 0;
    auto child = ::wait(&status);
    auto entry = children.extract(child);
    if (entry.empty())
      continue;
    ++total.runs;
    auto [what, why] = collect(status, entry.mapped());
    ++total.by_outcome[static_cast<int>(what) % 5];
    if (auto seed = entry.mapped().seed; what != outcome::good) {
      std::printf("seed %llu: %s: %s\n", static_cast<unsigned long long>(seed), name(what), why.c_str());
      total.by_kind[name(what) + (": " + kind_of_failure(why))].insert(seed);
    }
    so_far.show(total);
  }
  return total;
}

} // namespace troupe::simulation
