troupe_test(object_store ROOMS runtime/object_store runtime/simulated)
