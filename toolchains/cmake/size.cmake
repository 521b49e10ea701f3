# Optimisation by folder. Everything that a request, a row or a block passes through is built with -O2. The folders below run once per
# command, schema change, start or background job. They are built for size, which leaves less to flash and to page in.
set(RINGLET_COLD_FOLDERS
    cli/client cli/commands cli/gateway cli/rolling cli/shell cli/words core/backup core/dataset core/health core/migrate core/query/ddl
    core/query/system core/recovery core/remote_backup core/services core/store)

if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
  list(TRANSFORM RINGLET_COLD_FOLDERS REPLACE "(.+)" "${CMAKE_SOURCE_DIR}/\\1/*.cc" OUTPUT_VARIABLE patterns)
  file(GLOB_RECURSE cold_sources CONFIGURE_DEPENDS ${patterns})
  set_source_files_properties(${cold_sources} PROPERTIES COMPILE_OPTIONS -Oz)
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
