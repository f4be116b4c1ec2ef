troupe_test(config SOURCES admin_listener.cpp bad_values.cpp kafka_names.cpp listeners.cpp mistakes.cpp options.cpp quantity.cpp topology.cpp ROOMS config)
