troupe_test(monitoring ROOMS runtime/monitoring)
