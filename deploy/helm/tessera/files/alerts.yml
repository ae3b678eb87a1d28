# Alerts for Prometheus. Each group or cluster has to be a job of its own, or be in a namespace of its own.
groups:
  - name: tessera-node
    rules:
      # A target is known as a Tessera by its metrics of the last day. After that, these two alerts know it by themselves.
      - alert: TesseraDown
        expr: |
          up == 0 and on (namespace, job, instance)
          (last_over_time(tessera_disk_size_bytes[1d]) or last_over_time(ALERTS{alertname="TesseraDown"}[1d]))
        for: 1m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} does not answer, or refuses the password of Prometheus.' }
      - alert: TesseraGone
        expr: |
          group by (namespace, job) (last_over_time(tessera_disk_size_bytes[1d]) or last_over_time(ALERTS{alertname=~"TesseraDown|TesseraGone"}[1d]))
          unless on (namespace, job) up
        for: 2m
        labels: { severity: critical }
        annotations: { summary: 'Prometheus finds no node of {{ $labels.job }}.' }
      # These three cover every problem of health, by its level. A load is no outage until it takes long.
      - alert: TesseraNotReady
        expr: tessera_health_problem{level="down",code!="loading"}
        for: 1m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} is not ready: {{ $labels.code }}. `tessera doctor` says more.' }
      - alert: TesseraNeedsRepair
        expr: |
          tessera_health_problem{level=~"error|warning",scope="node"} or tessera_health_problem{code="loading"}
          or max by (namespace, job, code, member) (tessera_health_problem{level=~"error|warning",scope!="node"})
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.instance $labels.member $labels.job }}: {{ $labels.code }}. Run `tessera doctor`.'
      - alert: TesseraAdvice
        expr: tessera_health_problem{level!~"down|error|warning"}
        for: 1h
        labels: { severity: info }
        annotations: { summary: '{{ $labels.instance }}: {{ $labels.code }}. `tessera doctor` says more.' }
      - alert: TesseraMemoryNearlyFull
        expr: |
          tessera_memory_fullness_ratio > 0.9
          and on (namespace, job, instance) redis_instance_info{maxmemory_policy="noeviction"}
        for: 5m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} is over 90% full, and evicts nothing.' }
      - alert: TesseraOutOfMemory
        expr: increase(redis_errors_total{err="OOM"}[5m]) > 0
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} refuses writes for lack of memory.' }
      - alert: TesseraDiskNearlyFull
        expr: tessera_disk_free_bytes / tessera_disk_size_bytes < 0.1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'The disk of {{ $labels.instance }} has less than 10% free.' }
      - alert: TesseraDiskFailing
        expr: redis_aof_last_write_status == 0 or redis_rdb_last_bgsave_status == 0 or redis_aof_last_bgrewrite_status == 0 or tessera_disk_stalled == 1
        for: 1m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} cannot write its files. Its log says why.' }
      - alert: TesseraBackupTooOld
        expr: tessera_archive_lag_seconds > 900
        for: 1m
        labels: { severity: critical }
        annotations: { summary: 'The archive of {{ $labels.instance }} lacks over 15 minutes of writes.' }
      - alert: TesseraBackupFailing
        expr: tessera_archive_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} cannot use its archive. INFO archive says why.' }
      - alert: TesseraSnapshotTooOld
        expr: |
          time() - redis_rdb_last_save_timestamp_seconds > 86400
          and redis_rdb_changes_since_last_save > 0 and redis_aof_enabled == 0 and tessera_config_save_points > 0
        for: 2h
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} has unsaved changes, and its last snapshot is over a day old.' }
      - alert: TesseraReplicaDisconnected
        expr: redis_master_link_up == 0 unless on (namespace, job, instance) tessera_group_info
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'The replica {{ $labels.instance }} is not connected to its primary.' }
      - alert: TesseraSlowRequests
        expr: |
          increase(tessera_slow_requests_total[2m]) > 10 and (
            rate(tessera_slow_requests_total[2m]) > 0.01 * rate(tessera_request_duration_seconds_count[2m])
            or sum without (cause) (rate(tessera_slow_request_wait_seconds_total[2m])) > 0.5 * rate(tessera_request_duration_seconds_sum[2m])
          )
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'Requests to {{ $labels.instance }} take longer than latency-target. `tessera doctor` says why.' }
      - alert: TesseraCertificateExpiring
        expr: tessera_certificate_expires_in_seconds < 14 * 86400
        for: 5m
        labels: { severity: warning }
        annotations: { summary: 'The {{ $labels.kind }} certificate of {{ $labels.instance }} has less than 14 days left.' }
  - name: tessera-group
    rules:
      - alert: TesseraNoPrimary
        expr: max by (namespace, job) (tessera_group_has_primary) == 0
        for: 15s
        labels: { severity: critical }
        annotations: { summary: 'The group {{ $labels.job }} has no primary. `tessera group status` says why.' }
      # A member that is stuck or whose disk fails is not eligible either, but is meant to have a copy.
      - alert: TesseraOneCopy
        expr: |
          max by (namespace, job) (tessera_group_copies) < 2
          and count by (namespace, job) (group by (namespace, job, member) (
            tessera_group_member_eligible == 1 or tessera_group_member_can_write == 0
            or (tessera_group_member_can_vote == 0 and tessera_group_member_eligible)
          )) > 1
        for: 2m
        labels: { severity: critical }
        annotations: { summary: 'The group {{ $labels.job }} acknowledges writes with one copy.' }
      - alert: TesseraMemberUnreachable
        expr: min by (namespace, job, member) (tessera_group_member_reachable and on (namespace, job, instance) tessera_group_copies) == 0
        for: 2m
        labels: { severity: warning }
        annotations: { summary: 'The primary does not reach {{ $labels.member }}.' }
      - alert: TesseraMemberNotInSync
        expr: |
          min by (namespace, job, member) (
            tessera_group_member_in_sync and tessera_group_member_eligible == 1 and tessera_group_member_reachable == 1
            and on (namespace, job, instance) tessera_group_copies
          ) == 0
        for: 10m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.member }} is not in sync, so it cannot be elected.' }
      - alert: TesseraMemberCannotVote
        expr: min by (namespace, job, member) (tessera_group_member_can_vote) == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.member }} cannot write its votes to disk, so the next failure may stop the group.' }
      - alert: TesseraFilesUnreadable
        expr: tessera_group_files_unreadable == 1
        for: 5m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} cannot read its configuration, so its next start would fail. Run tessera group diff.' }
  - name: tessera-cluster
    rules:
      - alert: TesseraClusterDown
        expr: max by (namespace, job) (redis_cluster_state) == 0 or min by (namespace, job) (redis_cluster_slots_fail) > 0
        for: 30s
        labels: { severity: critical }
        annotations: { summary: 'Slots of the cluster {{ $labels.job }} have no primary. `tessera cluster status` says why.' }
      - alert: TesseraShardOneCopy
        expr: tessera_cluster_copies < 2 unless on (namespace, job, shard) tessera_cluster_sync_eligible == 0
        for: 2m
        labels: { severity: critical }
        annotations: { summary: 'The primary {{ $labels.instance }} acknowledges writes with one copy.' }
      - alert: TesseraNodeNotInSync
        expr: tessera_cluster_in_sync == 0 and tessera_cluster_sync_eligible == 1
        for: 10m
        labels: { severity: warning }
        annotations: { summary: '{{ $labels.instance }} is not in sync, so it cannot be elected.' }
      - alert: TesseraNodeCannotVote
        expr: redis_cluster_can_vote == 0
        for: 1m
        labels: { severity: critical }
        annotations: { summary: '{{ $labels.instance }} cannot write nodes.conf, so it has no vote.' }
