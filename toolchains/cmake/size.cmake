# Optimisation by folder. Everything that a request, a row or a block passes through is built for speed. The folders below run once per
# command, schema change, start or background job. They are built for size, which compiles sooner and leaves less to flash and to page in.
set(RINGLET_COLD_FOLDERS
    cli/client cli/commands cli/gateway cli/rolling cli/serve cli/shell cli/transfer cli/words net/admin net/client
    core/catalog core/cql/syntax/ddl core/formats core/influxql core/legacy core/membership core/node core/query/ddl core/query/system
    core/replication/repair core/snapshot core/storage/compaction core/storage/metadata core/storage/retention
    core/features/alerts core/features/backup core/features/dataset core/features/fleet core/features/health core/features/influxql
    core/features/jobs core/features/lake core/features/retention core/features/rollup core/features/stores core/features/uplink)
# Requests do enter through some of them: writes and queries over HTTP, and the messages of peers. A start sums every byte of SQLite's log,
# and a login hashes its password many times.
set(RINGLET_ENTRANCES "/net/admin/(gate|write_|query_|influxql/(result|value)_)|/core/membership/peers|/core/storage/metadata/sqlite_log|/password_hash")
string(APPEND RINGLET_ENTRANCES "|/influxql/(operators/|table_source)")  # these see every point of a query
string(APPEND RINGLET_ENTRANCES "|/cli/serve/small_blocks")  # the allocator
string(APPEND RINGLET_ENTRANCES "|/core/catalog/(access|ring)[.]|/uplink/(lane|uplinks_shard)[.]|/repair/copy_writes")  # these see every write
# These see every row of an import, a merge or a cut.
string(APPEND RINGLET_ENTRANCES "|/cli/transfer/(csv|importer|import_values|line_protocol_reader|repeat_counter|dataset/(row|json)_)")
string(APPEND RINGLET_ENTRANCES "|/core/storage/.*(_run|_input|_filter|_stream|_throttle|_reads)[.]")
# The tests under a sanitizer spend their time in its allocator and in the storage engine. The layers above trade run time for compile time.
if(RINGLET_SANITIZE AND NOT RINGLET_FUZZ)
  list(APPEND RINGLET_COLD_FOLDERS cli net core/catalog core/cql core/features core/query core/replication)
endif()

if(RINGLET_SANITIZE MATCHES address)
  set(RINGLET_FOR_SIZE -Oz -fsanitize-address-outline-instrumentation)  # calls compile sooner than inlined checks
else()
  set(RINGLET_FOR_SIZE -Oz)
endif()

if(CMAKE_BUILD_TYPE STREQUAL "Release" OR RINGLET_SANITIZE)
  list(TRANSFORM RINGLET_COLD_FOLDERS REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/\\1/*.cc" OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE cold_sources CONFIGURE_DEPENDS ${patterns})
  list(FILTER cold_sources EXCLUDE REGEX "${RINGLET_ENTRANCES}")
  set_source_files_properties(${cold_sources} PROPERTIES COMPILE_OPTIONS "${RINGLET_FOR_SIZE}")
endif()

# The innermost loops, which run for each cell, keep Clang's own thresholds for inlining and unrolling (flags.cmake).
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
  set(innermost core/base core/data core/env core/series core/storage/columns core/storage/log core/storage/memtable core/storage/stream core/time net/cql)
  list(TRANSFORM innermost REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/\\1/*.cc" OUTPUT_VARIABLE patterns)
  # So do the files that every point read passes through.
  set(point_reads core/query/point_read core/query/live_rows core/cql/expr/row_input core/storage/sstable/block_cache
                  core/storage/sstable/sstable_block core/storage/sstable/sstable_top core/storage/sstable/bloom
                  core/storage/sstable/sstable_stream core/storage/sstable/key_cursor
                  core/replication/fragment_page core/replication/rpc/peer_reads core/replication/rpc/row_questions)
  list(TRANSFORM point_reads REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/\\1.cc")
  file(GLOB innermost_sources CONFIGURE_DEPENDS ${patterns} ${point_reads})
  set_source_files_properties(${innermost_sources} PROPERTIES COMPILE_OPTIONS "${RINGLET_FOR_LOOPS}")
endif()

# Under the address sanitizer, these folders run for less time than optimising them takes.
if(RINGLET_SANITIZE MATCHES address AND NOT RINGLET_FUZZ)
  set(unoptimised cli net/admin net/client core/features/dataset core/features/lake core/legacy core/node/offline core/query/ddl)
  list(TRANSFORM unoptimised REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/\\1/*.cc" OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE unoptimised_sources CONFIGURE_DEPENDS ${patterns})
  set_source_files_properties(${unoptimised_sources} PROPERTIES COMPILE_OPTIONS "${RINGLET_FOR_SIZE};-O0")
endif()

# The preset `armhf-quick` optimises only the code that lays out bytes or calls the system, which is what portable_tests checks.
option(RINGLET_QUICK "Leave the engine and the layers above it unoptimised" OFF)
if(RINGLET_QUICK)
  file(GLOB_RECURSE upper_sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_SOURCE_DIR} cli/*.cc core/*.cc net/*.cc)
  list(FILTER upper_sources EXCLUDE REGEX "^(core/(base|compression|data|env|os|time)|net/(loop|transport))/")
  list(FILTER upper_sources EXCLUDE REGEX "^core/storage/(columns|log|memtable|metadata|sstable|stream)/")
  set_source_files_properties(${upper_sources} PROPERTIES COMPILE_OPTIONS -O0)
endif()
