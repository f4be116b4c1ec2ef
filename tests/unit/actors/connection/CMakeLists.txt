troupe_test(connection ROOMS actors/kafka actors/remote actors/security config)
