troupe_test(supervision SOURCES node_tree.cpp supervisor.cpp ../remote/asker.cpp ../remote/relay.cpp
  ROOMS actors/node actors/supervision)
