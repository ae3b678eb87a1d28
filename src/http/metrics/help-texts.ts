/** What each metric means. A line has the name without its prefix, and the text. */

const redis = textsOf('redis_', `
  up 1 while the node answers.
  exporter_last_scrape_error Always 0, since a scrape that fails gets no metrics.
  instance_info Always 1; the labels describe the node.
  uptime_in_seconds Time since the start.
  start_time_seconds Unix time of the start.
  process_id Id of the process.
  io_threads_active 1 if threads serve the sockets.
  hz Background cycles a second.
  configured_hz The directive hz.
  config_maxclients The directive maxclients.
  config_maxmemory The directive maxmemory, in bytes.
  config_io_threads The directive io-threads.
  config_repl_backlog_size The directive repl-backlog-size, in bytes.
  config_client_output_buffer_limit_bytes Hard and soft limits of client-output-buffer-limit, by class of clients.
  config_client_output_buffer_limit_overcome_seconds How long a client may stay above its soft limit, by class of clients.

  connected_clients Connected clients, without replicas.
  blocked_clients Clients that wait in a blocking command.
  max_clients Most clients that may be connected.
  tracking_clients Clients with CLIENT TRACKING.
  clients_in_timeout_table Blocked clients that have a timeout.
  pubsub_clients Clients with subscriptions.
  watching_clients Clients that WATCH keys.
  total_watched_keys Keys that clients WATCH.
  total_blocking_keys Keys that blocked clients wait for.
  total_blocking_keys_on_nokey Keys whose deletion would unblock a client.
  client_recent_max_output_buffer_bytes Largest output buffer of a client in the last seconds.
  client_recent_max_input_buffer_bytes Largest input buffer of a client in the last seconds.
  connections_received_total Connections that were accepted.
  rejected_connections_total Connections that were rejected.
  evicted_clients_total Clients closed because of maxmemory-clients.
  client_query_buffer_limit_disconnections_total Clients closed because of client-query-buffer-limit.
  client_output_buffer_limit_disconnections_total Clients closed because of client-output-buffer-limit.
  reply_buffer_shrinks_total Times that a reply buffer was made smaller.
  reply_buffer_expands_total Times that a reply buffer was made larger.
  tracking_total_keys Keys that are tracked for client-side caches.
  tracking_total_items Pairs of a tracked key and a client that caches it.
  tracking_total_prefixes Prefixes that are tracked in broadcast mode.
  pubsub_channels Channels with subscribers.
  pubsub_patterns Patterns with subscribers.
  pubsubshard_channels Sharded channels with subscribers.
  migrate_cached_sockets_total Connections that MIGRATE keeps open.

  total_system_memory_bytes Memory of the host.
  memory_max_bytes Limit of used memory; 0 for none.
  memory_used_bytes Memory in use, which maxmemory limits.
  memory_used_rss_bytes Resident memory of the process.
  memory_used_peak_bytes Most memory that has been in use.
  memory_used_startup_bytes Memory in use at the start.
  memory_used_dataset_bytes Memory in use for data.
  memory_used_overhead_bytes Memory in use for anything but data.
  memory_used_lua_bytes Memory of the Lua engine for EVAL.
  memory_used_vm_eval_bytes Memory of the Lua engine for EVAL.
  memory_used_vm_functions_bytes Memory of the Lua engine for functions.
  memory_used_vm_total Bytes of the Lua engines for EVAL and functions.
  memory_used_scripts_eval_bytes Memory of cached scripts.
  memory_used_functions_bytes Memory of function libraries.
  memory_used_scripts_bytes Memory of cached scripts and function libraries.
  allocator_allocated_bytes Memory that the allocator has handed out.
  allocator_active_bytes Memory of the allocator's pages in use.
  allocator_resident_bytes Resident memory of the allocator.
  allocator_muzzy_bytes Free memory that the system may take from the allocator.
  allocator_frag_ratio Active memory of the allocator divided by allocated memory.
  allocator_frag_bytes Active memory of the allocator minus allocated memory.
  allocator_rss_ratio Resident memory of the allocator divided by active memory.
  allocator_rss_bytes Resident memory of the allocator minus active memory.
  mem_fragmentation_ratio Resident memory of the process divided by used memory.
  mem_fragmentation_bytes Resident memory of the process minus used memory.
  mem_clients_normal Bytes in the buffers of clients.
  mem_clients_slaves Bytes in the buffers of replicas.
  mem_cluster_links_bytes Memory of the links of the cluster bus.
  mem_aof_buffer_bytes Memory of the buffers for the AOF.
  mem_replication_backlog_bytes Memory of the replication backlog.
  mem_total_replication_buffers_bytes Memory of all replication buffers.
  mem_not_counted_for_eviction_bytes Memory that does not count towards maxmemory.
  mem_overhead_db_hashtable_rehashing_bytes Extra memory of hash tables that are being resized.
  lazyfree_pending_objects Values that wait to be freed in the background.
  lazyfreed_objects Values that were freed in the background.
  active_defrag_running Above 0 while memory is defragmented.
  defrag_hits Allocations that defragmentation has moved.
  defrag_misses Allocations that defragmentation has left in place.
  defrag_key_hits Keys that defragmentation has moved.
  defrag_key_misses Keys that defragmentation has left in place.
  number_of_cached_scripts Scripts in the cache.
  number_of_functions Functions that are loaded.
  number_of_libraries Function libraries that are loaded.
  evicted_scripts_total Scripts that were evicted from the cache.

  db_keys Keys, by database.
  db_keys_expiring Keys with a TTL, by database.
  db_keys_with_expiring_items Keys with fields that have a TTL, by database.
  db_avg_ttl_seconds Estimated mean TTL of the keys that have one, by database.
  keyspace_hits_total Lookups that found their key.
  keyspace_misses_total Lookups that did not find their key.
  expired_keys_total Keys that have expired.
  expired_subkeys_total Hash fields that have expired.
  expired_stale_percentage Estimated percentage of keys with a TTL that have expired and are still there.
  expired_time_cap_reached_total Cycles of active expiry that ran out of time.
  expire_cycle_cpu_time_ms_total Time spent on active expiry.
  evicted_keys_total Keys evicted because of maxmemory.
  current_eviction_exceeded_time_ms Time since used memory rose above maxmemory.
  eviction_exceeded_time_ms_total Time that used memory has been above maxmemory.

  commands_processed_total Commands that were executed.
  commands_total Calls, by command.
  commands_duration_seconds_total Execution time, by command.
  commands_rejected_calls_total Calls that were rejected before execution, by command.
  commands_failed_calls_total Calls that failed in execution, by command.
  commands_latencies_usec Execution times in microseconds, by command.
  latency_percentiles_usec Percentiles of execution time in microseconds, by command.
  errors_total Error replies, by their first word.
  total_error_replies Error replies.
  unexpected_error_replies Errors of commands from the primary.
  dump_payload_sanitizations Serialized values that were checked in depth.
  slowlog_length Entries in the slow log.
  slowlog_last_id Id of the newest entry in the slow log.
  last_slow_execution_duration_seconds Execution time of the newest entry in the slow log.
  latency_spike_last Unix time of the latest latency spike, by event.
  latency_spike_duration_seconds Duration of the latest latency spike, by event.
  acl_access_denied_auth_total Authentications that failed.
  acl_access_denied_cmd_total Calls rejected because the user may not use the command.
  acl_access_denied_key_total Calls rejected because the user may not use a key.
  acl_access_denied_channel_total Calls rejected because the user may not use a channel.

  net_input_bytes_total Bytes read from the network.
  net_output_bytes_total Bytes written to the network.
  net_repl_input_bytes_total Bytes read from a primary.
  net_repl_output_bytes_total Bytes written to replicas.
  total_reads_processed Reads from sockets.
  total_writes_processed Writes to sockets.
  io_threaded_reads_processed Reads by I/O threads other than the main thread.
  io_threaded_writes_processed Writes by I/O threads other than the main thread.
  eventloop_cycles_total Iterations of the event loop.
  eventloop_duration_sum_usec_total Time spent in the event loop, in microseconds.
  eventloop_duration_cmd_sum_usec_total Time spent on commands, in microseconds.
  instantaneous_eventloop_cycles_per_sec Recent iterations of the event loop a second.
  instantaneous_eventloop_duration_usec Recent duration of an iteration of the event loop, in microseconds.
  cpu_sys_seconds_total System CPU time of the process.
  cpu_user_seconds_total User CPU time of the process.
  cpu_sys_main_thread_seconds_total System CPU time of the main thread.
  cpu_user_main_thread_seconds_total User CPU time of the main thread.
  cpu_sys_children_seconds_total System CPU time of child processes; Tessera has none.
  cpu_user_children_seconds_total User CPU time of child processes; Tessera has none.
  latest_fork_usec Duration of the latest fork in microseconds; Tessera never forks.
  latest_fork_seconds Duration of the latest fork; Tessera never forks.
  module_fork_in_progress 1 while a module's fork runs; Tessera never forks.
  module_fork_last_cow_size Copy-on-write bytes of a module's last fork; Tessera never forks.

  loading_dump_file 1 while data is loaded.
  async_loading 1 while a full sync is loaded and the old data is kept.
  rdb_changes_since_last_save Changes since the last snapshot.
  rdb_bgsave_in_progress 1 while a snapshot is written.
  rdb_last_save_timestamp_seconds Unix time of the last successful snapshot.
  rdb_last_bgsave_status 1 if the last background snapshot succeeded.
  rdb_last_bgsave_duration_sec Duration of the last background snapshot; -1 before the first.
  rdb_current_bgsave_duration_sec Time since the running snapshot began; -1 without one.
  rdb_saves_total Snapshots since the start.
  rdb_last_cow_size_bytes Copy-on-write memory of the last snapshot.
  rdb_last_load_loaded_keys Keys loaded from the last RDB file.
  rdb_last_load_expired_keys Keys of the last RDB file that had expired.
  aof_enabled 1 if the AOF is on.
  aof_rewrite_in_progress 1 while the AOF is rewritten.
  aof_rewrite_scheduled 1 while an AOF rewrite waits to begin.
  aof_pending_rewrite 1 while an AOF rewrite waits to begin.
  aof_last_rewrite_duration_sec Duration of the last AOF rewrite; -1 before the first.
  aof_current_rewrite_duration_sec Time since the running AOF rewrite began; -1 without one.
  aof_last_bgrewrite_status 1 if the last AOF rewrite succeeded.
  aof_last_write_status 1 if the last write to the AOF succeeded.
  aof_last_cow_size_bytes Copy-on-write memory of the last AOF rewrite.
  aof_current_size_bytes Size of the AOF.
  aof_base_size_bytes Size of the AOF after the start or the last rewrite.
  aof_buffer_length Bytes that wait to be written to the AOF.
  aof_pending_bio_fsync Syncs of the AOF that are pending.
  aof_delayed_fsync Syncs of the AOF that were late.

  connected_slaves Connected replicas.
  connected_slave_offset_bytes Replication offset that a replica has acknowledged.
  connected_slave_lag_seconds Time since a replica's last acknowledgement.
  master_repl_offset Replication offset of this node.
  second_repl_offset Offset up to which the previous replication id is accepted; -1 without one.
  replication_backlog_bytes Size of the replication backlog.
  repl_backlog_is_active 1 if there is a replication backlog.
  repl_backlog_first_byte_offset Replication offset at which the backlog begins.
  repl_backlog_history_bytes Data in the replication backlog.
  replica_resyncs_full Full syncs served to replicas.
  replica_partial_resync_accepted Partial syncs that were accepted.
  replica_partial_resync_denied Partial syncs that were denied.
  slave_info Always 1 on a replica; the labels name its primary.
  slave_priority The directive replica-priority.
  slave_repl_offset Replication offset that this replica has applied.
  slave_expires_tracked_keys Keys with a TTL that were written on this replica.
  master_link_up 1 while the link to the primary is up.
  master_last_io_seconds_ago Seconds since the primary was last heard; -1 without a link.
  master_sync_in_progress 1 during a full sync from the primary.

  cluster_enabled 1 in cluster mode.
  cluster_state 1 while the cluster serves.
  cluster_can_vote 0 while nodes.conf cannot be written, under cluster-config-save-behavior best-effort.
  cluster_connections Connections of the cluster bus.
  cluster_known_nodes Nodes that this node knows, itself included.
  cluster_size Primaries that have slots.
  cluster_current_epoch Highest epoch that this node has seen.
  cluster_my_epoch Configuration epoch of this node, or of its primary.
  cluster_slots_assigned Slots that have an owner.
  cluster_slots_ok Slots whose owner is reachable.
  cluster_slots_pfail Slots whose owner this node suspects to have failed.
  cluster_slots_fail Slots whose owner has failed.
  cluster_messages_sent_total Messages sent on the cluster bus.
  cluster_messages_received_total Messages received on the cluster bus.
  cluster_slot_migration_active_tasks Slot migrations in progress.
  cluster_slot_migration_active_trim_running 1 while the keys of migrated slots are removed.
  total_cluster_links_buffer_limit_exceeded Bus links closed because of cluster-link-sendbuf-limit.
`);

