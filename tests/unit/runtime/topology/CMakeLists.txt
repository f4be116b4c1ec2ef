troupe_test(topology ROOMS runtime/topology)
