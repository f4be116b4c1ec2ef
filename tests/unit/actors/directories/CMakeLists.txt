troupe_test(directories ROOMS actors/testing runtime/directories runtime/simulated runtime/storage runtime/base)
