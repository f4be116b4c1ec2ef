troupe_test(controller
  ROOMS actors/controller actors/simulated actors/interface runtime/metadata runtime/simulated runtime/raft runtime/base)
