troupe_test(storage-journal OPTIMIZE
  SOURCES durable_log.cpp file_systems.cpp journal.cpp journal_crashes.cpp journal_damage.cpp journal_ledger.cpp journal_wiped.cpp
    simulated_file_system.cpp
  ROOMS runtime/storage runtime/simulated)
