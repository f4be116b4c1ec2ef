// The clients that run on their own beside a link. They never finish: their owner removes them.
#pragma once

#include "runtime/wire/offset_fetch.hpp"
#include "tests/simulation/links/link_checker.hpp"

namespace troupe::simulation::cluster {

/// A full fetch of one partition, which any replica answers.
wire::fetch_request fetch_from_replica(const place& where, std::int64_t from, bool is_committed);
constexpr wire::api_version replica_fetch_since = 11;

/// For all stable offsets of a group.
wire::offset_fetch_request offsets_request(const std::string& group);
constexpr wire::api_version offsets_version = 7;
std::int16_t first_error(const wire::offset_fetch_response& response);
group_offsets offsets_in(const wire::offset_fetch_response& response);

/// Idempotent producers with the given id, which both clusters may have issued. The mirror's one tries all the time.
std::unique_ptr<client> make_source_writer(link_checker& link, std::int64_t producer, std::uint64_t seed);
std::unique_ptr<client> make_mirror_writer(link_checker& link, std::int64_t producer, std::uint64_t seed);
/// Commits offsets at the source, with leader epochs, also backwards and beyond the end.
std::unique_ptr<client> make_committer(link_checker& link, std::uint64_t seed);
/// Reads the ends of the mirror's replicas at both isolation levels.
std::unique_ptr<client> make_mirror_reader(link_checker& link, std::uint64_t seed);
/// Reads the copied offsets, and at some time moves moving_group if `moves_group`.
std::unique_ptr<client> make_group_watcher(link_checker& link, bool moves_group, std::uint64_t seed);

} // namespace troupe::simulation::cluster
