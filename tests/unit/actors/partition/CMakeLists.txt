troupe_test(partition
  ROOMS actors/kafka actors/partition actors/interface runtime/simulated runtime/wire runtime/base)
