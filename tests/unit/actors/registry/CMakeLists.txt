troupe_test(registry_actors ROOMS actors/registry)
