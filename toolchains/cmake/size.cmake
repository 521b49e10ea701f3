# Optimisation by folder and file. Code that runs for each request, row or block keeps -O2. Code that runs once per statement text, schema
# change, command or background job is built for size, which leaves less to flash and to page in.
include(unused_code)

# Paxos and hints spend their time on the disk and on cache misses, and their coroutines are large at -O2.
set(RINGLET_SMALL_FOLDERS core/cluster/paxos core/cluster/repair core/compression core/parquet net/http core/ingest/mqtt core/ingest/service)
set(RINGLET_SMALLEST_FOLDERS
    cli net/admin net/client core/access core/backup core/cassandra core/cql/syntax core/dataset core/health core/lake core/local
    core/membership core/meta core/migrate core/node core/query/ddl core/query/system core/raft core/recovery core/remote_backup
    core/retention core/rollup core/store core/services core/uplink core/ingest/schema net/mqtt)

# ringlet_optimise_files(level folder name...)
function(ringlet_optimise_files level folder)
  list(TRANSFORM ARGN REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/${folder}/\\1.cc")
  set_source_files_properties(${ARGN} PROPERTIES COMPILE_OPTIONS ${level})
endfunction()

function(ringlet_optimise level)
  list(TRANSFORM ARGN REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/\\1/*.cc")
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${ARGN})
  set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS ${level})
endfunction()

if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
  ringlet_optimise(-Os ${RINGLET_SMALL_FOLDERS})
  ringlet_optimise(-Oz ${RINGLET_SMALLEST_FOLDERS})
  ringlet_optimise_files(-O2 cli/serve small_blocks)  # the allocator of every request
  ringlet_optimise_files(-Os core/lake lake_rows row_files)

  # Planning. The files at -Os also evaluate collections, function calls or parts of values.
  ringlet_optimise_files(-Oz core/cql/expr functions functions_mask plan_context type_class type_resolver)
  ringlet_optimise_files(-Os core/cql/expr term_collections term_operations)
  ringlet_optimise_files(-Oz core/cql/plan fold_plan index_rules modify_operations relations restrictions_builder select_checks selection_builder)
  ringlet_optimise_files(-Os core/cql/plan edited_list modify_conditions selection_parts)
  ringlet_optimise_files(-Oz core/query epoch_times processor_audit processor_trace trace trouble_log)

  # Starting, and deciding which files to work on. The loops over rows and blocks are in other files.
  ringlet_optimise_files(-Oz core/storage change_log_plan engine_files engine_startup file_maintenance file_store job_list lost_files truncation)
  ringlet_optimise_files(-Oz core/storage/compaction compaction_options compactor compactor_job flash_day flash_days space_reclaimer split_run)
  ringlet_optimise_files(-Os core/storage/compaction compaction_levels compaction_plan)
  ringlet_optimise_files(-Oz core/storage/log log_list log_segments)
  ringlet_optimise_files(-Os core/storage/log log_replay)
  ringlet_optimise_files(-Oz core/storage/retention cutter duplicates slice_inputs slice_plan)
  ringlet_optimise_files(-Oz core/storage/sstable block_search sstable_adopt sstable_folders sstable_salvage sstable_unreadable stray_files)
  ringlet_optimise_files(-Oz core/cluster/repair hint_sender range_repair repair_marks transfer_marks)
  ringlet_optimise_files(-Oz core/cluster range_transfer replica_trace paxos/serial_scan)
  ringlet_optimise_files(-Oz core/os dns_message local_name log_file os_disk os_host_probe os_log resolver)
  ringlet_optimise_files(-Oz core/ring current_copies majority_time restart_plan ring_plan token_allocator)
  ringlet_optimise_files(-Oz net/transport certificate certificate_files certificate_keeper certificate_plan own_hosts tls_context)

  cmake_language(DEFER CALL ringlet_without_unused_code ringlet)
endif()

# ringlet_unoptimised_cases(executable...): their *_test.cc files get -O0, which compiles in half the time (-O1 saves almost nothing). The
# product and the tests' helpers stay optimised. The helpers are linked first because the linker keeps the first copy of an inline function.
function(ringlet_unoptimised_cases)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR RINGLET_SANITIZE)
    return()
  endif()
  foreach(target IN LISTS ARGN)
    get_target_property(helpers ${target} SOURCES)
    set(cases ${helpers})
    list(FILTER helpers EXCLUDE REGEX "_test\\.cc$")
    list(FILTER cases INCLUDE REGEX "_test\\.cc$")
    set_target_properties(${target} PROPERTIES SOURCES "${helpers};${cases}")
    set_property(SOURCE ${cases} APPEND PROPERTY COMPILE_OPTIONS "$<$<STREQUAL:$<TARGET_PROPERTY:NAME>,${target}>:-O0>")
  endforeach()
endfunction()
