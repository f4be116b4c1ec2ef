troupe_library(actors/admin_client DEPENDS actors/interface actors/remote runtime/base runtime/client runtime/security runtime/wire
  runtime/mirror runtime/metadata runtime/worker)
