troupe_test(recovery ROOMS runtime/recovery runtime/simulated)
