troupe_test(transaction ROOMS runtime/coordinator runtime/storage)
