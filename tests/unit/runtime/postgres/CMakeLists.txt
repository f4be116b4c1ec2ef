troupe_test(postgres ROOMS runtime/postgres)
