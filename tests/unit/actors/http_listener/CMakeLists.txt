troupe_test(http-listener ROOMS actors/http_listener)
