# Prometheus rules for Troupe. Give each cluster its own `job` label. See docs/monitoring.md.
groups:
  - name: troupe-nodes
    rules:
      - alert: TroupeNodeDown
        expr: up == 0 and (up{job=~".*troupe.*"} or last_over_time(troupe_ready[1d]))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
      - alert: TroupeNodeNotReady
        expr: troupe_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not serving clients."
      # Whatever `troupe status` lists. The other rules fire sooner, or before there is a problem.
      - alert: TroupeClusterProblem
        expr: max by (job, kind) (troupe_cluster_problems) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The cluster has a lasting problem of kind {{ $labels.kind }}. See troupe status or /health."
      - alert: TroupeNodeRestarting
        expr: changes(process_start_time_seconds[15m]) > 2 and troupe_ready
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps restarting. See its log."
      - alert: TroupeInternalActorRestarting
        expr: sum by (job, instance) (increase(troupe_actor_restarts_total[10m])) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Actors on {{ $labels.instance }} keep failing. See /v1/events."
      - alert: TroupeMemoryOverBudget
        expr: process_resident_memory_bytes > troupe_memory_budget_bytes
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses more memory than its budget."
      - alert: TroupeDiskLow
        expr: troupe_disk_available_bytes / troupe_disk_size_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is over 85% full."
      - alert: TroupeDataDirectoryLow
        expr: >-
          troupe_data_directory_available_bytes / troupe_data_directory_size_bytes < 0.15
          unless on (job, instance) troupe_disk_available_bytes / troupe_disk_size_bytes < 0.15
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.directory }} on {{ $labels.instance }} is over 85% full."
      - alert: TroupeDataDirectoryFailed
        expr: troupe_data_directory_online == 0
        labels: {severity: critical}
        annotations:
          summary: "The data directory {{ $labels.directory }} of {{ $labels.instance }} has failed."
      - alert: TroupeRecordsSetAside
        expr: troupe_data_directory_set_aside_bytes > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} deletes set-aside records within a day. Run troupe log set-aside {{ $labels.directory }} there."
      - alert: TroupeDiskFull
        expr: max by (job) (troupe_cluster_full_brokers) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A broker rejects records because its disk is full."
      - alert: TroupeCorruptionNotRepaired
        expr: troupe_corrupt_replicas > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has corrupt records that no replica could repair."
      - alert: TroupeCorruptionFound
        expr: increase(troupe_corruption_found_total[6h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found corrupt records: check its disks."
      - alert: TroupeScanOverdue
        expr: time() - (troupe_scan_last_completed_timestamp_seconds > 0) > 2 * (troupe_scan_interval_seconds > 0)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The background scan of {{ $labels.instance }} has completed no pass in two intervals."
      - alert: TroupeDiskSick
        expr: troupe_disk_sick > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.cause }} for {{ $labels.directory }}."
      - alert: TroupeMetadataStale
        expr: troupe_metadata_stale > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot apply new metadata and serves no clients."
      - alert: TroupeCertificateExpiring
        expr: (troupe_peer_certificate_expiry_seconds > 0) - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The peer certificate of {{ $labels.instance }} or its CA expires within 30 days."
      - alert: TroupeListenerCertificateExpiring
        expr: troupe_listener_certificate_expiry_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of listener {{ $labels.listener }} on {{ $labels.instance }} expires within 14 days."
  - name: troupe-quorum
    rules:
      - alert: TroupeNoQuorum
        expr: troupe_quorum_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no active controller, so failover is unavailable."
      - alert: TroupeVoterUnreachable
        expr: max by (job, member) (troupe_quorum_member_silence_seconds{role="voter"}) > 30
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Controller {{ $labels.member }} does not respond to the quorum leader."
      - alert: TroupeFrequentElections
        expr: max by (job) (increase(troupe_quorum_elections_total[15m])) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The active controller keeps changing. Check the controllers' network and disks."
  - name: troupe-partitions
    rules:
      - alert: TroupeBrokerFenced
        expr: max by (job) (troupe_cluster_fenced_brokers) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A broker is down or unreachable. Run `troupe cluster status`."
      - alert: TroupeBalancerStuck
        expr: max by (job) (troupe_balancer_state{state=~"paused|blocked"}) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The balancer cannot repair the cluster. Run `troupe cluster moves`."
      - alert: TroupePartitionsOffline
        expr: max by (job) (troupe_cluster_leaderless_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Partitions have no leader and cannot be read or written."
      - alert: TroupeUnderMinIsr
        expr: sum by (job) (troupe_under_min_isr_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Partitions have too few in-sync replicas and reject acks=all."
      - alert: TroupeUnderReplicated
        expr: max by (job) (troupe_cluster_under_replicated_partitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Replicas are offline or not catching up."
      - alert: TroupeIsrFlapping
        expr: sum by (job) (increase(troupe_isr_shrinks_total[5m])) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: "Replicas keep falling out of sync."
      - alert: TroupeTransactionStuck
        expr: troupe_oldest_open_transaction_age_seconds > 1200
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "An old transaction on {{ $labels.instance }} blocks read_committed consumers."
  - name: troupe-groups
    rules:
      # One series, whichever node is the coordinator.
      - record: group_topic:troupe_group_lag:max
        expr: max by (job, group, topic) (troupe_group_lag)
      - alert: TroupeConsumerLagGrowing
        expr: group_topic:troupe_group_lag:max > 1000 and deriv(group_topic:troupe_group_lag:max[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is falling behind on {{ $labels.topic }}."
      - alert: TroupeConsumerStalled
        expr: >-
          max by (job, group, topic) (troupe_group_max_lag > 10 and changes(troupe_group_committed_offset[5m]) == 0)
          and on (job, group) troupe_group_info{state!="Empty"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} has members and lag, but makes no progress on {{ $labels.topic }}."
      - record: group_topic:troupe_share_group_failed_records_total:max
        expr: max by (job, group, topic) (troupe_share_group_failed_records_total{group!="_other"})
      - record: group_topic:troupe_share_group_discarded_records_total:max
        expr: max by (job, group, topic) (troupe_share_group_discarded_records_total{group!="_other"})
      # Unlike increase(), these two also see the failures that a new group has in its first sample.
      - alert: TroupeQueueJobsFailed
        expr: >-
          group_topic:troupe_share_group_failed_records_total:max > 0
          unless group_topic:troupe_share_group_failed_records_total:max
          == last_over_time(group_topic:troupe_share_group_failed_records_total:max[1h] offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "Jobs of share group {{ $labels.group }} on {{ $labels.topic }} have failed. Run `troupe group describe`."
      - alert: TroupeQueueJobsDiscarded
        expr: >-
          group_topic:troupe_share_group_discarded_records_total:max > 0
          unless group_topic:troupe_share_group_discarded_records_total:max
          == last_over_time(group_topic:troupe_share_group_discarded_records_total:max[1h] offset 1h)
        labels: {severity: critical}
        annotations:
          summary: "Share group {{ $labels.group }} has discarded failed jobs of {{ $labels.topic }}. A dead-letter topic keeps such jobs."
      - alert: TroupeQueueWithoutWorker
        expr: >-
          group_topic:troupe_group_lag:max > 0
          and on (job, group) troupe_group_info{type="share", state="Empty"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Share group {{ $labels.group }} has jobs on {{ $labels.topic }}, but no worker."
      - alert: TroupeFrequentRebalances
        expr: sum by (job, group) (increase(troupe_group_rebalances_total{group!="_other"}[10m])) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} keeps rebalancing."
      - alert: TroupeLagNotMeasured
        expr: time() - troupe_group_sample_timestamp_seconds > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The group metrics of {{ $labels.instance }} are stale."
  - name: troupe-actors
    rules:
      - alert: TroupeActorNotRunning
        expr: >-
          sum by (job, actor) (troupe_placed_actor_instances{state="running"}) == 0
          unless on (job, actor) troupe_placed_actor_paused == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Actor {{ $labels.actor }} is not paused, but no instance is running."
      - alert: TroupeActorFailed
        expr: sum by (job, actor) (troupe_placed_actor_instances{state="failed"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "An instance of {{ $labels.actor }} has failed and will not restart by itself."
      - alert: TroupeActorStateLost
        expr: sum by (job, actor) (troupe_placed_actor_state_lost) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Actor {{ $labels.actor }} has lost its state and waits for a reset."
      - alert: TroupeActorInputLost
        expr: sum by (job, actor) (increase(troupe_placed_actor_input_gaps_total[1h])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Input of {{ $labels.actor }} was deleted before it was read."
      - alert: TroupeQueueRecordsLost
        expr: increase(troupe_share_records_lost_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Records of a queue on {{ $labels.instance }} were deleted before they were finished."
      - alert: TroupeActorWaiting
        expr: sum by (job, actor) (troupe_placed_actor_waiting) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Actor {{ $labels.actor }} waits for a missing topic or node."
      - alert: TroupeActorRestarting
        expr: sum by (job, actor) (increase(troupe_placed_actor_restarts_total[10m])) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Actor {{ $labels.actor }} keeps restarting."
      - alert: TroupeActorDeadLetters
        expr: sum by (job, actor) (increase(troupe_placed_actor_dead_letters_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Actor {{ $labels.actor }} has sent records to its dead letter topic."
      - alert: TroupeActorStalled
        expr: sum by (job, actor) (troupe_placed_actor_stalled) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "An instance of {{ $labels.actor }} has lag and makes no progress."
      - alert: TroupeActorKeysWaiting
        expr: sum by (job, actor) (troupe_placed_actor_waiting_keys) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Keys of {{ $labels.actor }} keep waiting for a retry."
      - alert: TroupeActorLateRecordsDropped
        expr: sum by (job, actor) (increase(troupe_placed_actor_late_records_dropped_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Actor {{ $labels.actor }} has dropped late records."
      - alert: TroupeActorCallsFailing
        expr: sum by (job, actor) (troupe_placed_actor_calls_failing) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Calls of {{ $labels.actor }} keep failing. Run `troupe actor calls`."
      - alert: TroupeActorCallsExpired
        expr: sum by (job, actor) (increase(troupe_placed_actor_calls_expired_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Actor {{ $labels.actor }} has given up calls at their deadline."
      - alert: TroupeDeadLettersRefused
        expr: increase(troupe_share_dead_letter_failures_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A queue cannot write its dead letters; the log of {{ $labels.instance }} has the cause."
  - name: troupe-object-store
    rules:
      - alert: TroupeUploadsBehind
        expr: max by (job, instance) (troupe_tier_upload_lag_seconds) > on (job, instance) 2 * troupe_tier_upload_interval_seconds + 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Uploads of {{ $labels.instance }} are late: a restore would lose more than planned."
      - alert: TroupeObjectStoreWritesFailing
        expr: increase(troupe_tier_write_failures_total[5m]) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to the object store, so its disks will fill. See its log."
      - alert: TroupeObjectStoreReadsFailing
        expr: increase(troupe_tier_read_failures_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot read tiered records. See its log."
      - alert: TroupeObjectDamaged
        expr: increase(troupe_tier_damaged_reads_total[1h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} found a missing or corrupt object. Run troupe tier verify."
      - alert: TroupeObjectStoreNotShared
        expr: troupe_tier_store_shared == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not see every broker in its object store, and removes no tiered segments."
      - alert: TroupeObjectStoreDetached
        expr: max by (job) (troupe_tier_detached) == 1
        labels: {severity: critical}
        annotations:
          summary: "The cluster is detached from its object store, and uploads nothing. Run troupe tier attach."
      - alert: TroupeMetadataBackupOld
        expr: >-
          time() - max by (job) (troupe_tier_snapshot_timestamp_seconds)
          > 2 * max by (job) (troupe_tier_upload_interval_seconds) + 60
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The metadata in the object store is old: a restore could miss topics and configs."
  - name: troupe-links
    rules:
      - alert: TroupeLinkFailed
        expr: sum by (job, link) (troupe_link_failed_partitions) > 0 or max by (job, link) (troupe_link_failed_topics) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Link {{ $labels.link }} has stopped copying a topic and needs an operator. See troupe link status."
      - alert: TroupeLinkSourceUnreachable
        expr: max by (job, link) (troupe_link_source_unreachable) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Link {{ $labels.link }} cannot reach its source."
      - alert: TroupeLinkBehind
        expr: max by (job, link) (troupe_link_lag_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} is over five minutes behind: a failover would lose that much."
      - alert: TroupeLinkErrors
        expr: max by (job, link) (troupe_link_sync_problems) > 0 or sum by (job, link) (troupe_link_stalled_partitions) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} keeps retrying. See troupe link status."
      - alert: TroupeLinkPaused
        expr: max by (job, link) (troupe_link_paused) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Link {{ $labels.link }} is paused, while its source goes on deleting old records."
      - alert: TroupeLinkRecordsLeftBehind
        expr: max by (job, link) (troupe_link_left_behind) > 0
        labels: {severity: warning}
        annotations:
          summary: "The source of link {{ $labels.link }} has records that its promoted topics lack."
