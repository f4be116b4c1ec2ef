#include "actors/node/password_reset.hpp"

#include "actors/interface/threads.hpp"
#include "actors/operations/security_changes.hpp"
#include "actors/remote/cluster_connection.hpp"
#include "actors/security/audit_log.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/net/socket.hpp"

#include <cstring>
#include <mutex>
#include <thread>

#include <caf/actor.hpp>
#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <spdlog/spdlog.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

namespace troupe {

namespace {

constexpr auto reset_socket_name = "password-reset.sock";
constexpr auto reset_poll_interval = std::chrono::seconds{1};
constexpr int reset_connect_timeout_ms = 10'000;
/// Longer than the node's few requests to the cluster can take.
constexpr int reset_message_timeout_ms = 150'000;
constexpr std::size_t reset_message_max_bytes = 64 * limits::kib;

bool becomes_readable(const net::unique_socket& socket, int timeout_ms) {
  pollfd entry{socket.get(), POLLIN, 0};
  return ::poll(&entry, 1, timeout_ms) == 1;
}

/// One JSON object in each direction.
struct reset_channel {
  net::unique_socket socket{::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0)};

  /// Calls bind or connect. The directory's own path may be too long for a socket address.
  bool attach(const net::unique_socket& directory, int (*call)(int, const sockaddr*, socklen_t)) const {
    sockaddr_un address{AF_UNIX, {}};
    fmt::format("/proc/self/fd/{}/{}", directory.get(), reset_socket_name)
        .copy(address.sun_path, sizeof address.sun_path - 1);
    return call(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  }

  /// The other process's user id, if it is root, this process's or `also_trusted`.
  std::optional<uid_t> trusted_peer(uid_t also_trusted = 0) const {
    ucred other{};
    socklen_t size = sizeof other;
    if (::getsockopt(socket.get(), SOL_SOCKET, SO_PEERCRED, &other, &size) != 0
        || (other.uid != 0 && other.uid != ::geteuid() && other.uid != also_trusted))
      return std::nullopt;
    return other.uid;
  }

  void send(const nlohmann::json& message) const {
    const auto text = message.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
    ::send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL);
  }

