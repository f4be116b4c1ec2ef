troupe_test(kafka
  ROOMS actors/kafka actors/testing actors/interface runtime/wire runtime/metadata runtime/base)
