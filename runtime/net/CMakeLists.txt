find_package(OpenSSL REQUIRED)
# Boost.Asio is slow to compile, and programs that only parse addresses should not link it.
set_source_files_properties(event_loop.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
troupe_library(runtime/net DEPENDS runtime/base LINK OpenSSL::SSL)
