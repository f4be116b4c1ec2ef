troupe_test(links ROOMS runtime/links)
