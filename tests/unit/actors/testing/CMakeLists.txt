troupe_test(testing ROOMS actors/testing runtime/simulated runtime/base runtime/record runtime/wire)
