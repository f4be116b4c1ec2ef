// The handshake of a new connection: who the two nodes are, and whether they want to be connected. Only then is the
// connection handed to a link, which trusts its peer.
//
//   frame    = size:u32 body               size <= greeting_max_bytes
//   body     = magic:u32 version:u16 kind:u8 rest
//   greeting = (kind 1) node:i32 wanted:i32 incarnation:u64 session:u64 cluster_id:text machine_id:text versions
//   versions = protocol:range count:u8 (feature:text range)*
//   range    = min:i16 max:i16
//   verdict  = (kind 2) code:u8 sentence:text greeting's rest
//   commit   = (kind 3)
//   channel  = (kind 4) number:u8 greeting's rest                     the greeting of a session's further connection
//   text     = size:u16 bytes
//
//   dialer -> acceptor  greeting
//   dialer <- acceptor  verdict            refused or later: both close
//   dialer -> acceptor  commit             from here on both send link_frames.hpp
//
// Numbers are big-endian. The frame's version is only its layout: 4 for a commit, and 5 for all others. A new release
// raises the protocol range instead. An expected cluster is sent as a feature named "cluster=" and that text.
// `machine_id` is ignored here, but 0.9.0 demands a serialized CAF node id that differs from its own.
#pragma once

#include "actors/interface/peer_messages.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace troupe::peer {

constexpr std::size_t greeting_max_bytes = 1024;
constexpr std::size_t greeting_frame_header_bytes = 4;

struct greeting {
  node_id node;       ///< who speaks
  node_id wanted{-1}; ///< whom the dialer expects to find; -1: whoever it is
  peer_incarnation incarnation;
  std::uint64_t session = 0; ///< the dialer's choice, at random: names the connection
  std::string cluster_id;    ///< empty: does not know yet
  peer_versions versions = {};
  std::uint8_t channel = 0;          ///< above 0: a further connection for an existing session
  std::string expected_cluster = {}; ///< while `cluster_id` is empty: what it has to begin with

  friend bool operator==(const greeting&, const greeting&) = default;
};

enum class verdict_code : std::uint8_t {
  welcome = 0,
  later = 1, ///< not this one: the two nodes dialed each other at the same time, and the other connection goes first
  refused = 2,
};

struct verdict {
  verdict_code code = verdict_code::refused;
  std::string sentence; ///< why not
  greeting mine;        ///< of the acceptor

  friend bool operator==(const verdict&, const verdict&) = default;
};

/// Whole frames.
std::vector<char> encode(const greeting& from);
std::vector<char> encode(const verdict& from);
std::vector<char> encode_commit();

/// Why a node of a release before peer_protocol::lowest is refused, and what to do. `node` is how to name it.
std::string outdated_release(std::string_view node);

/// The size of the body that follows, by the first bytes of a frame. Errors: too_large, or malformed for what is
/// plainly something else.
result<std::size_t> body_size(std::string_view frame_header);

/// The bodies. Errors are one sentence each: malformed, or unsupported_version.
result<greeting> decode_greeting(std::string_view body);
result<verdict> decode_verdict(std::string_view body);
result<void> decode_commit(std::string_view body);

} // namespace troupe::peer
