troupe_test(storage-log OPTIMIZE
  ROOMS runtime/storage runtime/simulated)