  /// Throws nlohmann::json::exception if no valid message arrives.
  nlohmann::json receive() const {
    std::string text(reset_message_max_bytes, '\0');
    const auto size =
        becomes_readable(socket, reset_message_timeout_ms) ? ::recv(socket.get(), text.data(), text.size(), 0) : 0;
    text.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return nlohmann::json::parse(text);
  }
};

net::unique_socket open_reset_directory(const std::string& path) {
  return net::unique_socket{::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
}

/// Called with errno set.
std::unexpected<error> reset_access_error(const std::string& path) {
  const auto cause = errno;
  if (cause == ENOENT)
    return fail(errc::not_found, path + " holds no node's data: name the file or the --data of a node on this machine");
  if (cause == EWOULDBLOCK)
    return fail(errc::in_use, "another password reset is running on this node");
  return fail(errc::io_error, "cannot use " + path + ": " + std::strerror(cause)
                                  + (cause == EACCES ? "; run this command as root or as the node's user" : ""));
}

result<reset_channel> await_resetting_node(const std::string& path) {
  const auto directory = open_reset_directory(path);
  struct stat lock {};
  if (directory.get() < 0 || ::fstatat(directory.get(), "lock", &lock, 0) != 0
      || ::flock(directory.get(), LOCK_EX | LOCK_NB) != 0)
    return reset_access_error(path);
  ::unlinkat(directory.get(), reset_socket_name, 0); // of an interrupted command
  const reset_channel listener{};
  const auto mask = ::umask(0); // the node must be able to connect to root's socket
  const auto is_bound = listener.attach(directory, ::bind);
  ::umask(mask);
  if (!is_bound || ::listen(listener.socket.get(), 1) != 0)
    return reset_access_error(path);
  const auto has_peer = becomes_readable(listener.socket, reset_connect_timeout_ms);
  ::unlinkat(directory.get(), reset_socket_name, 0);
  if (!has_peer)
    return fail(errc::timed_out, "no node of release 0.7.0 or later is running on " + path + ": start it first");
  reset_channel node{net::unique_socket{::accept4(listener.socket.get(), nullptr, nullptr, SOCK_CLOEXEC)}};
  if (!node.trusted_peer(lock.st_uid))
    return fail(errc::permission_denied, "the process that responded does not belong to the owner of " + path);
  return node;
}

/// Keeps the user's mechanisms and its highest iteration count.
result<void> apply_password_reset(const caf::actor& listener, const security::principal& caller,
                                  const password_reset& request) {
  if (!listener)
    return fail(errc::busy, "the node is not ready: see its log");
  const auto connection = remote::connect_in_node(listener->home_system(), listener, caller);
  admin_client client{connection.access()};
  return operations::expect_user(client, request.user, false).and_then([&](const security_admin::user_info& known) {
    config::user_entry user;
    user.name = request.user;
    user.mechanisms.clear();
    for (const auto& [hash, credential] : known.credentials) {
      user.mechanisms.push_back(hash);
      user.iterations = std::max(user.iterations, credential.iterations);
    }
    return operations::write_user(client, user, request.password, request.is_dry_run);
  });
}

void serve_password_reset(const reset_channel& channel, const caf::actor& listener, security::audit_log* audit) try {
  const auto uid = channel.trusted_peer();
  if (!uid)
    return spdlog::warn("node: refused a password reset: only root and the node's own user may request one");
  const auto message = channel.receive();
  const password_reset request{message.at("user").get<std::string>(),
                               security::from_base64(message.at("password").get<std::string>()).value_or(""),
                               message.at("dry_run").get<bool>()};
  auto caller = security::principal::internal();
  caller.name = "Local:uid=" + std::to_string(*uid);
  const auto done = apply_password_reset(listener, caller, request);
  const auto failure = done ? "" : done.error().detail.empty() ? done.error().message() : done.error().detail;
  if (!request.is_dry_run)
    spdlog::warn("node: password reset of user '{}' by {}: {}", request.user, caller.name, done ? "done" : failure);
  if (!request.is_dry_run && audit) {
    audit->record("password_reset", caller, {{"user", request.user}, {"error", failure}});
    audit->flush(std::chrono::seconds{2});
  }
  channel.send({{"error", failure}});
} catch (const nlohmann::json::exception&) { // its text could quote the password
  spdlog::warn("node: ignored an incomplete password reset");
}

} // namespace

result<void> request_password_reset(const std::string& data_directory, const password_reset& request) try {
  if (request.user.size() + request.password.reveal().size() > reset_message_max_bytes / 8)
    return fail(errc::too_large, "the user name and the password are longer than 8 KiB");
  auto node = await_resetting_node(data_directory);
  if (!node)
    return fail(std::move(node));
  node->send({{"user", request.user},
              {"password", security::to_base64(request.password.reveal())},
              {"dry_run", request.is_dry_run}});
  if (auto failure = node->receive().at("error").get<std::string>(); !failure.empty())
    return fail(errc::invalid_request, std::move(failure));
  return {};
} catch (const nlohmann::json::exception&) {
  return fail(errc::io_error, "the node did not confirm the reset: see its log, and repeat this command as root or as "
                              "the node's user");
}

std::function<void(const caf::actor&)> serve_password_resets(const std::string& data_directory,
                                                             std::shared_ptr<const security::node_security> services) {
  struct current_listener {
    std::mutex mutex;
    caf::actor handle;

    caf::actor get() {
      const std::lock_guard lock{mutex};
      return handle;
    }
  };
  auto listener = std::make_shared<current_listener>();
  std::thread{[listener, data_directory, services = std::move(services)] {
    name_thread("troupe-reset");
    for (const auto path = data_directory + '/' + reset_socket_name;; std::this_thread::sleep_for(reset_poll_interval))
      if (::access(path.c_str(), F_OK) == 0)
        if (const reset_channel channel{}; channel.attach(open_reset_directory(data_directory), ::connect))
          serve_password_reset(channel, listener->get(), services->audit());
  }}.detach();
  return [listener](const caf::actor& handle) {
    const std::lock_guard lock{listener->mutex};
    listener->handle = handle;
  };
}

} // namespace troupe
