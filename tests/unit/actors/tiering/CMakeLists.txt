troupe_test(tiering ROOMS actors/testing runtime/tier runtime/simulated runtime/base)
