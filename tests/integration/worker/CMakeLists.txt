troupe_test(worker ROOMS actors/testing runtime/topology)
