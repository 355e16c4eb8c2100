# Each alert is silent while its series is healthy, and fires after it turns bad at minute 30.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'balsa_failures_tolerated{job="balsa",instance="a"}', values: 0x29 -1x30 }
    alert_rule_test:
      - { alertname: BalsaNoMajority, eval_time: 29m }
      - alertname: BalsaNoMajority
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a }
            exp_annotations: { summary: "a reaches no majority, so its commands fail. Start the stopped nodes, or repair the network." }
  - interval: 1m
    input_series:
      - { series: 'balsa_has_leader{job="balsa",instance="a"}', values: 1x29 0x30 }
    alert_rule_test:
      - { alertname: BalsaNoLeader, eval_time: 29m }
      - alertname: BalsaNoLeader
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a }
            exp_annotations: { summary: "a has no leader, so its commands fail." }
  - interval: 1m
    input_series:
      - { series: 'up{job="balsa",instance="a"}', values: 1x29 0x30 }
    alert_rule_test:
      - { alertname: BalsaNodeDown, eval_time: 29m }
      - alertname: BalsaNodeDown
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "a is down, stuck in a long command, or refuses the scrape." }
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g"}', values: 1x60 }
      - { series: 'balsa_failures_tolerated{job="balsa",instance="a"}', values: 1x29 0x30 }
    alert_rule_test:
      - { alertname: BalsaNoRedundancy, eval_time: 29m }
      - alertname: BalsaNoRedundancy
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, group: g }
            exp_annotations: { summary: "The next failure stops group g." }
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g"}', values: 1x60 }
      - { series: 'balsa_voters{job="balsa",instance="a"}', values: 3x29 2x30 }
    alert_rule_test:
      - { alertname: BalsaTooFewVoters, eval_time: 29m }
      - alertname: BalsaTooFewVoters
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, group: g }
            exp_annotations: { summary: "Group g has fewer than three voters. Join a node or a witness." }
  - interval: 1m
    input_series:
      - { series: 'balsa_peer_up{job="balsa",instance="a",peer="b"}', values: 1x29 0x30 }
    alert_rule_test:
      - { alertname: BalsaLinkDown, eval_time: 29m }
      - alertname: BalsaLinkDown
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a, peer: b }
            exp_annotations: { summary: "a cannot reach b." }
  - interval: 1m
    input_series:
      - { series: 'balsa_ready{job="balsa",instance="a"}', values: 1x29 0x30 }
    alert_rule_test:
      - { alertname: BalsaNotReady, eval_time: 29m }
      - alertname: BalsaNotReady
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "a is not ready. Its /readyz says why." }
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g"}', values: 1x60 }
      - { series: 'balsa_leader_changes_total{job="balsa",instance="a"}', values: 1x29 2+1x30 }
    alert_rule_test:
      - { alertname: BalsaFrequentElections, eval_time: 29m }
      - alertname: BalsaFrequentElections
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, group: g }
            exp_annotations: { summary: "Group g keeps changing its leader. Look for a slow disk, machine or network." }
  - interval: 1m
    input_series:
      - { series: 'balsa_peer_lag_entries{job="balsa",instance="a",peer="b"}', values: 50x29 200000x30 }
    alert_rule_test:
      - { alertname: BalsaFollowerLagging, eval_time: 29m }
      - alertname: BalsaFollowerLagging
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a, peer: b }
            exp_annotations: { summary: "b does not keep up with its leader." }
  - interval: 1m
    input_series:
      - { series: 'balsa_proxy_failures_total{job="balsa",instance="a"}', values: 0x29 0+1x30 }
    alert_rule_test:
      - { alertname: BalsaUnknownOutcomes, eval_time: 29m }
      - alertname: BalsaUnknownOutcomes
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "Clients of a got TIMEOUT, or lost a blocked command." }
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g"}', values: 1x60 }
      - { series: 'balsa_members{job="balsa",instance="a"}', values: 3x29 4x30 }
    alert_rule_test:
      - { alertname: BalsaMembershipChanged, eval_time: 29m }
      - alertname: BalsaMembershipChanged
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: info, job: balsa, group: g }
            exp_annotations: { summary: "A node has joined or left group g." }
  - interval: 1m
    input_series:
      - { series: 'redis_uptime_in_seconds{job="balsa",instance="a"}', values: 9000x29 60x30 }
    alert_rule_test:
      - { alertname: BalsaRestarted, eval_time: 29m }
      - alertname: BalsaRestarted
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: info, job: balsa, instance: a }
            exp_annotations: { summary: "a has restarted." }
  - interval: 1m
    input_series:
      - { series: 'balsa_disk_state{job="balsa",instance="a",state="full"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaDiskFailing, eval_time: 29m }
      - alertname: BalsaDiskFailing
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a, state: full }
            exp_annotations: { summary: "The disk of a takes no writes: full." }
  - interval: 1m
    input_series:
      - { series: 'balsa_checksum_state{job="balsa",instance="a",state="disputed"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaChecksumDisputed, eval_time: 29m }
      - alertname: BalsaChecksumDisputed
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a, state: disputed }
            exp_annotations: { summary: "The data of a differs from a peer, and no majority decides. Start any stopped voter." }
  - interval: 1m
    input_series:
      - { series: 'balsa_divergences_total{job="balsa",instance="a"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaDiverged, eval_time: 29m }
      - alertname: BalsaDiverged
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "The data of a differed from the majority. Check its memory and disk." }
  - interval: 1m
    input_series:
      - { series: 'balsa_storage_damage_timestamp_seconds{job="balsa",instance="a"}', values: 0x29 1800x30 }
    alert_rule_test:
      - { alertname: BalsaStorageDamaged, eval_time: 29m }
      - alertname: BalsaStorageDamaged
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "a has found damaged files. Check its disk." }
  - interval: 1m
    input_series:
      - { series: 'balsa_storage_state{job="balsa",instance="a",state="stalled"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaRepairStalled, eval_time: 29m }
      - alertname: BalsaRepairStalled
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a, state: stalled }
            exp_annotations: { summary: "a cannot repair its files. Start all members, and read its log." }
  - interval: 1m
    input_series:
      - { series: 'redis_rdb_last_bgsave_status{job="balsa",instance="a"}', values: 1x29 0x30 }
    alert_rule_test:
      - { alertname: BalsaSnapshotFailing, eval_time: 29m }
      - alertname: BalsaSnapshotFailing
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "Snapshots fail on a. Check its free disk space." }
  - interval: 1m
    input_series:
      - { series: 'balsa_log_size_bytes{job="balsa",instance="a"}', values: 150x29 900x30 }
      - { series: 'balsa_log_max_size_bytes{job="balsa",instance="a"}', values: 100x60 }
    alert_rule_test:
      - { alertname: BalsaLogGrowing, eval_time: 29m }
      - alertname: BalsaLogGrowing
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "Compaction does not keep up on a, and its log can fill the disk." }
  - interval: 1m
    input_series:
      - { series: 'redis_rdb_last_save_timestamp_seconds{job="balsa",instance="a"}', values: 0x29 -90000x30 }
      - { series: 'redis_rdb_changes_since_last_save{job="balsa",instance="a"}', values: 5x60 }
    alert_rule_test:
      - { alertname: BalsaSnapshotOld, eval_time: 29m }
      - alertname: BalsaSnapshotOld
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: info, job: balsa, instance: a }
            exp_annotations: { summary: "a has taken no snapshot for a day. A save rule would shorten its restarts." }
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g"}', values: 1x900 }
      - { series: 'balsa_last_backup_timestamp_seconds{job="balsa",instance="a",group="g"}', values: 3600x100 }
    alert_rule_test:
      - { alertname: BalsaBackupLate, eval_time: 825m }
      - alertname: BalsaBackupLate
        eval_time: 850m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, group: g }
            exp_annotations: { summary: "Group g has had no backup for 13 hours." }
  - interval: 1m
    input_series:
      - { series: 'node_systemd_unit_state{name="balsa-backup.service",state="failed"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaBackupFailed, eval_time: 29m }
      - alertname: BalsaBackupFailed
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, name: balsa-backup.service, state: failed }
            exp_annotations: { summary: "The last scheduled backup failed. Read its log." }
  - interval: 1m
    input_series:
      - { series: 'balsa_writes_refused{job="balsa",instance="a"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaWritesRefused, eval_time: 29m }
      - alertname: BalsaWritesRefused
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a }
            exp_annotations: { summary: "a is out of memory and refuses writes." }
  - interval: 1m
    input_series:
      - { series: 'redis_memory_used_bytes{job="balsa",instance="a"}', values: 70x29 90x30 }
      - { series: 'redis_memory_max_bytes{job="balsa",instance="a"}', values: 100x60 }
      - { series: 'redis_instance_info{job="balsa",instance="a",maxmemory_policy="noeviction"}', values: 1x60 }
    alert_rule_test:
      - { alertname: BalsaMemoryHigh, eval_time: 29m }
      - alertname: BalsaMemoryHigh
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "a uses over 80 % of maxmemory, and evicts nothing." }
  - interval: 1m
    input_series:
      - { series: 'balsa_heap_used_bytes{job="balsa",instance="a"}', values: 50x29 65x30 }
      - { series: 'balsa_heap_limit_bytes{job="balsa",instance="a"}', values: 100x60 }
    alert_rule_test:
      - { alertname: BalsaHeapHigh, eval_time: 29m }
      - alertname: BalsaHeapHigh
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "a will soon refuse writes. Give it more memory, or delete keys." }
  - interval: 1m
    input_series:
      - { series: 'redis_connected_clients{job="balsa",instance="a"}', values: 70x29 90x30 }
      - { series: 'redis_config_maxclients{job="balsa",instance="a"}', values: 100x60 }
    alert_rule_test:
      - { alertname: BalsaClientsHigh, eval_time: 29m }
      - alertname: BalsaClientsHigh
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "a has over 80 % of maxclients." }
  - interval: 1m
    input_series:
      - { series: 'redis_rejected_connections_total{job="balsa",instance="a"}', values: 0x29 0+1x30 }
    alert_rule_test:
      - { alertname: BalsaClientsRejected, eval_time: 29m }
      - alertname: BalsaClientsRejected
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "a refuses connections, for maxclients or protected mode." }
  - interval: 1m
    input_series:
      - { series: 'balsa_fsync_duration_seconds_sum{job="balsa",instance="a"}', values: 0+1x29 30+50x30 }
      - { series: 'balsa_fsync_duration_seconds_count{job="balsa",instance="a"}', values: 0+1000x60 }
    alert_rule_test:
      - { alertname: BalsaDiskSlow, eval_time: 29m }
      - alertname: BalsaDiskSlow
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "Syncs take over 20 ms on a." }
  - interval: 1m
    input_series:
      - { series: 'balsa_clock_skew_seconds{job="balsa",instance="a"}', values: 0x29 -3x30 }
    alert_rule_test:
      - { alertname: BalsaClockSkew, eval_time: 29m }
      - alertname: BalsaClockSkew
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "The clock of a is wrong. Check its time service." }
  - interval: 1m
    input_series:
      - { series: 'balsa_certificate_expiry_timestamp_seconds{job="balsa",instance="a",use="server"}', values: 9000000x29 900000x30 }
    alert_rule_test:
      - { alertname: BalsaCertificateExpiring, eval_time: 29m }
      - alertname: BalsaCertificateExpiring
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a, use: server }
            exp_annotations: { summary: "The server certificate of a expires within 14 days." }
  - interval: 1m
    input_series:
      - { series: 'balsa_feature_level{job="balsa",instance="a"}', values: 2x60 }
      - { series: 'balsa_feature_level_supported{job="balsa",instance="a"}', values: 2x29 3x30 }
      - { series: 'balsa_ready{job="balsa",instance="a"}', values: 1x60 }
    alert_rule_test:
      - { alertname: BalsaUpgradeIncomplete, eval_time: 29m }
      - alertname: BalsaUpgradeIncomplete
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: info, job: balsa, instance: a }
            exp_annotations: { summary: "a supports a higher feature level than its cluster has." }
  - interval: 1m
    input_series:
      - { series: 'balsa_commit_duration_seconds_sum{job="balsa",instance="a"}', values: 0+1x29 30+9x30 }
      - { series: 'balsa_commit_duration_seconds_count{job="balsa",instance="a"}', values: 0+1000x60 }
    alert_rule_test:
      - { alertname: BalsaLatencyHigh, eval_time: 29m }
      - alertname: BalsaLatencyHigh
        eval_time: 48m
        exp_alerts:
          - exp_labels: { severity: info, job: balsa, instance: a }
            exp_annotations: { summary: "Writes take over 3 ms to commit on a." }
  - interval: 1m
    input_series:
      - { series: 'redis_commands_processed_total{job="balsa",instance="a"}', values: 0+6000x29 180000+6000000x30 }
    alert_rule_test:
      - { alertname: BalsaRateHigh, eval_time: 29m }
      - alertname: BalsaRateHigh
        eval_time: 48m
        exp_alerts:
          - exp_labels: { severity: info, job: balsa, instance: a }
            exp_annotations: { summary: "a gets more commands than expected." }
  - interval: 1m
    input_series:
      - { series: 'redis_commands_processed_total{job="balsa",instance="a"}', values: 0+6000x29 174000x30 }
    alert_rule_test:
      - { alertname: BalsaRateLow, eval_time: 29m }
      - alertname: BalsaRateLow
        eval_time: 48m
        exp_alerts:
          - exp_labels: { severity: info, job: balsa }
            exp_annotations: { summary: "The cluster gets fewer commands than expected." }
  - interval: 1m
    input_series:
      - { series: 'redis_connected_clients{job="balsa",instance="a"}', values: 5x29 0x30 }
    alert_rule_test:
      - { alertname: BalsaTooFewClients, eval_time: 29m }
      - alertname: BalsaTooFewClients
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: info, job: balsa }
            exp_annotations: { summary: "The cluster has fewer clients than expected." }
  - interval: 1m
    input_series:
      - { series: 'balsa_groups_unreachable{job="balsa",instance="a"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaGroupUnreachable, eval_time: 29m }
      - alertname: BalsaGroupUnreachable
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a }
            exp_annotations: { summary: "a cannot reach the leader of another group." }
  - interval: 1m
    input_series:
      - { series: 'balsa_slots_assigned{job="balsa",instance="a"}', values: 16384x29 9000x30 }
    alert_rule_test:
      - { alertname: BalsaSlotsUnassigned, eval_time: 29m }
      - alertname: BalsaSlotsUnassigned
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a }
            exp_annotations: { summary: "a knows no group for some slots, so their commands fail." }
  - interval: 1m
    input_series:
      - { series: 'balsa_slots_released{job="balsa",instance="a"}', values: 0x29 5x30 }
      - { series: 'balsa_is_leader{job="balsa",instance="a"}', values: 1x60 }
    alert_rule_test:
      - { alertname: BalsaSlotMoveStuck, eval_time: 29m }
      - alertname: BalsaSlotMoveStuck
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a }
            exp_annotations: { summary: "a has released slots that their new group has not taken. Their commands wait." }
  - interval: 1m
    input_series:
      - { series: 'redis_master_link_up{job="balsa",instance="a"}', values: 1x29 0x30 }
    alert_rule_test:
      - { alertname: BalsaSourceLinkDown, eval_time: 29m }
      - alertname: BalsaSourceLinkDown
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "a has lost the Redis that it follows." }
  - interval: 1m
    input_series:
      - { series: 'balsa_source_cut_age_seconds{job="standby",instance="a"}', values: 1x29 45x30 }
      # One of two copies goes. Before that, the other changes its node, and counts twice for a minute.
      - { series: 'balsa_copies{job="balsa",instance="b"}', values: 2x14 1x14 0x30 }
      - { series: 'balsa_copies{job="balsa",instance="c"}', values: 0x13 1x45 }
    alert_rule_test:
      - { alertname: BalsaCopyBehind, eval_time: 29m }
      - { alertname: BalsaCopyGone, eval_time: 29m }
      - alertname: BalsaCopyBehind
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: standby }
            exp_annotations: { summary: "A disaster would cost standby the last 45s of writes. Run balsa-admin cluster status at both sites." }
      - alertname: BalsaCopyGone
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa }
            exp_annotations: { summary: "balsa has lost 1 of its standbys and archives. Start them, and read their logs." }
  - interval: 1m
    input_series:
      - { series: 'balsa_source_state{job="balsa",instance="a",state="halted"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaSourceHalted, eval_time: 29m }
      - alertname: BalsaSourceHalted
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a, state: halted }
            exp_annotations: { summary: "a no longer follows its Redis. See source_problem in INFO replication." }
  - interval: 1m
    input_series:
      - { series: 'balsa_space_state{job="balsa",instance="a",state="low"}', values: 0x29 1x30 }
    alert_rule_test:
      - { alertname: BalsaOutOfSpace, eval_time: 29m }
      - alertname: BalsaOutOfSpace
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, instance: a, state: low }
            exp_annotations: { summary: "a takes no more data: storage is low. See its log." }
  - interval: 1m
    input_series:
      - { series: 'balsa_disk_free_bytes{job="balsa",instance="a"}', values: 500x29 90x30 }
      - { series: 'balsa_disk_size_bytes{job="balsa",instance="a"}', values: 1000x60 }
      - { series: 'balsa_disk_free_bytes{job="balsa",instance="b"}', values: 500x29 300x30 }
      - { series: 'balsa_log_size_bytes{job="balsa",instance="b"}', values: 100x60 }
      - { series: 'balsa_snapshot_size_bytes{job="balsa",instance="b"}', values: 300x60 }
    alert_rule_test:
      - { alertname: BalsaDiskFilling, eval_time: 29m }
      - alertname: BalsaDiskFilling
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "The disk of a is nearly full. Free some space, or enlarge it." }
          - exp_labels: { severity: warning, job: balsa, instance: b }
            exp_annotations: { summary: "The disk of b is nearly full. Free some space, or enlarge it." }
  - interval: 1m
    input_series:
      - { series: 'redis_connected_slave_lag_seconds{job="balsa",instance="a",slave_ip="b",slave_state="online"}', values: 1x29 40x30 }
    alert_rule_test:
      - { alertname: BalsaReplicaSilent, eval_time: 29m }
      - alertname: BalsaReplicaSilent
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a, slave_ip: b, slave_state: online }
            exp_annotations: { summary: "The replica b of a has acknowledged nothing for 30 seconds." }
  - interval: 1m
    input_series:
      - { series: 'redis_replica_resyncs_full{job="balsa",instance="a"}', values: 1x29 1+1x30 }
    alert_rule_test:
      - { alertname: BalsaReplicaResyncing, eval_time: 29m }
      - alertname: BalsaReplicaResyncing
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "Replicas of a keep fetching the whole dataset. Raise repl-backlog-size." }
  - interval: 1m
    input_series:
      - { series: 'balsa_log_full_seconds_total{job="balsa",instance="a"}', values: 0+1x29 30+30x30 }
    alert_rule_test:
      - { alertname: BalsaWritesSlowed, eval_time: 29m }
      - alertname: BalsaWritesSlowed
        eval_time: 42m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, instance: a }
            exp_annotations: { summary: "Writers wait for snapshots on a. Raise raft.log-max-file-size, or use a faster disk." }
  # All targets vanish for two hours, while those of another job stay.
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="cache",instance="a",group="g",address="a:1"}', values: 1x4 stale _x120 1x5 }
      - { series: 'balsa_node_info{job="balsa",instance="b",group="h",address="b:1"}', values: 1x130 }
    alert_rule_test:
      - { alertname: BalsaClusterDown, eval_time: 4m }
      - alertname: BalsaClusterDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: cache }
            exp_annotations: { summary: "No node of cache is up. Start the nodes, or repair the scrape." }
      - alertname: BalsaClusterDown
        eval_time: 2h
        exp_alerts:
          - exp_labels: { severity: critical, job: cache }
            exp_annotations: { summary: "No node of cache is up. Start the nodes, or repair the scrape." }
      - { alertname: BalsaGroupDown, eval_time: 2h }
      - { alertname: BalsaClusterDown, eval_time: 128m }
  # No target has ever answered.
  - interval: 1m
    input_series:
      - { series: 'up{job="balsa",instance="a"}', values: 0x5 }
      - { series: 'up{job="redis",instance="b"}', values: 0x5 }
    alert_rule_test:
      - alertname: BalsaClusterDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa }
            exp_annotations: { summary: "No node of balsa is up. Start the nodes, or repair the scrape." }
  # One node of a group vanishes, and then the other. An empty server takes its place.
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g",address="a:1"}', values: 1x1 stale }
      - { series: 'balsa_node_info{job="balsa",instance="b",group="g",address="b:1"}', values: 1x4 stale }
      - { series: 'balsa_node_info{job="balsa",instance="b",group="",address="b:1"}', values: _x10 1x50 }
      - { series: 'balsa_node_info{job="balsa",instance="c",group="h",address="c:1"}', values: 1x60 }
    alert_rule_test:
      - { alertname: BalsaGroupDown, eval_time: 4m }
      - alertname: BalsaGroupDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, group: g }
            exp_annotations: { summary: "No node of group g is up, so its slots are not served. Start its nodes." }
      - alertname: BalsaGroupDown
        eval_time: 1h
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, group: g }
            exp_annotations: { summary: "No node of group g is up, so its slots are not served. Start its nodes." }
      - { alertname: BalsaClusterDown, eval_time: 1h }
  # One group is removed, and another has given its slots away before it stops.
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g",address="a:1"}', values: 1x4 stale }
      - { series: 'balsa_group_removed{job="balsa",instance="c",group="g"}', values: _x6 1 stale }
      - { series: 'balsa_node_info{job="balsa",instance="b",group="f",address="b:1"}', values: 1x4 stale }
      - { series: 'balsa_slots_served{job="balsa",instance="b"}', values: 9x3 0 stale }
      - { series: 'balsa_node_info{job="balsa",instance="c",group="h",address="c:1"}', values: 1x15 }
    alert_rule_test:
      - { alertname: BalsaGroupDown, eval_time: 6m }
      - { alertname: BalsaGroupDown, eval_time: 15m }
  # A backup is restored as a new group: in a new pod with the old name.
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g",address="a:1"}', values: 1x4 stale }
      - { series: 'balsa_node_info{job="balsa",instance="b",group="h",address="a:1"}', values: _x8 1x7 }
    alert_rule_test:
      - alertname: BalsaClusterDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa }
            exp_annotations: { summary: "No node of balsa is up. Start the nodes, or repair the scrape." }
      - { alertname: BalsaClusterDown, eval_time: 12m }
      - { alertname: BalsaGroupDown, eval_time: 12m }
  # A full disk has its own alert.
  - interval: 1m
    input_series:
      - { series: 'balsa_node_info{job="balsa",instance="a",group="g",address="a:1"}', values: 1x40 }
      - { series: 'balsa_problem{job="balsa",instance="a",code="min-replicas",level="critical"}', values: 0x29 1x10 }
      - { series: 'balsa_problem{job="balsa",instance="a",code="disk-full",level="critical"}', values: 1x40 }
      - { series: 'balsa_problem{job="balsa",instance="a",code="settings-differ",level="warning"}', values: 1x40 }
    alert_rule_test:
      - { alertname: BalsaProblem, eval_time: 29m }
      - alertname: BalsaProblem
        eval_time: 32m
        exp_alerts:
          - exp_labels: { severity: critical, job: balsa, group: g, code: min-replicas }
            exp_annotations: { summary: "Group g has the problem min-replicas. balsa-admin cluster status names the remedy." }
      - { alertname: BalsaMisconfigured, eval_time: 29m }
      - alertname: BalsaMisconfigured
        eval_time: 32m
        exp_alerts:
          - exp_labels: { severity: warning, job: balsa, code: settings-differ }
            exp_annotations: { summary: "balsa has the problem settings-differ. balsa-admin cluster status names the remedy." }

  - name: a CronJob that has never succeeded
    interval: 1m
    input_series:
      - { series: 'kube_cronjob_status_last_schedule_time{namespace="a",cronjob="shop-balsa-backup"}', values: 1x7 }
    promql_expr_test:
      - expr: count(ALERTS{alertname="BalsaBackupFailed",alertstate="firing"})
        eval_time: 7m
        exp_samples: [{ labels: "{}", value: 1 }]
