troupe_test(http ROOMS actors/http)
