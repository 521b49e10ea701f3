# A node that is alone meets nothing of these, and in a ring the network takes longer than they do.
set(RINGLET_OF_SEVERAL
    core/cluster/hint*.cc core/cluster/left_batches.cc core/cluster/messages.cc core/cluster/page_*.cc core/ring/placement.cc
    core/cluster/quorum*.cc core/cluster/replicas.cc core/cluster/replicated_*.cc core/cluster/ring.cc
    core/ring/speculation.cc core/ring/token_allocator.cc core/cluster/counted.cc core/cluster/peer_work.cc
    core/cluster/paxos*.cc core/cluster/turn_lines.cc core/cluster/range_repair.cc core/cluster/*_marks.cc core/ring/ring_plan.cc
    net/peer/*.cc net/transport/tls_client.cc)

# What runs once for a statement's text, a schema change or a command is built for size: half a megabyte less to flash and
# to page in, and no request waits for it. Everything a prepared statement's execution goes through keeps -O2.
set(RINGLET_SMALL
    core/compression/*.cc
    cli/*.cc net/client/*.cc net/http/*.cc core/cassandra/*.cc core/meta/*.cc core/node/*.cc core/uplink/*.cc core/local/*.cc core/health/*.cc core/lake/*.cc
    core/cql/parse*.cc core/cql/syntax/lexer.cc core/cql/syntax/cursor.cc core/cql/syntax/keywords.cc core/cql/syntax/render.cc core/cql/syntax/text.cc
    core/cql/syntax/hide_passwords.cc core/cql/plan/index_rules.cc core/access/logins.cc core/access/hashing_turns.cc
    core/cql/functions*.cc core/cql/expr/type_resolver.cc core/cql/expr/literals.cc core/cql/plan/relations.cc core/cql/plan/restriction.cc
    core/cql/plan/restrictions_builder.cc core/cql/select*.cc core/cql/expr/term_operations.cc core/cql/plan/modify_plan.cc
    core/cql/plan/modify_json.cc core/cql/plan/modify_conditions.cc core/cql/plan/modify_operations.cc core/cql/expr/plan_context.cc
    core/query/describe*.cc core/query/plan_*.cc core/query/schema_*.cc core/query/system_*.cc core/query/*_options.cc
    core/query/ddl/statement_properties.cc core/query/processor_plan.cc core/query/prepared.cc core/query/trouble_log.cc
    core/data/json*.cc core/data/text_value.cc core/data/time_text.cc core/data/schema.cc core/data/literal*.cc core/data/change_log.cc
    core/storage/change_log_plan.cc core/storage/engine_large_rows.cc core/storage/row_growth.cc
    core/storage/compaction/compaction_options.cc core/storage/compaction/compaction_plan.cc core/storage/compaction/compaction_levels.cc
    core/storage/compaction/compaction_input.cc core/storage/compaction/compaction_budget.cc core/storage/engine_compaction.cc core/storage/engine_files.cc
    core/storage/compaction/tombstone_gc.cc core/storage/compaction/compaction_run.cc core/storage/sstable/sstable_salvage.cc core/storage/sstable/sstable_verify.cc
    core/storage/sstable/block_search.cc core/storage/sstable/sstable_cuts.cc
    core/storage/engine_snapshot.cc core/storage/engine_emptying.cc core/storage/engine_lost_files.cc core/storage/sstable/sstable_adopt.cc core/storage/flash_day*.cc
    core/storage/log/log_replay.cc core/storage/log/log_scan.cc core/storage/sstable/stray_files.cc core/storage/sstable/sstable_folders.cc core/os/log_file.cc ${RINGLET_OF_SEVERAL})
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
  list(TRANSFORM RINGLET_SMALL PREPEND ${CMAKE_SOURCE_DIR}/)
  file(GLOB small CONFIGURE_DEPENDS ${RINGLET_SMALL})
  # The selection's and the filter's execution live beside their planning: those files stay fast.
  list(FILTER small EXCLUDE REGEX "core/cql/(selection|selection_nodes|select_plan)\\.cc$")
  set_source_files_properties(${small} PROPERTIES COMPILE_OPTIONS -Os)
  # And for the least size what no row and no prepared statement meets: a quarter to a half less where there are coroutines.
  set(smallest
      cli/*.cc net/client/*.cc net/http/*.cc core/cassandra/*.cc core/meta/*.cc core/node/*.cc core/uplink/*.cc core/local/*.cc core/health/*.cc
      core/lake/lake_export.cc core/lake/lake_folder.cc core/lake/lake_record.cc core/lake/lake_snapshot.cc core/parquet/parquet_pages.cc
      core/parquet/parquet_reader.cc core/parquet/parquet_writer.cc core/parquet/thrift_reader.cc
      core/query/describe*.cc core/query/plan_*.cc core/query/schema_*.cc core/query/system_*.cc core/query/*_options.cc
      core/query/ddl/statement_properties.cc core/query/processor_plan.cc core/query/prepared.cc core/query/trouble_log.cc
      core/cql/parse*.cc core/cql/syntax/render.cc core/cql/expr/type_resolver.cc core/cql/plan/modify_plan.cc core/cql/plan/relations.cc
      core/cql/plan/restriction.cc core/cql/plan/restrictions_builder.cc core/cql/expr/plan_context.cc core/cql/syntax/hide_passwords.cc
      core/cql/plan/index_rules.cc core/access/logins.cc core/access/hashing_turns.cc
      core/data/schema.cc core/data/change_log.cc core/storage/change_log_plan.cc
      core/storage/compaction/compaction_options.cc core/storage/compaction/compaction_plan.cc core/storage/compaction/compaction_levels.cc
      core/storage/compaction/compaction_budget.cc core/storage/engine_files.cc core/storage/sstable/sstable_salvage.cc
      core/storage/engine_snapshot.cc core/storage/engine_emptying.cc core/storage/engine_lost_files.cc core/storage/sstable/sstable_adopt.cc core/storage/flash_day*.cc core/storage/sstable/stray_files.cc core/storage/sstable/sstable_folders.cc
      core/os/log_file.cc ${RINGLET_OF_SEVERAL})
  list(TRANSFORM smallest PREPEND ${CMAKE_SOURCE_DIR}/)
  file(GLOB smallest CONFIGURE_DEPENDS ${smallest})
  # Each read and write of a ring goes through these.
  list(FILTER smallest EXCLUDE REGEX "/(messages|page_digest|page_merge|placement|quorum|quorum_page|replicas|replicated_read|replicated_write|peer_connection|peer_frame|peer_net)\\.cc$")
  set_source_files_properties(${smallest} PROPERTIES COMPILE_OPTIONS -Oz)
  set_source_files_properties(cli/serve/small_blocks.cc PROPERTIES COMPILE_OPTIONS -O2)
endif()
