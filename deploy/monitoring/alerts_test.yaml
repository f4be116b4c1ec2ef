# promtool test rules alerts_test.yaml. Each series has one value a minute and turns bad after about 30.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'troupe_cluster_problems{job="troupe",instance="n1",kind="link"}', values: 0x30 1x60}
      - {series: 'troupe_cluster_problems{job="troupe",instance="n2",kind="link"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeClusterProblem, eval_time: 30m}
      - alertname: TroupeClusterProblem
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, kind: link}
            exp_annotations: {summary: "The cluster has a lasting problem of kind link. See troupe status or /health."}
  - interval: 1m
    input_series:
      - {series: 'up{job="troupe",instance="n1"}', values: 1x30 0x60}
      - {series: 'up{job="pods",instance="other"}', values: 0x90}
      - {series: 'up{job="pods",instance="n2"}', values: 1x30 0x60}
      - {series: 'troupe_ready{job="pods",instance="n2"}', values: 1x30 stale}
    alert_rule_test:
      - {alertname: TroupeNodeDown, eval_time: 30m}
      - alertname: TroupeNodeDown
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 cannot be scraped."}
          - exp_labels: {severity: critical, job: pods, instance: n2}
            exp_annotations: {summary: "n2 cannot be scraped."}
  - interval: 1m
    input_series:
      - {series: 'troupe_ready{job="troupe",instance="n1"}', values: 1x30 0x60}
    alert_rule_test:
      - {alertname: TroupeNodeNotReady, eval_time: 30m}
      - alertname: TroupeNodeNotReady
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 is not serving clients."}
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="troupe",instance="n1"}', values: 0x20 1200x9 1860+60x60}
      - {series: 'troupe_ready{job="troupe",instance="n1"}', values: 1x90}
    alert_rule_test:
      - {alertname: TroupeNodeRestarting, eval_time: 30m}
      - alertname: TroupeNodeRestarting
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 keeps restarting. See its log."}
  - interval: 1m
    input_series:
      - {series: 'troupe_actor_restarts_total{job="troupe",instance="n1"}', values: 1x30 2+1x60}
    alert_rule_test:
      - {alertname: TroupeInternalActorRestarting, eval_time: 30m}
      - alertname: TroupeInternalActorRestarting
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "Actors on n1 keep failing. See /v1/events."}
  - interval: 1m
    input_series:
      - {series: 'process_resident_memory_bytes{job="troupe",instance="n1"}', values: 90x30 110x60}
      - {series: 'troupe_memory_budget_bytes{job="troupe",instance="n1"}', values: 100x90}
    alert_rule_test:
      - {alertname: TroupeMemoryOverBudget, eval_time: 30m}
      - alertname: TroupeMemoryOverBudget
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 uses more memory than its budget."}
  - interval: 1m
    input_series:
      - {series: 'troupe_disk_available_bytes{job="troupe",instance="n1"}', values: 16x30 14x60}
      - {series: 'troupe_disk_size_bytes{job="troupe",instance="n1"}', values: 100x90}
    alert_rule_test:
      - {alertname: TroupeDiskLow, eval_time: 30m}
      - alertname: TroupeDiskLow
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "The disk of n1 is over 85% full."}
  - interval: 1m
    input_series:
      - {series: 'troupe_data_directory_available_bytes{job="troupe",instance="n1",directory="/b"}', values: 16x30 14x60}
      - {series: 'troupe_data_directory_size_bytes{job="troupe",instance="n1",directory="/b"}', values: 100x90}
      - {series: 'troupe_data_directory_online{job="troupe",instance="n1",directory="/c"}', values: 1x30 0x60}
    alert_rule_test:
      - {alertname: TroupeDataDirectoryLow, eval_time: 30m}
      - alertname: TroupeDataDirectoryLow
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1, directory: /b}
            exp_annotations: {summary: "The disk of /b on n1 is over 85% full."}
      - {alertname: TroupeDataDirectoryFailed, eval_time: 30m}
      - alertname: TroupeDataDirectoryFailed
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1, directory: /c}
            exp_annotations: {summary: "The data directory /c of n1 has failed."}
  - interval: 1m
    input_series:
      - {series: 'troupe_cluster_full_brokers{job="troupe",instance="n1"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeDiskFull, eval_time: 30m}
      - alertname: TroupeDiskFull
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe}
            exp_annotations: {summary: "A broker rejects records because its disk is full."}
  - interval: 1m
    input_series:
      - {series: 'troupe_disk_sick{job="troupe",instance="n1",directory="/data",cause="hung_disk"}', values: 0x30 1x60}
      - {series: 'troupe_metadata_stale{job="troupe",instance="n1"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeDiskSick, eval_time: 30m}
      - alertname: TroupeDiskSick
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1, directory: /data, cause: hung_disk}
            exp_annotations: {summary: "n1 reports hung_disk for /data."}
      - {alertname: TroupeMetadataStale, eval_time: 30m}
      - alertname: TroupeMetadataStale
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 cannot apply new metadata and serves no clients."}
  - interval: 1m
    input_series:
      - {series: 'troupe_peer_certificate_expiry_seconds{job="troupe",instance="n1"}', values: 2594000x90}
    alert_rule_test:
      - {alertname: TroupeCertificateExpiring, eval_time: 30m}
      - alertname: TroupeCertificateExpiring
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "The peer certificate of n1 or its CA expires within 30 days."}
  - interval: 1m
    input_series:
      - {series: 'troupe_listener_certificate_expiry_seconds{job="troupe",instance="n1",listener="SSL"}', values: 1211600x90}
    alert_rule_test:
      - {alertname: TroupeListenerCertificateExpiring, eval_time: 30m}
      - alertname: TroupeListenerCertificateExpiring
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1, listener: SSL}
            exp_annotations: {summary: "The certificate of listener SSL on n1 expires within 14 days."}
  - interval: 1m
    input_series:
      - {series: 'troupe_quorum_has_leader{job="troupe",instance="n1"}', values: 1x30 0x60}
    alert_rule_test:
      - {alertname: TroupeNoQuorum, eval_time: 30m}
      - alertname: TroupeNoQuorum
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 knows no active controller, so failover is unavailable."}
  - interval: 1m
    input_series:
      - {series: 'troupe_quorum_member_silence_seconds{job="troupe",instance="n1",member="2",role="voter"}', values: 0x30 60+60x60}
      - {series: 'troupe_quorum_member_silence_seconds{job="troupe",instance="n1",member="4",role="observer"}', values: 60x90}
    alert_rule_test:
      - {alertname: TroupeVoterUnreachable, eval_time: 30m}
      - alertname: TroupeVoterUnreachable
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, member: 2}
            exp_annotations: {summary: "Controller 2 does not respond to the quorum leader."}
  - interval: 1m
    input_series:
      - {series: 'troupe_quorum_elections_total{job="troupe",instance="n1"}', values: 9x30 10+1x60}
    alert_rule_test:
      - {alertname: TroupeFrequentElections, eval_time: 30m}
      - alertname: TroupeFrequentElections
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe}
            exp_annotations: {summary: "The active controller keeps changing. Check the controllers' network and disks."}
  - interval: 1m
    input_series:
      - {series: 'troupe_cluster_fenced_brokers{job="troupe",instance="n1"}', values: 0x27 1x62}
    alert_rule_test:
      - {alertname: TroupeBrokerFenced, eval_time: 30m}
      - alertname: TroupeBrokerFenced
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe}
            exp_annotations: {summary: "A broker is down or unreachable. Run `troupe cluster status`."}
  - interval: 1m
    input_series:
      - {series: 'troupe_cluster_leaderless_partitions{job="troupe",instance="n1"}', values: 0x30 2x60}
    alert_rule_test:
      - {alertname: TroupePartitionsOffline, eval_time: 30m}
      - alertname: TroupePartitionsOffline
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe}
            exp_annotations: {summary: "Partitions have no leader and cannot be read or written."}
  - interval: 1m
    input_series:
      - {series: 'troupe_balancer_state{job="troupe",instance="n1",state="blocked"}', values: 0x30 1x60}
      - {series: 'troupe_balancer_state{job="troupe",instance="n1",state="balanced"}', values: 1x30 0x60}
    alert_rule_test:
      - {alertname: TroupeBalancerStuck, eval_time: 30m}
      - alertname: TroupeBalancerStuck
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe}
            exp_annotations: {summary: "The balancer cannot repair the cluster. Run `troupe cluster moves`."}
  - interval: 1m
    input_series:
      - {series: 'troupe_under_min_isr_partitions{job="troupe",instance="n1"}', values: 0x30 2x60}
    alert_rule_test:
      - {alertname: TroupeUnderMinIsr, eval_time: 30m}
      - alertname: TroupeUnderMinIsr
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe}
            exp_annotations: {summary: "Partitions have too few in-sync replicas and reject acks=all."}
  - interval: 1m
    input_series:
      - {series: 'troupe_cluster_under_replicated_partitions{job="troupe",instance="n1"}', values: 0x22 4x67}
    alert_rule_test:
      - {alertname: TroupeUnderReplicated, eval_time: 30m}
      - alertname: TroupeUnderReplicated
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe}
            exp_annotations: {summary: "Replicas are offline or not catching up."}
  - interval: 1m
    input_series:
      - {series: 'troupe_isr_shrinks_total{job="troupe",instance="n1"}', values: 0x20 50x9 51+1x60}
    alert_rule_test:
      - {alertname: TroupeIsrFlapping, eval_time: 30m}
      - alertname: TroupeIsrFlapping
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe}
            exp_annotations: {summary: "Replicas keep falling out of sync."}
  - interval: 1m
    input_series:
      - {series: 'troupe_oldest_open_transaction_age_seconds{job="troupe",instance="n1"}', values: 900x30 960+60x60}
    alert_rule_test:
      - {alertname: TroupeTransactionStuck, eval_time: 30m}
      - alertname: TroupeTransactionStuck
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "An old transaction on n1 blocks read_committed consumers."}
  - interval: 1m
    input_series:
      - {series: 'troupe_group_lag{job="troupe",instance="n1",group="billing",topic="orders"}', values: 9000-100x30 6000+500x60}
    alert_rule_test:
      - {alertname: TroupeConsumerLagGrowing, eval_time: 30m}
      - alertname: TroupeConsumerLagGrowing
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, group: billing, topic: orders}
            exp_annotations: {summary: "Group billing is falling behind on orders."}
  - interval: 1m
    input_series:
      - {series: 'troupe_group_max_lag{job="troupe",instance="n1",group="billing",topic="orders"}', values: 50x90}
      - {series: 'troupe_group_committed_offset{job="troupe",instance="n1",group="billing",topic="orders"}', values: 0+10x30 300x60}
      - {series: 'troupe_group_info{job="troupe",instance="n1",group="billing",state="Stable"}', values: 1x90}
      - {series: 'troupe_group_max_lag{job="troupe",instance="n1",group="retired",topic="orders"}', values: 50x90}
      - {series: 'troupe_group_committed_offset{job="troupe",instance="n1",group="retired",topic="orders"}', values: 7x90}
      - {series: 'troupe_group_info{job="troupe",instance="n1",group="retired",state="Empty"}', values: 1x90}
    alert_rule_test:
      - {alertname: TroupeConsumerStalled, eval_time: 30m}
      - alertname: TroupeConsumerStalled
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, group: billing, topic: orders}
            exp_annotations: {summary: "Group billing has members and lag, but makes no progress on orders."}
  - interval: 1m
    input_series:
      - {series: 'troupe_group_rebalances_total{job="troupe",instance="n1",group="billing"}', values: 0x17 40x12 41+1x60}
    alert_rule_test:
      - {alertname: TroupeFrequentRebalances, eval_time: 30m}
      - alertname: TroupeFrequentRebalances
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, group: billing}
            exp_annotations: {summary: "Group billing keeps rebalancing."}
  - interval: 1m
    input_series:
      - {series: 'troupe_group_sample_timestamp_seconds{job="troupe",instance="n1"}', values: 0+60x30 1800x60}
    alert_rule_test:
      - {alertname: TroupeLagNotMeasured, eval_time: 30m}
      - alertname: TroupeLagNotMeasured
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "The group metrics of n1 are stale."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_instances{job="troupe",instance="n1",actor="copier",state="running"}', values: 0x90}
      - {series: 'troupe_placed_actor_paused{job="troupe",instance="n1",actor="copier"}', values: 1x30 0x60}
    alert_rule_test:
      - {alertname: TroupeActorNotRunning, eval_time: 30m}
      - alertname: TroupeActorNotRunning
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, actor: copier}
            exp_annotations: {summary: "Actor copier is not paused, but no instance is running."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_instances{job="troupe",instance="n1",actor="copier",state="failed"}', values: _x30 1x60}
    alert_rule_test:
      - {alertname: TroupeActorFailed, eval_time: 30m}
      - alertname: TroupeActorFailed
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, actor: copier}
            exp_annotations: {summary: "An instance of copier has failed and will not restart by itself."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_state_lost{job="troupe",instance="n1",actor="copier"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeActorStateLost, eval_time: 30m}
      - alertname: TroupeActorStateLost
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, actor: copier}
            exp_annotations: {summary: "Actor copier has lost its state and waits for a reset."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_input_gaps_total{job="troupe",instance="n1",actor="copier"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeActorInputLost, eval_time: 30m}
      - alertname: TroupeActorInputLost
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, actor: copier}
            exp_annotations: {summary: "Input of copier was deleted before it was read."}
  - interval: 1m
    input_series:
      # The coordinator of "moved" changes, with a gap. The offsets of "reset" are reset. "young" fails from its start.
      - {series: 'troupe_share_group_failed_records_total{job="troupe",instance="n1",group="mailers",topic="mail"}', values: 3x50 7x70}
      - {series: 'troupe_share_group_failed_records_total{job="troupe",instance="n1",group="moved",topic="mail"}', values: 3x40 stale}
      - {series: 'troupe_share_group_failed_records_total{job="troupe",instance="n2",group="moved",topic="mail"}', values: _x50 3x70}
      - {series: 'troupe_share_group_failed_records_total{job="troupe",instance="n1",group="reset",topic="mail"}', values: 3x50 0x70}
      - {series: 'troupe_share_group_failed_records_total{job="troupe",instance="n1",group="young",topic="mail"}', values: _x50 4x70}
      - {series: 'troupe_share_group_failed_records_total{job="troupe",instance="n1",group="_other",topic="_other"}', values: 0+1x120}
    alert_rule_test:
      - {alertname: TroupeQueueJobsFailed, eval_time: 30m}
      - alertname: TroupeQueueJobsFailed
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, group: mailers, topic: mail}
            exp_annotations: {summary: "Jobs of share group mailers on mail have failed. Run `troupe group describe`."}
          - exp_labels: {severity: warning, job: troupe, group: young, topic: mail}
            exp_annotations: {summary: "Jobs of share group young on mail have failed. Run `troupe group describe`."}
      - {alertname: TroupeQueueJobsFailed, eval_time: 70m}
  - interval: 1m
    input_series:
      - {series: 'troupe_share_group_discarded_records_total{job="troupe",instance="n1",group="mailers",topic="mail"}', values: 0x30 1x90}
    alert_rule_test:
      - {alertname: TroupeQueueJobsDiscarded, eval_time: 30m}
      - alertname: TroupeQueueJobsDiscarded
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, group: mailers, topic: mail}
            exp_annotations: {summary: "Share group mailers has discarded failed jobs of mail. A dead-letter topic keeps such jobs."}
      - {alertname: TroupeQueueJobsDiscarded, eval_time: 100m}
  - interval: 1m
    input_series:
      # Only "mailers" is a share group with jobs and without a member.
      - {series: 'troupe_group_lag{job="troupe",instance="n1",group="mailers",topic="mail"}', values: 0x20 500x60}
      - {series: 'troupe_group_info{job="troupe",instance="n1",group="mailers",type="share",state="Empty"}', values: 1x80}
      - {series: 'troupe_group_lag{job="troupe",instance="n1",group="drained",topic="mail"}', values: 0x80}
      - {series: 'troupe_group_info{job="troupe",instance="n1",group="drained",type="share",state="Empty"}', values: 1x80}
      - {series: 'troupe_group_lag{job="troupe",instance="n1",group="working",topic="mail"}', values: 500x80}
      - {series: 'troupe_group_info{job="troupe",instance="n1",group="working",type="share",state="Stable"}', values: 1x80}
      - {series: 'troupe_group_lag{job="troupe",instance="n1",group="readers",topic="mail"}', values: 500x80}
      - {series: 'troupe_group_info{job="troupe",instance="n1",group="readers",type="classic",state="Empty"}', values: 1x80}
    alert_rule_test:
      - {alertname: TroupeQueueWithoutWorker, eval_time: 30m}
      - alertname: TroupeQueueWithoutWorker
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, group: mailers, topic: mail}
            exp_annotations: {summary: "Share group mailers has jobs on mail, but no worker."}
  - interval: 1m
    input_series:
      - {series: 'troupe_share_records_lost_total{job="troupe",instance="n1"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeQueueRecordsLost, eval_time: 30m}
      - alertname: TroupeQueueRecordsLost
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1}
            exp_annotations: {summary: "Records of a queue on n1 were deleted before they were finished."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_waiting{job="troupe",instance="n1",actor="copier"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeActorWaiting, eval_time: 30m}
      - alertname: TroupeActorWaiting
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, actor: copier}
            exp_annotations: {summary: "Actor copier waits for a missing topic or node."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_restarts_total{job="troupe",instance="n1",actor="copier"}', values: 3x30 4+1x60}
    alert_rule_test:
      - {alertname: TroupeActorRestarting, eval_time: 30m}
      - alertname: TroupeActorRestarting
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, actor: copier}
            exp_annotations: {summary: "Actor copier keeps restarting."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_dead_letters_total{job="troupe",instance="n1",actor="copier"}', values: 3x30 4+1x60}
    alert_rule_test:
      - {alertname: TroupeActorDeadLetters, eval_time: 30m}
      - alertname: TroupeActorDeadLetters
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, actor: copier}
            exp_annotations: {summary: "Actor copier has sent records to its dead letter topic."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_stalled{job="troupe",instance="n1",actor="copier"}', values: 0x28 1x62}
    alert_rule_test:
      - {alertname: TroupeActorStalled, eval_time: 30m}
      - alertname: TroupeActorStalled
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, actor: copier}
            exp_annotations: {summary: "An instance of copier has lag and makes no progress."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_waiting_keys{job="troupe",instance="n1",actor="copier"}', values: 0x28 1x62}
    alert_rule_test:
      - {alertname: TroupeActorKeysWaiting, eval_time: 30m}
      - alertname: TroupeActorKeysWaiting
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, actor: copier}
            exp_annotations: {summary: "Keys of copier keep waiting for a retry."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_late_records_dropped_total{job="troupe",instance="n1",actor="copier"}', values: 3x30 4+1x60}
    alert_rule_test:
      - {alertname: TroupeActorLateRecordsDropped, eval_time: 30m}
      - alertname: TroupeActorLateRecordsDropped
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, actor: copier}
            exp_annotations: {summary: "Actor copier has dropped late records."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_calls_failing{job="troupe",instance="n1",actor="copier"}', values: 0x28 1x62}
    alert_rule_test:
      - {alertname: TroupeActorCallsFailing, eval_time: 30m}
      - alertname: TroupeActorCallsFailing
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, actor: copier}
            exp_annotations: {summary: "Calls of copier keep failing. Run `troupe actor calls`."}
  - interval: 1m
    input_series:
      - {series: 'troupe_placed_actor_calls_expired_total{job="troupe",instance="n1",actor="copier"}', values: 3x30 4+1x60}
    alert_rule_test:
      - {alertname: TroupeActorCallsExpired, eval_time: 30m}
      - alertname: TroupeActorCallsExpired
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, actor: copier}
            exp_annotations: {summary: "Actor copier has given up calls at their deadline."}
  - interval: 1m
    input_series:
      - {series: 'troupe_share_dead_letter_failures_total{job="troupe",instance="n1"}', values: 3x30 4+60x60}
    alert_rule_test:
      - {alertname: TroupeDeadLettersRefused, eval_time: 30m}
      - alertname: TroupeDeadLettersRefused
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "A queue cannot write its dead letters; the log of n1 has the cause."}
  - interval: 1m
    input_series:
      - {series: 'troupe_corrupt_replicas{job="troupe",instance="n1"}', values: 0x25 1x60}
    alert_rule_test:
      - {alertname: TroupeCorruptionNotRepaired, eval_time: 30m}
      - alertname: TroupeCorruptionNotRepaired
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 has corrupt records that no replica could repair."}
  - interval: 1m
    input_series:
      - {series: 'troupe_corruption_found_total{job="troupe",instance="n1"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeCorruptionFound, eval_time: 30m}
      - alertname: TroupeCorruptionFound
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 has found corrupt records: check its disks."}
  - interval: 1m
    input_series:
      - {series: 'troupe_scan_last_completed_timestamp_seconds{job="troupe",instance="n1"}', values: 60x240}
      - {series: 'troupe_scan_interval_seconds{job="troupe",instance="n1"}', values: 3600x240}
    alert_rule_test:
      - {alertname: TroupeScanOverdue, eval_time: 2h}
      - alertname: TroupeScanOverdue
        eval_time: 4h
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "The background scan of n1 has completed no pass in two intervals."}
  - interval: 1m
    input_series:
      - {series: 'troupe_tier_upload_lag_seconds{job="troupe",instance="n1",topic="orders"}', values: 290x30 300+60x60}
      - {series: 'troupe_tier_upload_interval_seconds{job="troupe",instance="n1"}', values: 300x90}
    alert_rule_test:
      - {alertname: TroupeUploadsBehind, eval_time: 30m}
      - alertname: TroupeUploadsBehind
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "Uploads of n1 are late: a restore would lose more than planned."}
  - interval: 1m
    input_series:
      - {series: 'troupe_tier_write_failures_total{job="troupe",instance="n1"}', values: 0x20 1x10 2+1x60}
    alert_rule_test:
      - {alertname: TroupeObjectStoreWritesFailing, eval_time: 30m}
      - alertname: TroupeObjectStoreWritesFailing
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 cannot write to the object store, so its disks will fill. See its log."}
  - interval: 1m
    input_series:
      - {series: 'troupe_tier_read_failures_total{job="troupe",instance="n1"}', values: 0x20 1x10 2+1x60}
    alert_rule_test:
      - {alertname: TroupeObjectStoreReadsFailing, eval_time: 30m}
      - alertname: TroupeObjectStoreReadsFailing
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 cannot read tiered records. See its log."}
  - interval: 1m
    input_series:
      - {series: 'troupe_tier_damaged_reads_total{job="troupe",instance="n1"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeObjectDamaged, eval_time: 30m}
      - alertname: TroupeObjectDamaged
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 found a missing or corrupt object. Run troupe tier verify."}
  - interval: 1m
    input_series:
      - {series: 'troupe_tier_store_shared{job="troupe",instance="n1"}', values: 1x25 0x60}
    alert_rule_test:
      - {alertname: TroupeObjectStoreNotShared, eval_time: 30m}
      - alertname: TroupeObjectStoreNotShared
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, instance: n1}
            exp_annotations: {summary: "n1 does not see every broker in its object store, and removes no tiered segments."}
  - interval: 1m
    input_series:
      - {series: 'troupe_tier_detached{job="troupe",instance="n1"}', values: 0x35 1x60}
    alert_rule_test:
      - {alertname: TroupeObjectStoreDetached, eval_time: 30m}
      - alertname: TroupeObjectStoreDetached
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe}
            exp_annotations: {summary: "The cluster is detached from its object store, and uploads nothing. Run troupe tier attach."}
  - interval: 1m
    input_series:
      - {series: 'troupe_tier_snapshot_timestamp_seconds{job="troupe",instance="n1"}', values: 0+60x30 1800x60}
      - {series: 'troupe_tier_snapshot_timestamp_seconds{job="troupe",instance="n2"}', values: 0x90}
      - {series: 'troupe_tier_upload_interval_seconds{job="troupe",instance="n1"}', values: 300x90}
    alert_rule_test:
      - {alertname: TroupeMetadataBackupOld, eval_time: 30m}
      - alertname: TroupeMetadataBackupOld
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe}
            exp_annotations: {summary: "The metadata in the object store is old: a restore could miss topics and configs."}
  - interval: 1m
    input_series:
      - {series: 'troupe_link_failed_partitions{job="troupe",instance="n1",link="dr",topic="orders"}', values: 0x30 1x60}
    alert_rule_test:
      - {alertname: TroupeLinkFailed, eval_time: 30m}
      - alertname: TroupeLinkFailed
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, link: dr}
            exp_annotations: {summary: "Link dr has stopped copying a topic and needs an operator. See troupe link status."}
  - interval: 1m
    input_series:
      - {series: 'troupe_link_source_unreachable{job="troupe",instance="n1",link="dr"}', values: 0x25 1x2 0x5 1x60}
    alert_rule_test:
      - {alertname: TroupeLinkSourceUnreachable, eval_time: 30m}
      - alertname: TroupeLinkSourceUnreachable
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: critical, job: troupe, link: dr}
            exp_annotations: {summary: "Link dr cannot reach its source."}
  - interval: 1m
    input_series:
      - {series: 'troupe_link_lag_seconds{job="troupe",instance="n1",link="dr",topic="orders"}', values: 20x30 20+60x60}
    alert_rule_test:
      - {alertname: TroupeLinkBehind, eval_time: 30m}
      - alertname: TroupeLinkBehind
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, link: dr}
            exp_annotations: {summary: "Link dr is over five minutes behind: a failover would lose that much."}
  - interval: 1m
    input_series:
      - {series: 'troupe_link_sync_problems{job="troupe",instance="n1",link="dr"}', values: 0x25 1x60}
    alert_rule_test:
      - {alertname: TroupeLinkErrors, eval_time: 30m}
      - alertname: TroupeLinkErrors
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, link: dr}
            exp_annotations: {summary: "Link dr keeps retrying. See troupe link status."}
  - interval: 1m
    input_series:
      - {series: 'troupe_link_paused{job="troupe",instance="n1",link="dr"}', values: 0x20 1x70}
    alert_rule_test:
      - {alertname: TroupeLinkPaused, eval_time: 30m}
      - alertname: TroupeLinkPaused
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, link: dr}
            exp_annotations: {summary: "Link dr is paused, while its source goes on deleting old records."}
  - interval: 1m
    input_series:
      - {series: 'troupe_link_left_behind{job="troupe",instance="n1",link="dr"}', values: 0x30 5x60}
    alert_rule_test:
      - {alertname: TroupeLinkRecordsLeftBehind, eval_time: 30m}
      - alertname: TroupeLinkRecordsLeftBehind
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, link: dr}
            exp_annotations: {summary: "The source of link dr has records that its promoted topics lack."}
  - interval: 1m
    input_series:
      - {series: 'troupe_data_directory_set_aside_bytes{job="troupe",instance="n1",directory="/b"}', values: 0x30 500x60}
    alert_rule_test:
      - {alertname: TroupeRecordsSetAside, eval_time: 30m}
      - alertname: TroupeRecordsSetAside
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: warning, job: troupe, instance: n1, directory: /b}
            exp_annotations: {summary: "n1 deletes set-aside records within a day. Run troupe log set-aside /b there."}
