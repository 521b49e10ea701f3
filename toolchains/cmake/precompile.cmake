# Precompiled headers: three fifths of a file's compile time were spent on reading the same headers again.
#
# A set holds the standard headers and those of ours that several units of its users include. A change of one of them compiles all of
# those users, so no set has a header of core/features. Without units, as in the preset `debug`, a set holds only the libraries' headers, so an edit compiles only what it affects.
set(RINGLET_STANDARD_HEADERS algorithm array atomic bit charconv chrono cmath coroutine cstdint cstdio cstring deque expected functional list map
                             memory optional ranges set span string string_view unordered_map utility variant vector)
# Without the header's own name, an absolute path, the compiler cache knows an object again in any checkout. Without validation, files with
# other optimisation flags share a set; ninja sees to it that no set is stale.
set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -fno-validate-pch -Xclang -include-pch -Xclang <PCH_FILE>)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/empty.cc CONTENT "")

# ringlet_header_set(name [EXCEPTIONS] [HEADERS header...] [FOR folder-or-executable...])
function(ringlet_header_set name)
  cmake_parse_arguments(ARG "EXCEPTIONS" "" "HEADERS;FOR" ${ARGN})
  set(target ringlet_headers_${name})
  set(headers ${RINGLET_STANDARD_HEADERS} core/base/bytes.h core/base/must.h core/base/result.h ${ARG_HEADERS})
  if(NOT RINGLET_UNITY)
    list(FILTER headers EXCLUDE REGEX "^(cli|core|net|tests|toolchains)/")
  endif()
  list(TRANSFORM headers REPLACE "(.+)" "<\\1>")
  add_library(${target} OBJECT EXCLUDE_FROM_ALL ${CMAKE_BINARY_DIR}/generated/empty.cc)
  target_include_directories(${target} PRIVATE ${CMAKE_SOURCE_DIR})
  target_precompile_headers(${target} PRIVATE ${headers})
  if(NOT ARG_EXCEPTIONS)
    target_compile_options(${target} PRIVATE -fno-exceptions)
  endif()
  ringlet_targets_of(users ${ARG_FOR})
  foreach(user IN LISTS users)
    set(RINGLET_HEADERS_OF_${user} ${name} PARENT_SCOPE)
  endforeach()
endfunction()

# ringlet_precompiled(target otherwise): the set that names the target, or else the set `otherwise`.
function(ringlet_precompiled target set)
  if(RINGLET_HEADERS_OF_${target})
    set(set ${RINGLET_HEADERS_OF_${target}})
  endif()
  target_precompile_headers(${target} REUSE_FROM ringlet_headers_${set})
endfunction()

set(data core/data/schema.h core/data/mutation.h core/env/env.h)
set(storage core/storage/engine.h core/storage/sstable/sstable.h core/storage/log/commit_log.h)
set(query core/query/prepared.h core/query/processor.h)
set(json core/base/json.h toolchains/cmake/json_instances.h)
ringlet_header_set(base)
ringlet_header_set(data    HEADERS ${data} core/catalog/catalog.h
                           FOR core/time core/storage/metadata core/catalog/raft core/catalog core/catalog/logins core/peer
                               core/replication/rules core/formats/cassandra core/formats/parquet core/features/lake core/features/stores
                               net/transport net/http net/client net/peer)
ringlet_header_set(cql     HEADERS core/cql/syntax/ast_data.h core/cql/syntax/render.h core/cql/expr/row_input.h core/cql/expr/terms.h
                                   core/cql/expr/functions.h core/cql/plan/restrictions.h
                           FOR core/cql)
ringlet_header_set(storage HEADERS ${storage} core/storage/compaction/space_reclaimer.h FOR core/storage core/storage/shard core/legacy)
ringlet_header_set(query   HEADERS ${query} core/replication/replicas.h core/replication/replicated_write.h core/query/system/system_tables.h
                           FOR core/replication core/query core/node/startup core/snapshot core/membership ringlet_planted)
ringlet_header_set(node    HEADERS ${query} ${json} core/node/node.h core/node/node_parts.h net/admin/routes.h net/cql/server.h
                           FOR core/node core/features/retention core/features/uplink core/features/ingest core/features/influxql core/features/jobs
                               core/features/alerts core/features/dataset core/features/rollup core/features/health core/features/backup core/features
                               core/features/fleet core/features/fleet/intake core/features/spec core/features/verify net/cql net/mqtt net/admin ringlet
                               core/features/origins)
ringlet_header_set(cli     HEADERS ${data} ${json} cli/client/admin_client.h cli/client/cql_client.h cli/words/command_line.h
                           FOR ringlet_cli_parts)
ringlet_header_set(tests   EXCEPTIONS HEADERS ${data} ${storage} filesystem random doctest/doctest.h)
ringlet_header_set(sim     EXCEPTIONS HEADERS core/node/node.h core/query/processor.h tests/sim/sim_world.h tests/sim/sim_cluster.h
                                              doctest/doctest.h
                           FOR tests/sim tests/cql sim_tests cql_tests)
ringlet_header_set(tools   EXCEPTIONS HEADERS ${data})
# This file asks doctest for its main function, which the precompiled header left out.
set_source_files_properties(tests/doctest_main.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
