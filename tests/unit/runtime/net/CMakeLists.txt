troupe_test(net ROOMS runtime/net runtime/security)
