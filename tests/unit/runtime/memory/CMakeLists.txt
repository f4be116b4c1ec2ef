troupe_test(memory
  ROOMS runtime/memory runtime/base)
