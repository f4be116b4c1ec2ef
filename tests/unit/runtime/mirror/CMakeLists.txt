troupe_test(mirror ROOMS runtime/mirror)
