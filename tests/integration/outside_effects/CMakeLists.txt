troupe_test(outside_effects ROOMS actors/operations actors/testing runtime/monitoring runtime/topology)
