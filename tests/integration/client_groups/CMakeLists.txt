troupe_test(client_groups REAL_TIME
  SOURCES ../native/places.cpp ../remote/relay.cpp
  ROOMS actors/client actors/node actors/remote actors/testing)
