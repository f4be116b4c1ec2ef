troupe_test(remote
  ROOMS actors/client actors/node actors/remote actors/interface runtime/wire runtime/record runtime/base)
