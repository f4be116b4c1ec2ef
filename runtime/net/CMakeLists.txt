find_package(OpenSSL REQUIRED)
# Boost.Asio is slow to compile, and programs that only parse addresses should not link it.
set_source_files_properties(event_loop.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# <linux/tcp.h> conflicts with <netinet/tcp.h>, which lacks the newer counters.
set_source_files_properties(link_quality.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
troupe_library(runtime/net DEPENDS runtime/base LINK OpenSSL::SSL)
