troupe_test(registry ROOMS runtime/registry)
