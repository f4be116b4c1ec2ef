troupe_test(metrics ROOMS runtime/metrics runtime/base)
