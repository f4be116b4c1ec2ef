troupe_test(link_verify ROOMS actors/operations runtime/client runtime/record)
