troupe_test(client
  ROOMS actors/client actors/interface runtime/base runtime/metadata runtime/record runtime/storage)
