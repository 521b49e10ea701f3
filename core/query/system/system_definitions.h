// The system's tables as CQL: what drivers and cqlsh read. Columns and types are Cassandra's to the letter, because drivers
// check types when they decode; a table without rows here is one that some client asks for, or prints.
#pragma once

namespace ringlet {

inline constexpr const char* kSystemTables[] = {
    // --- system ---
    "CREATE TABLE system.local (key text PRIMARY KEY, bootstrapped text, broadcast_address inet, broadcast_port int, "
    "cluster_name text, cql_version text, data_center text, gossip_generation int, host_id uuid, listen_address inet, "
    "listen_port int, native_protocol_version text, partitioner text, rack text, release_version text, rpc_address "
    "inet, "
    "rpc_port int, schema_version uuid, tokens set<varchar>, truncated_at map<uuid, blob>)",
    "CREATE TABLE system.peers (peer inet PRIMARY KEY, data_center text, host_id uuid, preferred_ip inet, rack text, "
    "release_version text, rpc_address inet, schema_version uuid, tokens set<varchar>)",
    "CREATE TABLE system.peers_v2 (peer inet, peer_port int, data_center text, host_id uuid, native_address inet, "
    "native_port int, preferred_ip inet, preferred_port int, rack text, release_version text, schema_version uuid, "
    "tokens set<varchar>, PRIMARY KEY (peer, peer_port))",
    "CREATE TABLE system.prepared_statements (prepared_id blob PRIMARY KEY, logged_keyspace text, query_string text)",
    "CREATE TABLE system.\"IndexInfo\" (table_name text, index_name text, value blob, PRIMARY KEY (table_name, "
    "index_name))",
    "CREATE TABLE system.built_views (keyspace_name text, view_name text, status_replicated boolean, "
    "PRIMARY KEY (keyspace_name, view_name))",
    "CREATE TABLE system.view_builds_in_progress (keyspace_name text, view_name text, start_token text, end_token "
    "text, "
    "keys_built bigint, last_token varchar, PRIMARY KEY (keyspace_name, view_name, start_token, end_token))",
    "CREATE TABLE system.compaction_history (id timeuuid PRIMARY KEY, bytes_in bigint, bytes_out bigint, "
    "columnfamily_name text, compacted_at timestamp, compaction_properties frozen<map<text, text>>, keyspace_name "
    "text, "
    "rows_merged map<int, bigint>)",
    "CREATE TABLE system.size_estimates (keyspace_name text, table_name text, range_start text, range_end text, "
    "mean_partition_size bigint, partitions_count bigint, PRIMARY KEY (keyspace_name, table_name, range_start, "
    "range_end))",
    "CREATE TABLE system.table_estimates (keyspace_name text, table_name text, range_type text, range_start text, "
    "range_end text, mean_partition_size bigint, partitions_count bigint, "
    "PRIMARY KEY (keyspace_name, table_name, range_type, range_start, range_end))",
    "CREATE TABLE system.batches (id timeuuid PRIMARY KEY, mutations list<blob>, version int)",
    "CREATE TABLE system.paxos (row_key blob, cf_id uuid, in_progress_ballot timeuuid, in_progress_read_ballot "
    "timeuuid, "
    "most_recent_commit blob, most_recent_commit_at timeuuid, most_recent_commit_version int, proposal blob, "
    "proposal_ballot timeuuid, proposal_version int, PRIMARY KEY (row_key, cf_id))",
    "CREATE TABLE system.paxos_repair_history (keyspace_name text, table_name text, "
    "points frozen<list<tuple<blob, timeuuid>>>, PRIMARY KEY (keyspace_name, table_name))",
    "CREATE TABLE system.peer_events (peer inet PRIMARY KEY, hints_dropped map<timeuuid, int>)",
    "CREATE TABLE system.peer_events_v2 (peer inet, peer_port int, hints_dropped map<timeuuid, int>, "
    "PRIMARY KEY (peer, peer_port))",
    "CREATE TABLE system.sstable_activity (keyspace_name text, columnfamily_name text, generation int, rate_120m "
    "double, "
    "rate_15m double, PRIMARY KEY ((keyspace_name, columnfamily_name, generation)))",
    "CREATE TABLE system.sstable_activity_v2 (keyspace_name text, table_name text, id text, rate_120m double, "
    "rate_15m double, PRIMARY KEY ((keyspace_name, table_name, id)))",
    "CREATE TABLE system.available_ranges (keyspace_name text PRIMARY KEY, ranges set<blob>)",
    "CREATE TABLE system.available_ranges_v2 (keyspace_name text PRIMARY KEY, full_ranges set<blob>, transient_ranges "
    "set<blob>)",
    "CREATE TABLE system.transferred_ranges (operation text, keyspace_name text, peer inet, ranges set<blob>, "
    "PRIMARY KEY ((operation, keyspace_name), peer))",
    "CREATE TABLE system.transferred_ranges_v2 (operation text, keyspace_name text, peer inet, peer_port int, "
    "ranges set<blob>, PRIMARY KEY ((operation, keyspace_name), peer, peer_port))",
    "CREATE TABLE system.repairs (parent_id timeuuid PRIMARY KEY, cfids set<uuid>, coordinator inet, coordinator_port "
    "int, "
    "last_update timestamp, participants set<inet>, participants_wp set<text>, ranges set<blob>, repaired_at "
    "timestamp, "
    "started_at timestamp, state int)",
    "CREATE TABLE system.top_partitions (keyspace_name text, table_name text, top_type text, last_update timestamp, "
    "top frozen<list<tuple<text, bigint>>>, PRIMARY KEY (keyspace_name, table_name, top_type))",

    // --- system_schema ---
    "CREATE TABLE system_schema.keyspaces (keyspace_name text PRIMARY KEY, durable_writes boolean, "
    "replication frozen<map<text, text>>)",
    "CREATE TABLE system_schema.tables (keyspace_name text, table_name text, additional_write_policy text, "
    "allow_auto_snapshot boolean, bloom_filter_fp_chance double, caching frozen<map<text, text>>, cdc boolean, comment "
    "text, "
    "compaction frozen<map<text, text>>, compression frozen<map<text, text>>, crc_check_chance double, "
    "dclocal_read_repair_chance double, default_time_to_live int, extensions frozen<map<text, blob>>, "
    "flags frozen<set<text>>, gc_grace_seconds int, id uuid, incremental_backups boolean, max_index_interval int, "
    "memtable text, memtable_flush_period_in_ms int, min_index_interval int, read_repair text, read_repair_chance "
    "double, "
    "speculative_retry text, PRIMARY KEY (keyspace_name, table_name))",
    "CREATE TABLE system_schema.columns (keyspace_name text, table_name text, column_name text, clustering_order text, "
    "column_name_bytes blob, kind text, position int, type text, PRIMARY KEY (keyspace_name, table_name, column_name))",
    "CREATE TABLE system_schema.types (keyspace_name text, type_name text, field_names frozen<list<text>>, "
    "field_types frozen<list<text>>, PRIMARY KEY (keyspace_name, type_name))",
    "CREATE TABLE system_schema.functions (keyspace_name text, function_name text, argument_types frozen<list<text>>, "
    "argument_names frozen<list<text>>, body text, called_on_null_input boolean, language text, return_type text, "
    "PRIMARY KEY (keyspace_name, function_name, argument_types))",
    "CREATE TABLE system_schema.aggregates (keyspace_name text, aggregate_name text, argument_types "
    "frozen<list<text>>, "
    "final_func text, initcond text, return_type text, state_func text, state_type text, "
    "PRIMARY KEY (keyspace_name, aggregate_name, argument_types))",
    "CREATE TABLE system_schema.indexes (keyspace_name text, table_name text, index_name text, kind text, "
    "options frozen<map<text, text>>, PRIMARY KEY (keyspace_name, table_name, index_name))",
    "CREATE TABLE system_schema.views (keyspace_name text, view_name text, additional_write_policy text, "
    "allow_auto_snapshot boolean, base_table_id uuid, base_table_name text, bloom_filter_fp_chance double, "
    "caching frozen<map<text, text>>, cdc boolean, comment text, compaction frozen<map<text, text>>, "
    "compression frozen<map<text, text>>, crc_check_chance double, dclocal_read_repair_chance double, "
    "default_time_to_live int, extensions frozen<map<text, blob>>, gc_grace_seconds int, id uuid, "
    "include_all_columns boolean, incremental_backups boolean, max_index_interval int, memtable text, "
    "memtable_flush_period_in_ms int, min_index_interval int, read_repair text, read_repair_chance double, "
    "speculative_retry text, where_clause text, PRIMARY KEY (keyspace_name, view_name))",
    "CREATE TABLE system_schema.triggers (keyspace_name text, table_name text, trigger_name text, "
    "options frozen<map<text, text>>, PRIMARY KEY (keyspace_name, table_name, trigger_name))",
    "CREATE TABLE system_schema.dropped_columns (keyspace_name text, table_name text, column_name text, "
    "dropped_time timestamp, kind text, type text, PRIMARY KEY (keyspace_name, table_name, column_name))",
    "CREATE TABLE system_schema.column_masks (keyspace_name text, table_name text, column_name text, "
    "function_argument_nulls frozen<list<boolean>>, function_argument_types frozen<list<text>>, "
    "function_argument_values frozen<list<text>>, function_keyspace text, function_name text, "
    "PRIMARY KEY (keyspace_name, table_name, column_name))",

    // --- system_virtual_schema ---
    "CREATE TABLE system_virtual_schema.keyspaces (keyspace_name text PRIMARY KEY)",
    "CREATE TABLE system_virtual_schema.tables (keyspace_name text, table_name text, comment text, "
    "PRIMARY KEY (keyspace_name, table_name))",
    "CREATE TABLE system_virtual_schema.columns (keyspace_name text, table_name text, column_name text, "
    "clustering_order text, column_name_bytes blob, kind text, position int, type text, "
    "PRIMARY KEY (keyspace_name, table_name, column_name))",

    // --- system_views ---
    "CREATE TABLE system_views.clients (address inet, port int, client_options map<text, text>, "
    "connection_stage text, driver_name text, driver_version text, hostname text, keyspace_name text, protocol_version "
    "int, "
    "request_count bigint, ssl_cipher_suite text, ssl_enabled boolean, ssl_protocol text, username text, "
    "PRIMARY KEY (address, port))",
    "CREATE TABLE system_views.settings (name text PRIMARY KEY, value text)",
    "CREATE TABLE system_views.system_properties (name text PRIMARY KEY, value text)",
    "CREATE TABLE system_views.thread_pools (name text PRIMARY KEY, active_tasks int, active_tasks_limit int, "
    "blocked_tasks bigint, blocked_tasks_all_time bigint, completed_tasks bigint, pending_tasks int)",
    "CREATE TABLE system_views.caches (name text PRIMARY KEY, capacity_bytes bigint, entry_count int, hit_count "
    "bigint, "
    "hit_ratio double, recent_hit_rate_per_second bigint, recent_request_rate_per_second bigint, request_count bigint, "
    "size_bytes bigint)",
    "CREATE TABLE system_views.sai_column_indexes (keyspace_name text, index_name text, analyzer text, column_name "
    "text, is_building boolean, is_queryable boolean, is_string boolean, table_name text, "
    "PRIMARY KEY (keyspace_name, index_name))",
    "CREATE TABLE system_views.sstable_tasks (keyspace_name text, table_name text, task_id timeuuid, "
    "completion_ratio double, kind text, progress bigint, sstables int, target_directory text, total bigint, unit "
    "text, "
    "PRIMARY KEY (keyspace_name, table_name, task_id))",
    "CREATE TABLE system_views.queries (thread_id text PRIMARY KEY, queued_micros bigint, running_micros bigint, task "
    "text)",
    "CREATE TABLE system_views.cql_metrics (name text PRIMARY KEY, value double)",
    "CREATE TABLE system_views.snapshots (name text, keyspace_name text, table_name text, created_at timestamp, "
    "ephemeral boolean, expires_at timestamp, size_on_disk bigint, true_size bigint, "
    "PRIMARY KEY (name, keyspace_name, table_name))",
    "CREATE TABLE system_views.uplinks (name text PRIMARY KEY, host_id uuid, lost_rows bigint, refused_rows bigint, "
    "sent_rows bigint, state text, tables map<text, text>, trouble text, waiting_bytes bigint, waiting_rows bigint, "
    "waiting_since timestamp)",
    "CREATE TABLE system_views.read_gaps (keyspace_name text PRIMARY KEY, down text, unrepaired text)",
    "CREATE TABLE system_views.disk_usage (keyspace_name text, table_name text, mebibytes bigint, "
    "PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.max_sstable_size (keyspace_name text, table_name text, mebibytes bigint, "
    "PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.retention (keyspace_name text, table_name text, horizon bigint, max_age_seconds bigint, "
    "max_bytes bigint, oldest_write timestamp, writes_below_horizon bigint, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.local_read_latency (keyspace_name text, table_name text, count bigint, max_ms double, "
    "p50th_ms double, p99th_ms double, per_second double, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.local_scan_latency (keyspace_name text, table_name text, count bigint, max_ms double, "
    "p50th_ms double, p99th_ms double, per_second double, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.local_write_latency (keyspace_name text, table_name text, count bigint, max_ms double, "
    "p50th_ms double, p99th_ms double, per_second double, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.coordinator_read_latency (keyspace_name text, table_name text, count bigint, max_ms "
    "double, "
    "p50th_ms double, p99th_ms double, per_second double, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.coordinator_scan_latency (keyspace_name text, table_name text, count bigint, max_ms "
    "double, "
    "p50th_ms double, p99th_ms double, per_second double, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.coordinator_write_latency (keyspace_name text, table_name text, count bigint, max_ms "
    "double, "
    "p50th_ms double, p99th_ms double, per_second double, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.tombstones_per_read (keyspace_name text, table_name text, count bigint, max double, "
    "p50th double, p99th double, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.rows_per_read (keyspace_name text, table_name text, count bigint, max double, "
    "p50th double, p99th double, PRIMARY KEY ((keyspace_name, table_name)))",
    "CREATE TABLE system_views.system_logs (timestamp timestamp, order_in_millisecond int, level text, logger text, "
    "message text, PRIMARY KEY (timestamp, order_in_millisecond))",
    "CREATE TABLE system_views.gossip_info (address inet, port int, dc text, dc_version int, disk_usage text, "
    "disk_usage_version int, generation int, heartbeat int, host_id text, host_id_version int, hostname text, "
    "index_status text, index_status_version int, internal_address_and_port text, "
    "internal_address_and_port_version int, internal_ip text, internal_ip_version int, load text, load_version "
    "int, native_address_and_port text, native_address_and_port_version int, net_version text, "
    "net_version_version int, rack text, rack_version int, release_version text, release_version_version int, "
    "removal_coordinator text, removal_coordinator_version int, rpc_address text, rpc_address_version int, "
    "rpc_ready text, rpc_ready_version int, \"schema\" text, schema_version int, severity text, severity_version "
    "int, sstable_versions text, sstable_versions_version int, status text, status_version int, status_with_port "
    "text, status_with_port_version int, tokens_version int, x1 text, x10 text, x10_version int, x1_version int, "
    "x2 text, x2_version int, x3 text, x3_version int, x4 text, x4_version int, x5 text, x5_version int, x6 "
    "text, x6_version int, x7 text, x7_version int, x8 text, x8_version int, x9 text, x9_version int, "
    "x_11_padding text, x_11_padding_version int, PRIMARY KEY (address, port))",
    "CREATE TABLE system_views.ringlet_tables (keyspace_name text, table_name text, bytes_compacted bigint, "
    "bytes_compacted_in bigint, bytes_flushed bigint, compactions bigint, flushes bigint, memtable_bytes bigint, "
    "sstable_bytes bigint, sstables "
    "bigint, write_amplification double, "
    "PRIMARY KEY (keyspace_name, table_name))",

    // --- system_traces ---
    "CREATE TABLE system_traces.sessions (session_id uuid PRIMARY KEY, client inet, command text, coordinator inet, "
    "coordinator_port int, duration int, parameters map<text, text>, request text, started_at timestamp)",
    "CREATE TABLE system_traces.events (session_id uuid, event_id timeuuid, activity text, source inet, source_elapsed "
    "int, "
    "source_port int, thread text, PRIMARY KEY (session_id, event_id))",

    // --- system_auth ---
    "CREATE TABLE system_auth.roles (role text PRIMARY KEY, can_login boolean, is_superuser boolean, member_of "
    "set<text>, "
    "salted_hash text)",
    "CREATE TABLE system_auth.role_members (role text, member text, PRIMARY KEY (role, member))",
    "CREATE TABLE system_auth.role_permissions (role text, resource text, permissions set<text>, "
    "PRIMARY KEY (role, resource))",
    "CREATE TABLE system_auth.resource_role_permissons_index (resource text, role text, PRIMARY KEY (resource, role))",
    "CREATE TABLE system_auth.network_permissions (role text PRIMARY KEY, dcs frozen<set<text>>)",
    "CREATE TABLE system_auth.identity_to_role (identity text PRIMARY KEY, role text)",
    "CREATE TABLE system_auth.cidr_permissions (role text PRIMARY KEY, cidr_groups frozen<set<text>>)",
    "CREATE TABLE system_auth.cidr_groups (cidr_group text PRIMARY KEY, cidrs frozen<set<tuple<inet, smallint>>>)",

    // --- system_distributed ---
    "CREATE TABLE system_distributed.repair_history (keyspace_name text, columnfamily_name text, id timeuuid, "
    "coordinator inet, coordinator_port int, exception_message text, exception_stacktrace text, finished_at "
    "timestamp, parent_id timeuuid, range_begin text, range_end text, started_at timestamp, status text, "
    "participants set<inet>, participants_v2 set<text>, PRIMARY KEY ((keyspace_name, columnfamily_name), id))",
    "CREATE TABLE system_distributed.parent_repair_history (parent_id timeuuid PRIMARY KEY, exception_message "
    "text, exception_stacktrace text, finished_at timestamp, keyspace_name text, started_at timestamp, "
    "columnfamily_names set<text>, options map<text, text>, requested_ranges set<text>, successful_ranges "
    "set<text>)",
    "CREATE TABLE system_distributed.view_build_status (keyspace_name text, view_name text, host_id uuid, status text, "
    "PRIMARY KEY ((keyspace_name, view_name), host_id))",
    "CREATE TABLE system_distributed.partition_denylist (ks_name text, table_name text, key blob, "
    "PRIMARY KEY ((ks_name, table_name), key))",
};

}  // namespace ringlet
