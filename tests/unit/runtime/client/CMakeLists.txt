troupe_test(client_cores ROOMS runtime/client)
