troupe_test(testing ROOMS actors/operations actors/testing runtime/object_store runtime/simulated runtime/base runtime/record runtime/wire)
