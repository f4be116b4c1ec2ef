# Compiled alone: Boost.Beast is heavy and warns.
set_source_files_properties(request_reader.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
troupe_library(actors/http DEPENDS actors/interface actors/scheduler runtime/base runtime/net LINK spdlog::spdlog)
