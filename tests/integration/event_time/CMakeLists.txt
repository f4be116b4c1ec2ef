troupe_test(event_time ROOMS actors/testing)
