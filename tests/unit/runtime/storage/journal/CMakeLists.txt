troupe_test(storage-journal OPTIMIZE
  ROOMS runtime/storage runtime/simulated)
