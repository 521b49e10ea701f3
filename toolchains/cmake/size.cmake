# A node that is alone meets nothing of these, and in a ring the network takes longer than they do.
set(RINGLET_OF_SEVERAL
    core/cluster/hint*.cc core/cluster/left_batches.cc core/cluster/messages.cc core/cluster/page_*.cc core/cluster/placement.cc
    core/cluster/quorum*.cc core/cluster/replicas.cc core/cluster/replicated_*.cc core/cluster/ring.cc
    core/cluster/speculation.cc core/cluster/token_allocator.cc core/cluster/counted.cc core/cluster/peer_work.cc
    core/cluster/paxos*.cc core/cluster/turn_lines.cc core/cluster/range_repair.cc core/cluster/*_marks.cc core/cluster/ring_plan.cc
    net/peer/*.cc net/transport/tls_client.cc)

# What runs once for a statement's text, a schema change or a command is built for size: half a megabyte less to flash and
# to page in, and no request waits for it. Everything a prepared statement's execution goes through keeps -O2.
set(RINGLET_SMALL
    core/compression/*.cc
    cli/*.cc net/client/*.cc net/http/*.cc core/cassandra/*.cc core/meta/*.cc core/node/*.cc core/uplink/*.cc core/local/*.cc core/health/*.cc core/lake/*.cc
    core/cql/parse*.cc core/cql/lexer.cc core/cql/cursor.cc core/cql/keywords.cc core/cql/render.cc core/cql/text.cc
    core/cql/hide_passwords.cc core/cql/index_rules.cc core/access/logins.cc core/access/hashing_turns.cc
    core/cql/functions*.cc core/cql/type_resolver.cc core/cql/literals.cc core/cql/relations.cc core/cql/restriction.cc
    core/cql/restrictions_builder.cc core/cql/select*.cc core/cql/term_operations.cc core/cql/modify_plan.cc
    core/cql/modify_json.cc core/cql/modify_conditions.cc core/cql/modify_operations.cc core/cql/plan_context.cc
    core/query/describe*.cc core/query/plan_*.cc core/query/schema_*.cc core/query/system_*.cc core/query/*_options.cc
    core/query/statement_properties.cc core/query/processor_plan.cc core/query/prepared.cc core/query/trouble_log.cc
    core/data/json*.cc core/data/text_value.cc core/data/time_text.cc core/data/schema.cc core/data/literal*.cc core/data/change_log.cc
    core/storage/change_log_plan.cc core/storage/engine_large_rows.cc core/storage/row_growth.cc
    core/storage/compaction_options.cc core/storage/compaction_plan.cc core/storage/compaction_levels.cc
    core/storage/compaction_input.cc core/storage/compaction_budget.cc core/storage/engine_compaction.cc core/storage/engine_files.cc
    core/storage/tombstone_gc.cc core/storage/compaction_run.cc core/storage/sstable_salvage.cc core/storage/sstable_verify.cc
    core/storage/block_search.cc core/storage/sstable_cuts.cc
    core/storage/engine_snapshot.cc core/storage/engine_emptying.cc core/storage/engine_lost_files.cc core/storage/sstable_adopt.cc core/storage/flash_day*.cc
    core/storage/log_replay.cc core/storage/log_scan.cc core/storage/stray_files.cc core/storage/sstable_folders.cc core/os/log_file.cc ${RINGLET_OF_SEVERAL})
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
  list(TRANSFORM RINGLET_SMALL PREPEND ${CMAKE_SOURCE_DIR}/)
  file(GLOB small CONFIGURE_DEPENDS ${RINGLET_SMALL})
  # The selection's and the filter's execution live beside their planning: those files stay fast.
  list(FILTER small EXCLUDE REGEX "core/cql/(selection|selection_nodes|select_plan)\\.cc$")
  set_source_files_properties(${small} PROPERTIES COMPILE_OPTIONS -Os)
  # And for the least size what no row and no prepared statement meets: a quarter to a half less where there are coroutines.
  set(smallest
      cli/*.cc net/client/*.cc net/http/*.cc core/cassandra/*.cc core/meta/*.cc core/node/*.cc core/uplink/*.cc core/local/*.cc core/health/*.cc
      core/lake/lake_export.cc core/lake/lake_folder.cc core/lake/lake_record.cc core/lake/lake_snapshot.cc core/lake/parquet_pages.cc
      core/lake/parquet_reader.cc core/lake/parquet_writer.cc core/lake/thrift_reader.cc
      core/query/describe*.cc core/query/plan_*.cc core/query/schema_*.cc core/query/system_*.cc core/query/*_options.cc
      core/query/statement_properties.cc core/query/processor_plan.cc core/query/prepared.cc core/query/trouble_log.cc
      core/cql/parse*.cc core/cql/render.cc core/cql/type_resolver.cc core/cql/modify_plan.cc core/cql/relations.cc
      core/cql/restriction.cc core/cql/restrictions_builder.cc core/cql/plan_context.cc core/cql/hide_passwords.cc
      core/cql/index_rules.cc core/access/logins.cc core/access/hashing_turns.cc
      core/data/schema.cc core/data/change_log.cc core/storage/change_log_plan.cc
      core/storage/compaction_options.cc core/storage/compaction_plan.cc core/storage/compaction_levels.cc
      core/storage/compaction_budget.cc core/storage/engine_files.cc core/storage/sstable_salvage.cc
      core/storage/engine_snapshot.cc core/storage/engine_emptying.cc core/storage/engine_lost_files.cc core/storage/sstable_adopt.cc core/storage/flash_day*.cc core/storage/stray_files.cc core/storage/sstable_folders.cc
      core/os/log_file.cc ${RINGLET_OF_SEVERAL})
  list(TRANSFORM smallest PREPEND ${CMAKE_SOURCE_DIR}/)
  file(GLOB smallest CONFIGURE_DEPENDS ${smallest})
  # Each read and write of a ring goes through these.
  list(FILTER smallest EXCLUDE REGEX "/(messages|page_digest|page_merge|placement|quorum|quorum_page|replicas|replicated_read|replicated_write|peer_connection|peer_frame|peer_net)\\.cc$")
  set_source_files_properties(${smallest} PROPERTIES COMPILE_OPTIONS -Oz)
  set_source_files_properties(cli/small_blocks.cc PROPERTIES COMPILE_OPTIONS -O2)
endif()
