# Replaces operator new, which must not be inlined into the tests.
set_source_files_properties(allocations.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
troupe_test(wire ROOMS runtime/wire)
if(TROUPE_SANITIZE STREQUAL "thread")
  set_property(SOURCE allocations.cpp APPEND PROPERTY COMPILE_DEFINITIONS TROUPE_THREAD_SANITIZER)
endif()
