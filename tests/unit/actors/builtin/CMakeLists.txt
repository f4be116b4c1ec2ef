troupe_test(builtin ROOMS actors/builtin actors/testing)
