# Alert rules for nodes that are scraped by a job with "balsa" in its name. `critical`: commands
# fail, or data is at risk. Check changes with `promtool test rules alerts.test.yml`.
#
# Every selector of a node's series begins with the same job matcher. Replace it to limit the rules to
# one cluster. Series that other programs have too, such as `up`, have a second one.
groups:
  - name: balsa-availability
    rules:
      # When each group last had a node up. A group that is gone keeps its last nodes here for seven days,
      # unless it had no slots, was removed, or those nodes now belong to another group.
      - record: balsa:node_last_seen:timestamp_seconds
        expr: |
          max by (job, group, instance, address) (
            timestamp(balsa_node_info{job=~".+",group!=""}) unless on (job, instance) balsa_slots_served{job=~".+"} == 0
          )
          or (
            balsa:node_last_seen:timestamp_seconds{job=~".+"} > time() - 7 * 86400
            unless on (job, group) balsa_node_info{job=~".+"}
            unless on (job, group) balsa_group_removed{job=~".+"}
            unless on (job, instance) balsa_node_info{job=~".+",group!=""}
            unless on (job, address) balsa_node_info{job=~".+",group!="",address!~"|127[.].*|localhost:.*"}
          )
      # The range bridges a time in which Prometheus was down too.
      - alert: BalsaClusterDown
        expr: |
          (
            group by (job) (last_over_time(balsa:node_last_seen:timestamp_seconds{job=~".+"}[1d]) > time() - 7 * 86400)
            or max by (job) (up{job=~".+",job=~".*balsa.*"}) == 0
          )
          unless on (job) balsa_node_info{job=~".+"}
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} is up. Start the nodes, or repair the scrape."
      - alert: BalsaGroupDown
        expr: |
          group by (job, group) (balsa:node_last_seen:timestamp_seconds{job=~".+"})
          unless on (job, group) balsa_node_info{job=~".+"}
          and on (job) balsa_node_info{job=~".+"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node of group {{ $labels.group }} is up, so its slots are not served. Start its nodes."
      # Critical problems that have no rule of their own.
      - alert: BalsaProblem
        expr: |
          max by (job, group, code) (
            balsa_problem{job=~".+",level="critical",code!~"no-(cluster|majority|leader)|disk-.*|log-full|maxmemory|memory-full|group-unreachable|slots-unassigned|move-stuck|source-halted|checksum-disputed|repair-stalled"}
            * on (job, instance) group_left (group) balsa_node_info{job=~".+"}
          ) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Group {{ $labels.group }} has the problem {{ $labels.code }}. balsa-admin cluster status names the remedy."
      # Longer than a rolling restart takes.
      - alert: BalsaMisconfigured
        expr: max by (job, code) (balsa_problem{job=~".+",code=~"settings-differ|failure-domain|unsafe-founding|one-data-member|leader-away|rule-away|reader-impaired"}) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has the problem {{ $labels.code }}. balsa-admin cluster status names the remedy."
      - alert: BalsaNoMajority
        expr: balsa_failures_tolerated{job=~".+"} < 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches no majority, so its commands fail. Start the stopped nodes, or repair the network."
      - alert: BalsaNoLeader
        expr: balsa_has_leader{job=~".+"} == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no leader, so its commands fail."
      - alert: BalsaNodeDown
        expr: up{job=~".+",job=~".*balsa.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down, stuck in a long command, or refuses the scrape."
      - alert: BalsaNoRedundancy
        expr: max by (job, group) (balsa_failures_tolerated{job=~".+"} * on (job, instance) group_left (group) balsa_node_info{job=~".+"}) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The next failure stops group {{ $labels.group }}."
      - alert: BalsaTooFewVoters
        expr: max by (job, group) (balsa_voters{job=~".+"} * on (job, instance) group_left (group) balsa_node_info{job=~".+"}) < 3
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} has fewer than three voters. Join a node or a witness."
      - alert: BalsaLinkDown
        expr: balsa_peer_up{job=~".+"} == 0
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot reach {{ $labels.peer }}."
      - alert: BalsaNotReady
        expr: balsa_ready{job=~".+"} == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is not ready. Its /readyz says why."
      - alert: BalsaFrequentElections
        expr: max by (job, group) (increase(balsa_leader_changes_total{job=~".+"}[1h]) * on (job, instance) group_left (group) balsa_node_info{job=~".+"}) > 3
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} keeps changing its leader. Look for a slow disk, machine or network."
      - alert: BalsaFollowerLagging
        expr: balsa_peer_lag_entries{job=~".+"} > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.peer }} does not keep up with its leader."
      - alert: BalsaGroupUnreachable
        expr: balsa_groups_unreachable{job=~".+"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot reach the leader of another group."
      - alert: BalsaSlotsUnassigned
        expr: balsa_slots_assigned{job=~".+"} < 16384
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} knows no group for some slots, so their commands fail."
      - alert: BalsaSlotMoveStuck
        expr: (balsa_slots_released{job=~".+"} > 0 and balsa_is_leader{job=~".+"} == 1) unless increase(balsa_slots_moved_total{job=~".+"}[2m]) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has released slots that their new group has not taken. Their commands wait."
      - alert: BalsaUnknownOutcomes
        expr: increase(balsa_proxy_failures_total{job=~".+"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Clients of {{ $labels.instance }} got TIMEOUT, or lost a blocked command."
      - alert: BalsaMembershipChanged
        expr: max by (job, group) (changes(balsa_members{job=~".+"}[15m]) * on (job, instance) group_left (group) balsa_node_info{job=~".+"}) > 0
        labels: { severity: info }
        annotations:
          summary: "A node has joined or left group {{ $labels.group }}."
      - alert: BalsaRestarted
        expr: redis_uptime_in_seconds{job=~".+",job=~".*balsa.*"} < 300
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} has restarted."

  - name: balsa-data
    rules:
      - alert: BalsaDiskFailing
        expr: balsa_disk_state{job=~".+",state!="ok"} == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} takes no writes: {{ $labels.state }}."
      - alert: BalsaOutOfSpace
        expr: balsa_space_state{job=~".+",state!="ok"} == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} takes no more data: storage is {{ $labels.state }}. See its log."
      - alert: BalsaDiskFilling
        expr: |
          balsa_disk_free_bytes{job=~".+"} < 0.1 * balsa_disk_size_bytes{job=~".+"}
          or balsa_disk_free_bytes{job=~".+"} < balsa_log_size_bytes{job=~".+"} + balsa_snapshot_size_bytes{job=~".+"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full. Free some space, or enlarge it."
      - alert: BalsaChecksumDisputed
        expr: balsa_checksum_state{job=~".+",state="disputed"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The data of {{ $labels.instance }} differs from a peer, and no majority decides. Start any stopped voter."
      - alert: BalsaDiverged
        expr: increase(balsa_divergences_total{job=~".+"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "The data of {{ $labels.instance }} differed from the majority. Check its memory and disk."
      - alert: BalsaStorageDamaged
        expr: time() - (balsa_storage_damage_timestamp_seconds{job=~".+"} > 0) < 3600
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damaged files. Check its disk."
      - alert: BalsaRepairStalled
        expr: balsa_storage_state{job=~".+",state="stalled"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot repair its files. Start all members, and read its log."
      - alert: BalsaSourceLinkDown
        expr: redis_master_link_up{job=~".+",job=~".*balsa.*"} == 0 unless redis_master_sync_in_progress{job=~".+"} == 1
        for: 30s
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has lost the Redis that it follows."
      - alert: BalsaCopyBehind
        expr: |
          max by (job) (balsa_source_cut_age_seconds{job=~".+"}) > 30
          or max by (job) (balsa_replica_cut_age_seconds{job=~".+"}) > 30
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "A disaster would cost {{ $labels.job }} the last {{ $value | humanizeDuration }} of writes. Run balsa-admin cluster status at both sites."
      # A copy counts once it has followed for ten minutes. One that was removed is forgotten after a day.
      - alert: BalsaCopyGone
        expr: |
          max_over_time(min_over_time(sum by (job) (balsa_copies{job=~".+"})[10m:1m])[1d:1m])
          - sum by (job) (balsa_copies{job=~".+"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has lost {{ $value }} of its standbys and archives. Start them, and read their logs."
      - alert: BalsaSourceHalted
        expr: balsa_source_state{job=~".+",state="halted"} == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} no longer follows its Redis. See source_problem in INFO replication."
      - alert: BalsaReplicaSilent
        expr: redis_connected_slave_lag_seconds{job=~".+",job=~".*balsa.*",slave_state="online"} > 30
        labels: { severity: warning }
        annotations:
          summary: "The replica {{ $labels.slave_ip }} of {{ $labels.instance }} has acknowledged nothing for 30 seconds."
      - alert: BalsaReplicaResyncing
        expr: increase(redis_replica_resyncs_full{job=~".+",job=~".*balsa.*"}[1h]) > 3
        labels: { severity: warning }
        annotations:
          summary: "Replicas of {{ $labels.instance }} keep fetching the whole dataset. Raise repl-backlog-size."
      - alert: BalsaWritesSlowed
        expr: rate(balsa_log_full_seconds_total{job=~".+"}[5m]) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Writers wait for snapshots on {{ $labels.instance }}. Raise raft.log-max-file-size, or use a faster disk."
      - alert: BalsaSnapshotFailing
        expr: redis_rdb_last_bgsave_status{job=~".+",job=~".*balsa.*"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Snapshots fail on {{ $labels.instance }}. Check its free disk space."
      - alert: BalsaLogGrowing
        expr: balsa_log_size_bytes{job=~".+"} > 4 * (balsa_log_max_size_bytes{job=~".+"} > 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Compaction does not keep up on {{ $labels.instance }}, and its log can fill the disk."
      - alert: BalsaSnapshotOld
        expr: time() - redis_rdb_last_save_timestamp_seconds{job=~".+",job=~".*balsa.*"} > 86400 and redis_rdb_changes_since_last_save{job=~".+"} > 0
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} has taken no snapshot for a day. A save rule would shorten its restarts."
      # For a backup every 12 hours.
      - alert: BalsaBackupLate
        expr: |
          max by (job, group) (balsa_node_info{job=~".+"} and on (job, group) balsa_node_info{job=~".+"} offset 13h)
          unless time() - max by (job, group) (max_over_time(balsa_last_backup_timestamp_seconds{job=~".+"}[13h])) < 13 * 3600
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} has had no backup for 13 hours."
      # Needs the systemd collector of node_exporter, or kube-state-metrics.
      - alert: BalsaBackupFailed
        expr: |
          node_systemd_unit_state{name="balsa-backup.service",state="failed"} == 1
          or kube_cronjob_status_last_schedule_time{cronjob=~".*balsa.*-backup"}
          unless kube_cronjob_status_last_schedule_time <= kube_cronjob_status_last_successful_time
          unless on (namespace, cronjob) kube_cronjob_status_active > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The last scheduled backup failed. Read its log."

  - name: balsa-resources
    rules:
      - alert: BalsaWritesRefused
        expr: balsa_writes_refused{job=~".+"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is out of memory and refuses writes."
      - alert: BalsaMemoryHigh
        expr: |
          redis_memory_used_bytes{job=~".+",job=~".*balsa.*"} / (redis_memory_max_bytes{job=~".+"} > 0) > 0.8
          and on (job, instance) redis_instance_info{job=~".+",maxmemory_policy="noeviction"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses over 80 % of maxmemory, and evicts nothing."
      - alert: BalsaHeapHigh
        expr: |
          balsa_heap_used_bytes{job=~".+"} / balsa_heap_limit_bytes{job=~".+"} > 0.6
          or balsa_heap_and_buffers_bytes{job=~".+"} / redis_total_system_memory_bytes{job=~".+"} > 0.75
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} will soon refuse writes. Give it more memory, or delete keys."
      - alert: BalsaClientsHigh
        expr: redis_connected_clients{job=~".+",job=~".*balsa.*"} / redis_config_maxclients{job=~".+"} > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has over 80 % of maxclients."
      - alert: BalsaClientsRejected
        expr: increase(redis_rejected_connections_total{job=~".+",job=~".*balsa.*"}[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} refuses connections, for maxclients or protected mode."
      - alert: BalsaDiskSlow
        expr: rate(balsa_fsync_duration_seconds_sum{job=~".+"}[5m]) / rate(balsa_fsync_duration_seconds_count{job=~".+"}[5m]) > 0.02
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Syncs take over 20 ms on {{ $labels.instance }}."
      - alert: BalsaClockSkew
        expr: abs(balsa_clock_skew_seconds{job=~".+"}) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is wrong. Check its time service."
      - alert: BalsaCertificateExpiring
        expr: balsa_certificate_expiry_timestamp_seconds{job=~".+"} - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.use }} certificate of {{ $labels.instance }} expires within 14 days."
      - alert: BalsaUpgradeIncomplete
        expr: balsa_feature_level{job=~".+"} < balsa_feature_level_supported{job=~".+"} and balsa_ready{job=~".+"} == 1
        for: 10m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} supports a higher feature level than its cluster has."

  # These thresholds depend on your application: change them, or delete the group.
  - name: balsa-workload
    rules:
      - alert: BalsaLatencyHigh
        expr: rate(balsa_commit_duration_seconds_sum{job=~".+"}[5m]) / rate(balsa_commit_duration_seconds_count{job=~".+"}[5m]) > 0.003
        for: 10m
        labels: { severity: info }
        annotations:
          summary: "Writes take over 3 ms to commit on {{ $labels.instance }}."
      - alert: BalsaRateHigh
        expr: rate(redis_commands_processed_total{job=~".+",job=~".*balsa.*"}[5m]) > 50000
        for: 10m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.instance }} gets more commands than expected."
      - alert: BalsaRateLow
        expr: sum by (job) (rate(redis_commands_processed_total{job=~".+",job=~".*balsa.*"}[5m])) < 1
        for: 10m
        labels: { severity: info }
        annotations:
          summary: "The cluster gets fewer commands than expected."
      - alert: BalsaTooFewClients
        expr: sum by (job) (redis_connected_clients{job=~".+",job=~".*balsa.*"}) < 1
        for: 10m
        labels: { severity: info }
        annotations:
          summary: "The cluster has fewer clients than expected."
