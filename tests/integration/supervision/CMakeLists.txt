troupe_test(supervision REAL_TIME SOURCES ../remote/asker.cpp ../remote/relay.cpp
  ROOMS actors/node actors/supervision)
