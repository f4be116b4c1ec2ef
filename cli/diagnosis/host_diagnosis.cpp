#include "cli/diagnosis/host_diagnosis.hpp"

#include "actors/node/descriptor_budget.hpp"
#include "actors/node/node_check.hpp"
#include "actors/operations/moment.hpp"
#include "cli/common/outcome.hpp"
#include "cli/common/progress.hpp"
#include "config/node/host_checks.hpp"
#include "config/node/http_listener.hpp"
#include "config/node/registry_listener.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/memory/process_limits.hpp"
#include "runtime/net/socket.hpp"
#include "runtime/storage/journal/journal_volume.hpp"

#include <cstring>
#include <filesystem>

#include <linux/magic.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/timex.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace troupe::command {

namespace {

constexpr std::size_t sync_samples = 21;
constexpr std::int64_t sync_sampling_ms = 2'000;
constexpr std::int64_t slow_sync_us = 20'000;
constexpr std::uint64_t free_inodes_min = 10'000;
constexpr rlim_t thread_limit_min = 1'024;
constexpr int peer_probe_ms = 2'000;

constexpr std::pair<unsigned, const char*> unsuitable_file_systems[] = {
    {TMPFS_MAGIC, "tmpfs, which loses its data at a reboot"},
    {RAMFS_MAGIC, "ramfs, which loses its data at a reboot"},
    {OVERLAYFS_SUPER_MAGIC, "overlayfs, which is deleted with its container"},
    {NFS_SUPER_MAGIC, "NFS, where locks and syncs depend on the server"},
    {0xfe534d42, "SMB, where locks and syncs depend on the server"},
    {0x65735546, "FUSE, where locks and syncs depend on the driver"},
};

/// Taking the lock to find out could keep a node from starting.
bool is_directory_locked(const std::string& directory) {
  struct stat lock {};
  return ::stat((directory + "/lock").c_str(), &lock) == 0
         && memory::read_system_file("/proc/locks").find(':' + std::to_string(lock.st_ino) + " 0 EOF")
                != std::string::npos;
}

result<std::int64_t> median_sync_us(const std::string& directory) {
  auto path = directory + "/.troupe-doctor-XXXXXX";
  const net::unique_socket file{::mkstemp(path.data())};
  if (file.get() < 0 || ::unlink(path.c_str()) != 0)
    return fail(errc::io_error, std::strerror(errno));
  const std::string page(4096, 'x');
  std::vector<std::int64_t> times;
  const auto deadline_ms = operations::monotonic_ms() + sync_sampling_ms;
  do {
    auto began_ns = operations::monotonic_ns();
    if (::pwrite(file.get(), page.data(), page.size(), 0) < 0 || ::fdatasync(file.get()) != 0)
      return fail(errc::io_error, std::strerror(errno));
    times.push_back((operations::monotonic_ns() - began_ns) / 1'000);
  } while (times.size() < sync_samples && operations::monotonic_ms() < deadline_ms);
  std::ranges::sort(times);
  return times[times.size() / 2];
}

constexpr auto bind_host_advice = R"(write bind_host = "::" under its [[node]] to listen on every interface)";

/// Empty unless the host resolves to one.
std::string loopback_address_of(const net::address& where) {
  auto found = net::resolve(where, true);
  return found && found->front().is_loopback() ? found->front().host() : "";
}

bool has_remote_peers(const config::node_options& node) {
  return std::ranges::any_of(node.peers, [](const auto& one) {
    return loopback_address_of({one.host, one.port}).empty();
  });
}

class host_examination {
public:
  std::vector<diagnosis> run(const std::vector<config::node_options>& nodes) && {
    for (const auto& node : nodes) {
      check_files(node);
      for (const auto& directory : config::data_directories_of(node)) {
        check_disk(directory, node.slow_disk_ms);
        if (auto found =
                storage::find_journal(storage::posix_file_system(), {directory + "/journal"}, node.journal_directory);
            !found && found.error() == errc::invalid_argument)
          add("disk", level::warning, found.error().detail);
      }
      if (!node.journal_directory.empty() && !node.is_worker_only())
        check_disk(node.journal_directory, node.slow_disk_ms);
      check_limits(node);
      check_ports(node);
      for (const auto& voter : node.voters)
        if (std::ranges::count(nodes, voter.node_id, &config::node_options::node_id) == 0)
          check_peer(voter);
    }
    check_clock();
    std::ranges::stable_sort(found_, {}, &diagnosis::check);
    return std::move(found_);
  }

private:
  using level = diagnosis_level;

  static level level_of(bool is_error, bool is_warning) {
    return is_error ? level::error : is_warning ? level::warning : level::ok;
  }

  void add(const char* check, level how, const std::string& fact, const std::string& advice = {}) {
    diagnosis one{check, how, how == level::ok || advice.empty() ? fact : fact + "; " + advice};
    if (std::ranges::count(found_, one) == 0)
      found_.push_back(std::move(one));
  }

  void check_files(const config::node_options& node) {
    auto problems = config::check_local_files(node);
    for (const auto& problem : problems)
      add("files", level::error, problem.message());
    if (auto usable = problems.empty() ? check_node_credentials(node) : result<void>{}; !usable)
      add("files", level::error, usable.error().detail);
    for (const auto& warning : certificate_warnings(node))
      add("files", level::warning, warning);
  }

  void check_disk(const std::string& directory, std::int64_t sick_ms) {
    std::error_code ignored;
    auto existing = std::filesystem::absolute(directory, ignored);
    while (existing.has_relative_path() && !std::filesystem::exists(existing, ignored))
      existing = existing.parent_path();
    struct statfs disk {};
    if (::statfs(existing.c_str(), &disk) != 0)
      return add("disk", level::error, directory + " cannot be examined: " + std::strerror(errno));
    auto size = [&](auto blocks) {
      return operations::bytes_for_people(static_cast<double>(blocks) * static_cast<double>(disk.f_frsize));
    };
    add("disk", level_of(20 * disk.f_bavail < disk.f_blocks, 20 * disk.f_bavail < 3 * disk.f_blocks),
        directory + " has " + size(disk.f_bavail) + " of " + size(disk.f_blocks) + " free", "keep 15 % free");
    if (disk.f_files > 0 && disk.f_ffree < free_inodes_min)
      add("disk", level::warning, directory + " has inodes for only " + operations::counted(disk.f_ffree, "more file"));
    for (auto [type, text] : unsuitable_file_systems)
      if (static_cast<unsigned>(disk.f_type) == type)
        add("disk", level::warning, directory + " is on " + text, "use a volume with XFS or ext4");
    auto sync_us = median_sync_us(existing);
    if (!sync_us)
      return add("disk", level::error, directory + " fails a synced write: " + sync_us.error().detail);
    add("disk", level_of(sick_ms > 0 && *sync_us > sick_ms * 1'000, *sync_us > slow_sync_us),
        directory + " syncs a write in " + rounded(static_cast<double>(*sync_us) / 1'000).dump() + " ms",
        "every acknowledgement waits for that, so use a faster disk");
  }

  void check_limits(const config::node_options& node) {
    auto limit_of = [](auto resource) {
      rlimit limit{RLIM_INFINITY, RLIM_INFINITY};
      ::getrlimit(resource, &limit);
      return limit;
    };
    auto files = limit_of(RLIMIT_NOFILE).rlim_max; // a node raises its soft limit
    auto clients = divide_descriptors(files, node).client_connections;
    add("limits", node.is_broker() ? level_of(clients == 0, std::cmp_less(clients, node.connections_max)) : level::ok,
        operations::with_commas(files) + " open files allow about " + operations::counted(clients, "client connection"),
        "connections_max is " + std::to_string(node.connections_max) + ", so raise `ulimit -Hn` or LimitNOFILE");
    if (auto threads = limit_of(RLIMIT_NPROC).rlim_cur; threads < thread_limit_min)
      add("limits", level::warning, "this user may run " + operations::counted(threads, "thread"),
          "raise `ulimit -u` or LimitNPROC");
    if (limit_of(RLIMIT_FSIZE).rlim_cur != RLIM_INFINITY)
      add("limits", level::warning, "the size of files is limited", "set `ulimit -f unlimited`");
    if (limit_of(RLIMIT_AS).rlim_cur != RLIM_INFINITY)
      add("limits", level::warning, "the address space is limited", "set `ulimit -v unlimited`, and use memory_bytes");
    auto limits = memory::read_process_limits();
    auto memory_bytes = limits.cgroup_bytes.value_or(limits.machine_bytes);
    add("limits", level_of(false, node.memory_bytes > memory_bytes),
        (limits.cgroup_bytes ? "the cgroup allows " : "the machine has ")
            + operations::bytes_for_people(static_cast<double>(memory_bytes)) + " of memory",
        "memory_bytes is more than that");
  }

  void check_ports(const config::node_options& node) {
    auto is_running = is_directory_locked(node.data_directory);
    auto check = [&](const std::string& kind, const net::address& where, bool is_optional = false) {
      auto subject = where.to_string() + " (" + kind + ") ";
      auto bound = net::bind_to(where);
      if (auto alias = config::is_loopback(where.host) ? "" : loopback_address_of(where); !alias.empty())
        add("ports", level_of(has_remote_peers(node), true),
            subject + "is the loopback address " + alias + " here (see /etc/hosts), which other machines cannot reach",
            bind_host_advice);
      else if (bound)
        add("ports", level::ok, subject + "is free");
      else if (bound.error() != errc::in_use)
        add("ports", level::error, subject + "is unusable: " + operations::sentence_of(bound.error()),
            std::string{"if the host is right, as behind NAT, "} + bind_host_advice);
      else if (is_running)
        add("ports", level::ok, subject + "is in use, and the node is running");
      else
        add("ports", level_of(!is_optional, true), subject + "is in use", "`ss -ltnp` names the process");
    };
    for (const auto& listener : node.is_broker() ? node.listeners : decltype(node.listeners){}) {
      check("Kafka", {listener.host, listener.port});
      if (!listener.advertised_host.empty() && !net::resolve(listener.advertised_host, listener.port, true))
        add("ports", level::warning, "the advertised host " + listener.advertised_host + " does not resolve here");
    }
    if (auto peer = net::parse_address(node.peer_listener))
      check("peers", *peer);
    if (auto admin = config::parse_admin_listener(node.admin_listener, {}).value_or(std::nullopt))
      check("admin", {admin->host, admin->port}, admin->may_fail);
    if (auto registry = config::registry_address(node))
      check("schema registry", {registry->host, registry->port});
    if (auto http = config::http_address(node))
      check("HTTP", {http->host, http->port});
  }

  void check_peer(const config::peer_endpoint& voter) {
    const net::address peer{voter.host, voter.port};
    auto problem = connection_problem(peer);
    add("ports", level_of(false, !problem.empty()),
        "controller " + std::to_string(voter.node_id) + " at " + peer.to_string()
            + (problem.empty() ? " is reachable" : " is unreachable: " + problem),
        "if it is running, check the firewall");
  }

  void check_clock() {
    timex clock{};
    auto state = ::adjtimex(&clock);
    add("clock", level_of(false, state < 0 || state == TIME_ERROR),
        state < 0             ? "the kernel does not say whether the clock is synchronized"
        : state == TIME_ERROR ? "the clock is not synchronized"
                              : "the clock is synchronized to within " + std::to_string(clock.maxerror / 1'000) + " ms",
        "retention and certificates depend on it, so run an NTP service");
    std::string source{
        strings::trim(memory::read_system_file("/sys/devices/system/clocksource/clocksource0/current_clocksource"))};
    if (source == "hpet" || source == "acpi_pm" || source == "jiffies")
      add("clock", level::warning, "the clock source " + source + " is slow or coarse", "prefer tsc");
  }

  std::vector<diagnosis> found_;
};

} // namespace

std::string connection_problem(const net::address& peer) {
  auto addresses = net::resolve(peer, true);
  std::string problem = "its name does not resolve";
  for (const auto& address : addresses.value_or(std::vector<net::socket_address>{})) {
    auto begun = net::begin_connect(address);
    const net::unique_socket socket{begun.value_or(-1)};
    pollfd entry{socket.get(), POLLOUT, 0};
    auto code = begun && ::poll(&entry, 1, peer_probe_ms) == 1 ? net::connect_error(socket.get()) : ETIMEDOUT;
    if (code == 0)
      return {};
    problem = begun ? std::strerror(code) : operations::sentence_of(begun.error());
  }
  return problem;
}

std::string diagnosis::level_name() const {
  return level == diagnosis_level::ok ? "ok" : level == diagnosis_level::warning ? "warning" : "error";
}

std::vector<diagnosis> diagnose_host(const std::vector<config::node_options>& nodes) {
  return host_examination{}.run(nodes);
}

} // namespace troupe::command
