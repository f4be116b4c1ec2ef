troupe_test(trace ROOMS actors/operations actors/testing)
