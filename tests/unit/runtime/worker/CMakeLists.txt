troupe_test(worker_cores ROOMS runtime/worker)