const tessera = textsOf('tessera_', `
  shard_keys Keys of a shard.
  shard_expires Keys of a shard that have a TTL.
  shard_used_bytes Memory that a shard uses.
  shard_reserved_bytes Memory that a shard has reserved.
  shard_commands Commands that a shard has executed.
  shard_batches Batches that a shard has executed.
  shard_leases Commands over several shards that a shard has coordinated.
  shard_narrow_scripts Always 0; kept for existing dashboards.
  shard_widened_scripts Always 0; kept for existing dashboards.
  shard_ops_per_sec Recent commands a second of a shard.
  shard_busy_percent Share of the last second in which a worker worked for a shard.
  shard_held_usec Time for which commands have held a shard's lock exclusively, in microseconds.
  shard_request_ring_bytes Requests that wait for a shard.
  shard_reply_ring_bytes Replies of a shard that wait for the main thread.
  shard_ring_capacity_bytes Capacity of a shard's request queue.
  shard_heap_used_bytes JavaScript heap of the worker of a shard's number.
  shard_heap_resident_bytes Resident memory of the JavaScript heap of the worker of a shard's number, used or not.
  shard_buffer_bytes Buffers that only the worker of a shard's number has.
  shard_gc_count Garbage collections of the worker of a shard's number.
  shard_gc_pause_max_ms Longest garbage collection of the worker of a shard's number.
  shard_gc_pause_total_ms Time that the worker of a shard's number has spent on garbage collection.
  thread_clients Clients of the main thread (door) or another I/O thread.
  health_problem 1 for each problem that health reports now. A node without problems has no such series.
  stuck_shards Shards with queued work that no thread executes.
  disk_stalled 1 while a write or a sync takes longer than disk-timeout.
  running_doors I/O threads that run.
  running_workers Workers that run.
  moved_clients_total Times that a client has moved to another I/O thread.
  direct_commands_total Commands and transactions that an I/O thread has executed as they arrived.
  queued_commands_total Commands and transactions that went through a shard's queue.
  lock_waits_total Times that an I/O thread has waited for a shard's lock.
  lock_wait_seconds_total Time for which I/O threads have waited for shards' locks.
  thread_running 1 if an I/O thread runs.
  thread_busy_percent Share of the last second in which a thread worked.
  thread_heap_used_bytes JavaScript heap of a thread.
  thread_heap_resident_bytes Resident memory of a thread's JavaScript heap, used or not.
  thread_buffer_bytes Buffers that only this thread has.
  thread_gc_count Garbage collections of a thread.
  thread_gc_pause_max_ms Longest garbage collection of a thread.
  thread_gc_pause_total_ms Time that a thread has spent on garbage collection.
  db_memory_bytes Memory of a database's keys and values.
  db_memory_max_bytes A database's own limit, or 0, with the policy that holds for it.
  db_evictions_total Keys that were evicted from a database.
  db_hits_total Reads that found their key in a database.
  db_misses_total Reads that did not find their key in a database.
  memory_fullness_ratio Memory that cannot be freed without losing keys, as a share of the nearer limit.
  maxmemory_effective_bytes The nearer limit: maxmemory, or what the limit of the process leaves for the data.
  maxmemory_process_bytes Limit of the resident size: maxmemory-process, or that of the container or host.
  process_memory_bytes Resident memory outside the shards' arenas, by what it holds.
  throttled_connections_total Connections that were delayed or rejected by a rate limit.
  throttled_commands_total Commands that were delayed or rejected by a rate limit.
  archive_info Always 1; the label says what the node does with its archive.
  archive_failing 1 while the archive cannot be used.
  archive_last_upload_age_seconds Time since this process has last uploaded to the archive; -1 if it has not.
  archive_lag_seconds Age of the oldest write that the archive lacks; on a standby, the time since it had all of the archive.
  archive_waiting_bytes Bytes of the replication stream that are not uploaded yet.
  archive_uploaded_bytes_total Bytes uploaded to the archive.
  archive_last_snapshot_timestamp_seconds Unix time of the last snapshot in the archive; 0 on a node that uploads nothing.
  group_info The name of the group, and this member's address.
  group_epoch The epoch of the group, which grows with every election.
  group_has_primary 1 while this member knows a primary that serves.
  group_has_majority 1 while this member reaches a majority.
  group_files_differences Settings in this member's configuration files that are not in force.
  group_files_unreadable 1 if this member's configuration files have an error.
  group_copies On the primary, the members that have every acknowledged write, with itself.
  group_member_eligible 0 for a member with sync-eligible no, and while it stops or cannot write. Witnesses are left out.
  cluster_copies On a primary of a synchronous cluster, the nodes that have every acknowledged write, with itself.
  cluster_in_sync 1 if this node has every acknowledged write of its replica set.
  cluster_sync_eligible The directive sync-eligible.
  disk_free_bytes Room for the server on the file system of dir.
  disk_size_bytes Size of the file system of dir.
  config_save_points The number of rules in the directive save.
  audit_written_lines_total Lines written to the audit log.
  audit_lost_lines_total Lines of the audit log that were dropped because its disk was full or slow.
  audit_failing 1 while the audit log cannot be written, or has lost lines within the last minute.
  pattern_keys Keys that match a pattern of metrics-key-patterns.
  pattern_bytes Memory of the keys that match a pattern of metrics-key-patterns.
  pattern_without_expiry_bytes Memory of the keys of a pattern that never expire.
  pattern_idle_bytes Memory of the keys of a pattern that have not been used for an hour.
  cold_keys Keys whose values are on disk.
  compressed_keys Keys whose values are compressed.
  compressed_bytes Memory that compressed values take.
  compression_saved_bytes Memory that compressed values would take more without compression.
  compressions_total Values that were compressed.
  compressions_without_gain_total Values that were left as they are, since they did not shrink.
  decompressions_total Compressed values that came back into use.
  group_member_primary 1 for the member that serves as the primary.
  group_member_reachable 1 if a member answers this one.
  group_member_in_sync 1 if a member has every acknowledged write. Witnesses are left out.
  group_member_can_vote 0 if a member that answers cannot write its votes to disk.
  group_member_can_write 0 if a member that answers cannot write its data to disk. Witnesses are left out.
  group_member_lag_bytes Bytes of the replication stream that a member has not acknowledged.
  request_duration_seconds Time from the read of a request to the write of its reply, estimated from a sample.
  request_wait_seconds The part of that time that has one cause, for the requests that have such a part.
  replica_confirmation_seconds Time that an in-sync replica takes to confirm writes.
  slow_requests_total Requests that took latency-target or longer.
  slow_request_wait_seconds_total The time of those requests, by cause.
  forwarded_commands_total Commands that were passed on to another node.
  certificate_expires_in_seconds Time until a certificate in use expires.
  slot_key_count Keys of a slot, for the slots with the most.
  slot_memory_bytes Memory of a slot's keys.
  slot_cpu_usec Execution time of a slot's commands, in microseconds.
  slot_network_bytes_in Bytes of the requests for a slot.
  slot_network_bytes_out Bytes of the replies for a slot.
`);

/** Returns undefined for a metric that is made of a field which has no text here. */
export function helpOf(name: string): string | undefined {
  const [, type, direction] = /^redis_cluster_stats_messages_(.+)_(sent|received)$/.exec(name) ?? [];
  return type === undefined ? redis.get(name) ?? tessera.get(name) : `Messages of type ${type} ${direction} on the cluster bus.`;
}

function textsOf(prefix: string, lines: string): ReadonlyMap<string, string> {
  return new Map(Array.from(lines.matchAll(/^ +(\w+) (.+)$/gm), ([, name, text]) => [prefix + name!, text!]));
}
