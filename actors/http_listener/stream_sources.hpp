// The clients through which streams read. They are apart from those of requests, so an open stream locks nobody out.
//
// Streams share their consumers only with streams of the same user, so the brokers check each user's ACLs and count its
// quotas. The listener also authorizes each stream for its own address, for as long as it is open, so a user's
// addresses can share. On a node without an authorizer they cannot, because that must leave the decision to the other
// brokers.
#pragma once

#include "actors/http_listener/user_clients.hpp"
#include "actors/security/node_security.hpp"
#include "runtime/metadata/image.hpp"

namespace troupe::http_listener {

/// Shared by the streams that may share consumers.
struct stream_source {
  std::uint64_t id = 0;
  std::string name; ///< of the topic
  topic_id topic;
  std::string owner;        ///< as of stream_sources::owner_of()
  security::principal user; ///< as whom `clients` act
  std::shared_ptr<user_clients> clients{};
};

class stream_sources {
public:
  /// `security` outlives it. The other arguments are as for client_pool.
  stream_sources(const security::node_security& security, caf::event_based_actor* owner, caf::actor native_listener,
                 std::size_t limit_bytes)
      : security_(security), clients_(owner, std::move(native_listener), limit_bytes) {}

  /// For a user who may read the topic. Null if that needs new clients, and users_max() others have some.
  std::shared_ptr<stream_source> of(const metadata::metadata_image& image, const metadata::topic& topic,
                                    const security::principal& user);
  /// If the source's user may no longer read its topic or share it, this user takes over. False if there is no room for
  /// that user's clients.
  bool renew(const metadata::metadata_image& image, stream_source& source, const security::principal& user);
  /// The sources that have got another user since the last call. Their consumers must be replaced: one that may no
  /// longer describe its topic would wait in silence.
  std::vector<std::uint64_t> take_renewed() { return std::exchange(renewed_, {}); }
  /// False once the topic is deleted, or the user's address must no longer share the source.
  bool serves(const metadata::metadata_image& image, const stream_source& source,
              const security::principal& user) const;
  /// Whether the topic of any source has been deleted.
  bool has_lost_topic(const metadata::metadata_image& image) const;

  std::size_t users_max() const noexcept { return clients_.users_max(); }
  /// Once a second.
  void tick();

private:
  /// Equal for those that may share consumers.
  std::string owner_of(const metadata::metadata_image& image, const security::principal& user) const;
  bool may_read(const metadata::metadata_image& image, const security::principal& user, const std::string& topic) const;

  const security::node_security& security_;
  client_pool clients_;
  std::map<std::pair<topic_id, std::string>, std::weak_ptr<stream_source>> sources_; ///< by topic and owner
  std::vector<std::uint64_t> renewed_;
  std::uint64_t last_id_ = 0;
};

} // namespace troupe::http_listener
