troupe_test(base ROOMS runtime/base)
