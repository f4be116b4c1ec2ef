troupe_test(admin
  ROOMS actors/admin actors/interface runtime/metrics runtime/record runtime/base)
