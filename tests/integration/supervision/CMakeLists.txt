troupe_test(supervision SOURCES ../remote/asker.cpp ../remote/relay.cpp
  ROOMS actors/node actors/supervision)
