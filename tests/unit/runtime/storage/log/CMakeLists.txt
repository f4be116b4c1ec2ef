troupe_test(storage-log OPTIMIZE SLOW compaction_crashes node_workload segment_damage
  ROOMS runtime/storage runtime/simulated)
