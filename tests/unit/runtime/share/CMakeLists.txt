troupe_test(share
  ROOMS runtime/share)
