troupe_test(config ROOMS config)
