troupe_test(native REAL_TIME
  SOURCES ../remote/asker.cpp ../remote/relay.cpp
  ROOMS actors/client actors/node actors/remote actors/testing actors/interface runtime/record runtime/base)
