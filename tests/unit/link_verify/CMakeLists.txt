troupe_test(link_verify ROOMS cli runtime/client runtime/record)
