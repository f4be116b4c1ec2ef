// Which nodes may connect: the checks of identity, cluster and versions on both sides of a handshake.
#include "actors/peer/door.hpp"

namespace troupe::peer {

namespace {

/// Its cluster's id, or as much of that as its file says.
std::string known_cluster(const greeting& who) {
  return who.cluster_id.empty() ? who.expected_cluster : cluster_lineage::parse(who.cluster_id).cluster_id;
}

/// An empty node that expects a cluster connects only with nodes that name it. Any other might form another cluster,
/// and send it those metadata. Empty: `who` names it.
std::string doubt_of(const greeting& self, const greeting& who) {
  if (known_cluster(who).starts_with(self.expected_cluster))
    return {};
  return "node " + std::to_string(who.node.value()) + " does not know its cluster yet, and node "
         + std::to_string(self.node.value()) + " joins only " + self.expected_cluster;
}

bool is_outdated(const greeting& who) { return who.versions.protocol.max < peer_protocol::lowest; }

} // namespace

void door::on_greeting(attempt& one) {
  auto who = decode_greeting(one.shake.body());
  if (!who) {
    say(one, verdict_code::refused, who.error().detail);
    return;
  }
  one.who = std::move(*who);
  one.node = one.who.node;
  one.channel = one.who.channel;
  auto objection = objection_to(one, one.who);
  if (objection.empty() && one.who.wanted.value() >= 0 && one.who.wanted != settings_.self.node)
    objection = "this is node " + std::to_string(settings_.self.node.value()) + ", not node "
                + std::to_string(one.who.wanted.value());
  if (objection.empty())
    objection = version_conflict(one.who);
  if (!objection.empty()) {
    say(one, verdict_code::refused, std::move(objection));
  } else if (auto doubt = doubt_of(settings_.self, one.who); !doubt.empty()) {
    say(one, verdict_code::later, std::move(doubt));
  } else if (own_dial_goes_first(one)) {
    say(one, verdict_code::later, "the two nodes dialed each other; the other connection takes precedence");
  } else {
    one.at = phase::deciding;
    tell_({.what = door_event::kind::greeted,
           .attempt = one.id,
           .node = one.node,
           .who = one.who,
           .connection = nullptr,
           .why = {}});
  }
}

void door::on_verdict(attempt& one) {
  auto said = decode_verdict(one.shake.body());
  if (!said) {
    end(one, said.error().detail);
  } else if (auto fenced = lineage_conflict(said->mine); !fenced.empty()) {
    end(one, std::move(fenced)); // not turned_away: the old quorum must not make a recovered node give up
  } else if (is_outdated(said->mine)) {
    end(one, version_conflict(said->mine)); // not turned_away, although it refuses: see below
  } else if (said->code == verdict_code::refused) {
    one.turned_away = true;
    end(one, "it refuses this node: " + said->sentence);
  } else if (said->code == verdict_code::later) {
    end(one, said->sentence, true);
  } else if (!one.by_seed && said->mine.node != one.node) {
    end(one, "node " + std::to_string(said->mine.node.value()) + " answers there");
  } else if (auto objection = objection_to(one, said->mine); !objection.empty()) {
    one.turned_away = true;
    end(one, std::move(objection));
  } else if (auto conflict = version_conflict(said->mine); !conflict.empty()) {
    end(one, std::move(conflict)); // not turned_away: outdated peers must not make this node give up
  } else if (auto doubt = doubt_of(settings_.self, said->mine); !doubt.empty()) {
    end(one, std::move(doubt));
  } else {
    one.who = std::move(said->mine);
    one.who.session = one.session;
    one.who.channel = one.channel;
    one.node = one.who.node;
    one.at = phase::deciding;
    tell_({.what = door_event::kind::welcomed,
           .attempt = one.id,
           .node = one.node,
           .who = one.who,
           .connection = nullptr,
           .why = {},
           .by_seed = one.by_seed});
  }
}

/// Why this node cannot be one of the same cluster; empty: it can.
std::string door::objection_to(const attempt& one, const greeting& who) const {
  auto& self = settings_.self;
  auto name = "node " + std::to_string(who.node.value());
  if (settings_.tls)
    if (auto proved = certified_node(one.shake.connection()->ssl()); proved != who.node)
      return "it calls itself " + name + ", and its certificate is for "
             + (proved ? "node " + std::to_string(proved->value()) : "no node");
  if (who.node == self.node)
    return who.incarnation == self.incarnation
               ? "it is " + name + " itself that answers at the address of another node"
               : "two processes run as " + name + ": every node of a cluster needs an id of its own";
  if (auto fenced = lineage_conflict(who); !fenced.empty())
    return fenced;
  const auto theirs = known_cluster(who);
  const auto ours = known_cluster(self);
  auto may_be = [](const greeting& one, const std::string& id) {
    return one.cluster_id.empty() && id.starts_with(one.expected_cluster);
  };
  auto shown = [](const greeting& one) {
    return one.cluster_id.empty() ? one.expected_cluster + "..." : one.cluster_id;
  };
  if ((who.cluster_id.empty() || who.cluster_id != self.cluster_id) && !may_be(who, ours) && !may_be(self, theirs))
    return name + " belongs to the cluster " + shown(who) + ", node " + std::to_string(self.node.value())
           + " to the cluster " + shown(self);
  return {};
}

/// Empty unless `troupe recover` has separated the two nodes. If this one is the superseded one, it is told to stop.
std::string door::lineage_conflict(const greeting& who) const {
  auto own = cluster_lineage::parse(settings_.self.cluster_id);
  auto other = cluster_lineage::parse(who.cluster_id);
  auto is_fenced = other.supersedes(own);
  if (!is_fenced && !own.supersedes(other))
    return {};
  if (is_fenced && settings_.welcome)
    settings_.welcome->superseded_by(other);
  return "node " + std::to_string((is_fenced ? settings_.self : who).node.value())
         + " is fenced, because the cluster was recovered from node "
         + std::to_string((is_fenced ? other : own).survivor.value()) + ": it needs `troupe recover --rejoin`";
}

/// Empty if the node's release can work with this one and with the cluster's feature levels.
std::string door::version_conflict(const greeting& who) const {
  const auto& self = settings_.self;
  const auto name = "node " + std::to_string(who.node.value());
  if (is_outdated(who))
    return outdated_release(name);
  if (!self.versions.shared_protocol(who.versions))
    return "no common peer protocol version: " + name + " speaks " + who.versions.protocol.to_string() + ", node "
           + std::to_string(self.node.value()) + " speaks " + self.versions.protocol.to_string();
  return metadata::feature_mismatch(who.node, who.versions.features, finalized_).value_or("");
}

} // namespace troupe::peer
