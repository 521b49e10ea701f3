# Optimisation by folder. Folders that a request's execution passes through keep -O2. Folders whose code runs once per statement text,
# schema change or command are built for size, which leaves less to flash and to page in.
# Paxos spends its time on the disk and on cache misses, and its coroutines are large at -O2.
set(RINGLET_SMALL_FOLDERS core/cluster/paxos core/compression core/lake core/parquet net/http)
set(RINGLET_SMALLEST_FOLDERS
    cli net/admin net/client core/access core/backup core/cassandra core/cql/syntax core/dataset core/health core/local core/membership core/meta
    core/migrate core/node core/query/ddl core/query/system core/raft core/recovery core/remote_backup core/retention core/rollup
    core/store core/services core/uplink)

function(ringlet_optimise level)
  list(TRANSFORM ARGN REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/\\1/*.cc")
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${ARGN})
  set_source_files_properties(${sources} PROPERTIES COMPILE_OPTIONS ${level})
endfunction()

if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
  ringlet_optimise(-Os ${RINGLET_SMALL_FOLDERS})
  ringlet_optimise(-Oz ${RINGLET_SMALLEST_FOLDERS})
  set_source_files_properties(cli/serve/small_blocks.cc PROPERTIES COMPILE_OPTIONS -O2)  # the allocator of every request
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
