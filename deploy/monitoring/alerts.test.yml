# promtool test rules alerts.test.yml. Each test lists all alerts that fire.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a node that has answered is down, and a target that is no Tessera is left alone
    interval: 1m
    input_series:
      - { series: 'up{job="shop",instance="a"}', values: '1 0x20' }
      - { series: 'tessera_disk_size_bytes{job="shop",instance="a"}', values: '100 stale' }
      - { series: 'up{job="shop",instance="other"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="TesseraDown",instance="a"}', value: 1 }

  - name: a node that is down and a job without targets are reported for over a day, or until they are back
    interval: 5m
    input_series:
      - { series: 'up{job="down",instance="a"}', values: '1 0x310' }
      - { series: 'tessera_disk_size_bytes{job="down",instance="a"}', values: '100 stale' }
      - { series: 'up{job="gone",instance="a"}', values: '1 stale' }
      - { series: 'tessera_disk_size_bytes{job="gone",instance="a"}', values: '100 stale' }
      - { series: 'up{job="back",instance="a"}', values: '1 stale _x10 1x300' }
      - { series: 'tessera_disk_size_bytes{job="back",instance="a"}', values: '100 stale' }
      - { series: 'up{job="other",instance="a"}', values: '1 stale' }
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - { labels: '{alertname="TesseraDown",job="down"}', value: 1 }
          - { labels: '{alertname="TesseraGone",job="gone"}', value: 1 }

  - name: full memory matters only where nothing makes room
    interval: 1m
    input_series:
      - { series: 'tessera_memory_fullness_ratio{job="shop",instance="a"}', values: '0.95x20' }
      - { series: 'redis_instance_info{job="shop",instance="a",maxmemory_policy="noeviction"}', values: '1x20' }
      - { series: 'tessera_memory_fullness_ratio{job="shop",instance="cache"}', values: '0.95x20' }
      - { series: 'redis_instance_info{job="shop",instance="cache",maxmemory_policy="allkeys-lru"}', values: '1x20' }
      - { series: 'tessera_memory_fullness_ratio{job="shop",instance="compressible"}', values: '0.5x20' }
      - { series: 'redis_instance_info{job="shop",instance="compressible",maxmemory_policy="noeviction"}', values: '1x20' }
      - { series: 'redis_memory_used_bytes{job="shop",instance="compressible"}', values: '95x20' }
      - { series: 'redis_memory_max_bytes{job="shop",instance="compressible"}', values: '100x20' }
      - { series: 'redis_errors_total{job="shop",instance="a",err="OOM"}', values: '0+3x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="TesseraMemoryNearlyFull",instance="a"}', value: 1 }
          - { labels: '{alertname="TesseraOutOfMemory",instance="a"}', value: 1 }

  - name: a disk is nearly full, and then fails
    interval: 1m
    input_series:
      - { series: 'up{job="shop",instance="a"}', values: '1x20' }
      - { series: 'tessera_disk_free_bytes{job="shop",instance="a"}', values: '5x20' }
      - { series: 'tessera_disk_size_bytes{job="shop",instance="a"}', values: '100x20' }
      - { series: 'redis_aof_last_write_status{job="shop",instance="a"}', values: '1x5 0x15' }
      - { series: 'tessera_disk_free_bytes{job="shop",instance="b"}', values: '50x20' }
      - { series: 'tessera_disk_size_bytes{job="shop",instance="b"}', values: '100x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="TesseraDiskNearlyFull",instance="a"}', value: 1 }
          - { labels: '{alertname="TesseraDiskFailing",instance="a"}', value: 1 }

  - name: the archive fails and falls behind
    interval: 1m
    input_series:
      - { series: 'tessera_archive_lag_seconds{job="shop",instance="a"}', values: '0+60x20' }
      - { series: 'tessera_archive_failing{job="shop",instance="a"}', values: '1x20' }
      - { series: 'tessera_archive_lag_seconds{job="shop",instance="b"}', values: '5x20' }
      - { series: 'tessera_archive_failing{job="shop",instance="b"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - { labels: '{alertname="TesseraBackupTooOld",instance="a"}', value: 1 }
          - { labels: '{alertname="TesseraBackupFailing",instance="a"}', value: 1 }

  - name: an old snapshot matters only where snapshots are wanted
    interval: 1m
    input_series:
      - { series: 'redis_rdb_last_save_timestamp_seconds{job="shop",instance="a"}', values: '-90000x130' }
      - { series: 'redis_rdb_changes_since_last_save{job="shop",instance="a"}', values: '7x130' }
      - { series: 'redis_aof_enabled{job="shop",instance="a"}', values: '0x130' }
      - { series: 'tessera_config_save_points{job="shop",instance="a"}', values: '3x130' }
      - { series: 'redis_rdb_last_save_timestamp_seconds{job="shop",instance="cache"}', values: '-90000x130' }
      - { series: 'redis_rdb_changes_since_last_save{job="shop",instance="cache"}', values: '7x130' }
      - { series: 'redis_aof_enabled{job="shop",instance="cache"}', values: '0x130' }
      - { series: 'tessera_config_save_points{job="shop",instance="cache"}', values: '0x130' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 125m
        exp_samples:
          - { labels: '{alertname="TesseraSnapshotTooOld",instance="a"}', value: 1 }

  - name: a replica has lost its primary, which a witness of a group never has
    interval: 1m
    input_series:
      - { series: 'redis_master_link_up{job="shop",instance="a"}', values: '0x20' }
      - { series: 'redis_master_link_up{job="shop",instance="w"}', values: '0x20' }
      - { series: 'tessera_group_info{job="shop",instance="w"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="TesseraReplicaDisconnected",instance="a"}', value: 1 }

  - name: no member knows a primary
    interval: 1m
    input_series:
      - { series: 'tessera_group_has_primary{job="shop",instance="a"}', values: '0x20' }
      - { series: 'tessera_group_has_primary{job="shop",instance="b"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="TesseraNoPrimary"}', value: 1 }

  - name: a member that is cut off does not speak for the group
    interval: 1m
    input_series:
      - { series: 'tessera_group_has_primary{job="shop",instance="a"}', values: '1x20' }
      - { series: 'tessera_group_has_primary{job="shop",instance="b"}', values: '0x20' }
      - { series: 'tessera_group_copies{job="shop",instance="a"}', values: '2x20' }
      - { series: 'tessera_group_member_reachable{job="shop",instance="b",member="a"}', values: '0x20' }
      - { series: 'tessera_group_member_in_sync{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_reachable{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_in_sync{job="shop",instance="a",member="b"}', values: '0x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="b"}', values: '1x20' }
      - { series: 'tessera_group_member_reachable{job="shop",instance="a",member="b"}', values: '0x20' }
      - { series: 'tessera_group_member_in_sync{job="shop",instance="a",member="c"}', values: '1x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="c"}', values: '1x20' }
      - { series: 'tessera_group_member_reachable{job="shop",instance="a",member="c"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="TesseraMemberUnreachable",member="b"}', value: 1 }

  - name: the only replica is out of sync, and the witness cannot vote
    interval: 1m
    input_series:
      - { series: 'tessera_group_copies{job="shop",instance="a"}', values: '1x20' }
      - { series: 'tessera_group_member_can_vote{job="shop",instance="a",member="w"}', values: '0x20' }
      - { series: 'tessera_group_member_in_sync{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_reachable{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_in_sync{job="shop",instance="a",member="b"}', values: '0x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="b"}', values: '1x20' }
      - { series: 'tessera_group_member_reachable{job="shop",instance="a",member="b"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="TesseraOneCopy"}', value: 1 }
          - { labels: '{alertname="TesseraMemberNotInSync",member="b"}', value: 1 }
          - { labels: '{alertname="TesseraMemberCannotVote",member="w"}', value: 1 }

  - name: a stuck member leaves one copy
    interval: 1m
    input_series:
      - { series: 'tessera_group_copies{job="shop",instance="a"}', values: '1x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="b"}', values: '0x20' }
      - { series: 'tessera_group_member_can_write{job="shop",instance="a",member="b"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="TesseraOneCopy"}', value: 1 }

  - name: each problem of health fires by its level, and one that several members see fires once
    interval: 1m
    input_series:
      - { series: 'tessera_health_problem{job="shop",instance="a",code="any",level="down",scope="node"}', values: '1x20' }
      - { series: 'tessera_health_problem{job="shop",instance="b",code="any",level="error",scope="node"}', values: '1x20' }
      - { series: 'tessera_health_problem{job="shop",instance="c",code="loading",level="down",scope="node"}', values: '1x20' }
      - { series: 'tessera_health_problem{job="shop",instance="a",code="any",level="warning",scope="group",member="d"}', values: '1x20' }
      - { series: 'tessera_health_problem{job="shop",instance="b",code="any",level="warning",scope="group",member="d"}', values: '1x20' }
      - { series: 'tessera_health_problem{job="shop",instance="e",code="any",level="advice",scope="node"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="TesseraNotReady",instance="a"}', value: 1 }
          - { labels: '{alertname="TesseraNeedsRepair",instance="b"}', value: 1 }
          - { labels: '{alertname="TesseraNeedsRepair",instance="c"}', value: 1 }
          - { labels: '{alertname="TesseraNeedsRepair",member="d"}', value: 1 }

  - name: advice and slowness are reported once they last
    interval: 1m
    input_series:
      - { series: 'tessera_health_problem{job="shop",instance="a",code="any",level="advice",scope="node"}', values: '1x130' }
      - { series: 'tessera_health_problem{job="shop",instance="b",code="any",level="slow",scope="node"}', values: '1x130' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - { labels: '{alertname="TesseraAdvice",instance="a"}', value: 1 }
          - { labels: '{alertname="TesseraAdvice",instance="b"}', value: 1 }

  - name: a member with sync-eligible no fires nothing
    interval: 1m
    input_series:
      - { series: 'tessera_group_has_primary{job="shop",instance="a"}', values: '1x20' }
      - { series: 'tessera_group_copies{job="shop",instance="a"}', values: '1x20' }
      - { series: 'tessera_group_member_in_sync{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_reachable{job="shop",instance="a",member="a"}', values: '1x20' }
      - { series: 'tessera_group_member_in_sync{job="shop",instance="a",member="b"}', values: '0x20' }
      - { series: 'tessera_group_member_eligible{job="shop",instance="a",member="b"}', values: '0x20' }
      - { series: 'tessera_group_member_reachable{job="shop",instance="a",member="b"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []

  - name: slots of a cluster have no primary, and a node cannot vote
    interval: 1m
    input_series:
      - { series: 'redis_cluster_state{job="shop",instance="a"}', values: '1x20' }
      - { series: 'redis_cluster_slots_fail{job="shop",instance="a"}', values: '5461x20' }
      - { series: 'redis_cluster_can_vote{job="shop",instance="a"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="TesseraClusterDown"}', value: 1 }
          - { labels: '{alertname="TesseraNodeCannotVote",instance="a"}', value: 1 }

  - name: a member's configuration has an error
    interval: 1m
    input_series:
      - { series: 'tessera_group_files_unreadable{job="shop",instance="a"}', values: '1x20' }
      - { series: 'tessera_group_files_unreadable{job="shop",instance="b"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="TesseraFilesUnreadable",instance="a"}', value: 1 }

  - name: the replica of a synchronous cluster is out of sync
    interval: 1m
    input_series:
      - { series: 'tessera_cluster_copies{job="shop",instance="a",shard="s"}', values: '1x20' }
      - { series: 'tessera_cluster_in_sync{job="shop",instance="b",shard="s"}', values: '0x20' }
      - { series: 'tessera_cluster_sync_eligible{job="shop",instance="b",shard="s"}', values: '1x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="TesseraShardOneCopy",instance="a"}', value: 1 }
          - { labels: '{alertname="TesseraNodeNotInSync",instance="b"}', value: 1 }

  - name: a node with sync-eligible no fires nothing
    interval: 1m
    input_series:
      - { series: 'tessera_cluster_copies{job="shop",instance="a",shard="s"}', values: '1x20' }
      - { series: 'tessera_cluster_in_sync{job="shop",instance="b",shard="s"}', values: '0x20' }
      - { series: 'tessera_cluster_sync_eligible{job="shop",instance="b",shard="s"}', values: '0x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []

  - name: requests are slow, and a certificate is about to expire
    interval: 30s
    input_series:
      - { series: 'tessera_slow_requests_total{job="shop",instance="many"}', values: '0+2000x20' }
      - { series: 'tessera_request_duration_seconds_count{job="shop",instance="many"}', values: '0+100000x20' }
      - { series: 'tessera_request_duration_seconds_sum{job="shop",instance="many"}', values: '0+500x20' }
      - { series: 'tessera_slow_request_wait_seconds_total{job="shop",instance="many",cause="replicas"}', values: '0+120x20' }
      - { series: 'tessera_slow_requests_total{job="shop",instance="stalls"}', values: '0+500x20' }
      - { series: 'tessera_request_duration_seconds_count{job="shop",instance="stalls"}', values: '0+100000x20' }
      - { series: 'tessera_request_duration_seconds_sum{job="shop",instance="stalls"}', values: '0+500x20' }
      - { series: 'tessera_slow_request_wait_seconds_total{job="shop",instance="stalls",cause="replicas"}', values: '0+400x20' }
      - { series: 'tessera_slow_requests_total{job="shop",instance="well"}', values: '0+50x20' }
      - { series: 'tessera_request_duration_seconds_count{job="shop",instance="well"}', values: '0+100000x20' }
      - { series: 'tessera_request_duration_seconds_sum{job="shop",instance="well"}', values: '0+500x20' }
      - { series: 'tessera_slow_request_wait_seconds_total{job="shop",instance="well",cause="replicas"}', values: '0+5x20' }
      - { series: 'tessera_certificate_expires_in_seconds{job="shop",instance="many",kind="server"}', values: '86400x20' }
      - { series: 'tessera_certificate_expires_in_seconds{job="shop",instance="well",kind="server"}', values: '8640000x20' }
    promql_expr_test:
      - expr: count by (alertname, instance, member) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="TesseraSlowRequests",instance="many"}', value: 1 }
          - { labels: '{alertname="TesseraSlowRequests",instance="stalls"}', value: 1 }
          - { labels: '{alertname="TesseraCertificateExpiring",instance="many"}', value: 1 }
