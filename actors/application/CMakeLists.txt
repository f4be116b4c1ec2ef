# Apart, so that a plain client does not link the schema libraries that conditions need.
set_source_files_properties(actor_replay.cpp letter_sender.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
troupe_library(actors/application
  DEPENDS actors/admin_client actors/client actors/interface actors/remote actors/scheduler actors/supervision actors/worker runtime/base
          runtime/client runtime/metadata runtime/schema_client runtime/security runtime/wire runtime/worker
  LINK spdlog::spdlog)
