troupe_test(directories ROOMS actors/storage actors/testing runtime/directories runtime/simulated runtime/storage runtime/base)
