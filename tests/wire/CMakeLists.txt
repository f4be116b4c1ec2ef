# Replaces operator new, which must not be inlined into the tests.
set_source_files_properties(allocations.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
troupe_test(wire SOURCES allocations.cpp errors.cpp frames.cpp golden.cpp headers.cpp hostile.cpp messages.cpp ROOMS runtime/wire)
