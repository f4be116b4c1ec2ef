troupe_test(storage-journal OPTIMIZE SLOW journal_crashes
  ROOMS runtime/storage runtime/simulated)
