troupe_test(record
  ROOMS runtime/record)
