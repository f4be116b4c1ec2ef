troupe_test(security
  ROOMS runtime/security runtime/base)
