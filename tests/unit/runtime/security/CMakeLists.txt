troupe_test(security
  ROOMS runtime/security runtime/net runtime/base)
