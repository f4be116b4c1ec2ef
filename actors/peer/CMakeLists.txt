find_package(OpenSSL REQUIRED)
troupe_library(actors/peer
  SOURCES door.cpp door_admission.cpp greeting.cpp handshake.cpp inbound_lanes.cpp outbound_lanes.cpp peer_gate.cpp peer_link.cpp peer_link_traffic.cpp
          peer_metrics.cpp peer_scribe.cpp refusal_log.cpp seed_dialer.cpp seed_search.cpp socket_address.cpp start_peers.cpp tls.cpp transport.cpp welcome.cpp
  DEPENDS actors/interface actors/supervision runtime/base runtime/security runtime/metrics
  LINK CAF::io OpenSSL::SSL spdlog::spdlog)
