#include "actors/admin/login_checker.hpp"

#include "actors/security/node_security.hpp"
#include "runtime/net/address.hpp"
#include "runtime/security/crypto.hpp"

namespace troupe::admin {

namespace {

/// Bounds how long a token stays valid after its signing key is withdrawn.
constexpr std::int64_t login_lifetime_ms = 60'000;
constexpr std::size_t logins_max = 10'000;
constexpr std::size_t login_threads = 2;

/// Without the address, so that the visitors of a site who share a login also share the check of its password.
std::string login_key(const http_request& request) {
  return security::digest(security::scram_hash::sha_256, request.header("authorization"));
}

} // namespace

login_checker::login_checker(caf::actor_system& system, admin_environment environment, listener_names names,
                             bool requires_login)
    : environment_(std::move(environment)), names_(names), requires_login_(requires_login),
      jobs_(std::make_shared<registry::job_queue>(system, login_threads)) {}

std::optional<login_outcome> login_checker::check_at_once(const http_request& request,
                                                          const metadata::image_ptr& image) {
  // python-schema-registry-client sends an empty name and password if it has none.
  auto is_blank = request.header("authorization") == "Basic Og==" && !request.client.certificate_subject;
  if (is_blank || !has_credentials(request)) {
    if (requires_login_)
      return std::unexpected{login_refusal{401, "Authentication required"}};
    return verified_client{{.host = request.client.host}};
  }
  if (environment_.phase->load() == node_phase::starting || image->cluster_id().empty())
    return std::unexpected{login_refusal{503, "The node has not loaded its users yet"}};
  if (request.header("authorization").empty()) // a certificate, which TLS has verified
    return verify(request, image);
  return find(request, image);
}

void login_checker::check_later(http_request request, metadata::image_ptr image, const callback& done) {
  auto waiting = std::make_shared<http_request>(std::move(request));
  auto job = [self = shared_from_this(), waiting, image = std::move(image), done] {
    auto known = self->find(*waiting, image); // an earlier job may have checked the same password
    auto outcome = known ? login_outcome{std::move(*known)} : self->verify(*waiting, image);
    done(std::move(*waiting), std::move(outcome));
  };
  if (!jobs_->add(std::move(job)))
    done(std::move(*waiting), std::unexpected{login_refusal{503, "Too many logins are waiting; retry later"}});
}

login_outcome login_checker::verify(const http_request& request, const metadata::image_ptr& image) {
  auto verified = verify_credentials(environment_, *image, request, names_);
  if (!verified)
    return std::unexpected{
        login_refusal{401, verified.error().detail, std::chrono::milliseconds{environment_.failed_login_delay_ms}}};
  if (!request.header("authorization").empty())
    remember(request, image, *verified);
  return std::move(*verified);
}

std::optional<verified_client> login_checker::find(const http_request& request, const metadata::image_ptr& image) {
  if (!request.client.uses_tls && !net::is_loopback(request.client.host))
    return std::nullopt; // verify() refuses credentials that anybody could have read
  auto key = login_key(request);
  std::unique_lock lock{mutex_};
  if (&image->security() != &image_->security()) {
    entries_.clear();
    image_ = image;
  }
  auto found = entries_.find(key);
  if (found == entries_.end() || environment_.clock->wall() >= found->second.forget_at)
    return std::nullopt;
  auto client = found->second.client;
  lock.unlock();
  client.user.host = request.client.host;
  if (request.client.has_new_credentials)
    environment_.security->audit_login(client.user, names_.audited, "HTTP");
  return client;
}

void login_checker::remember(const http_request& request, const metadata::image_ptr& image,
                             const verified_client& client) {
  const timestamp_ms latest{environment_.clock->wall().value() + login_lifetime_ms};
  auto key = login_key(request);
  const std::lock_guard lock{mutex_};
  if (entries_.size() >= logins_max)
    entries_.clear();
  if (&image->security() == &image_->security())
    entries_[std::move(key)] = {client, client.expires == no_timestamp ? latest : std::min(client.expires, latest)};
}

} // namespace troupe::admin
