troupe_test(remote REAL_TIME
  ROOMS actors/client actors/node actors/remote actors/interface runtime/wire runtime/record runtime/base)
