# Real threads: what is tested is who runs beside whom.
troupe_test(scheduler
  ROOMS actors/scheduler actors/supervision)
