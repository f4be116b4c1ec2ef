troupe_test(base SOURCES bytes.cpp cursor.cpp restart_backoff.cpp text.cpp values.cpp ROOMS runtime/base)
