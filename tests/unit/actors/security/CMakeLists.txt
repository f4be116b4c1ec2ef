troupe_test(access
  ROOMS actors/kafka actors/security config)
