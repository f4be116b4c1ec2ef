find_package(nlohmann_json REQUIRED)
troupe_test(embedded REAL_TIME SOURCES ../remote/asker.cpp ../remote/relay.cpp
  ROOMS actors/testing runtime/security actors/node actors/client actors/interface runtime/simulated runtime/metadata runtime/record
        runtime/base
  LINK nlohmann_json::nlohmann_json)
