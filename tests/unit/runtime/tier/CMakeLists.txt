troupe_test(tier OPTIMIZE
  ROOMS runtime/tier runtime/simulated)
