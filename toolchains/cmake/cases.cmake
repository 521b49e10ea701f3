# How test cases are compiled and linked. The product and the tests' helpers always keep their preset's optimisation and sanitizers.

# ringlet_cases_at(level executable...): their *_test.cc files, which are much code that runs once, get that level. -O0 compiles in a third
# of the time of -O2, and -Oz in half. The product and the tests' helpers keep their level. The helpers are linked first because the linker
# keeps the first copy of an inline function.
function(ringlet_cases_at level)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
    return()
  endif()
  foreach(target IN LISTS ARGN)
    get_target_property(helpers ${target} SOURCES)
    set(cases ${helpers})
    list(FILTER helpers EXCLUDE REGEX "_test\\.cc$")
    list(FILTER cases INCLUDE REGEX "_test\\.cc$")
    set_target_properties(${target} PROPERTIES SOURCES "${helpers};${cases}")
    set_property(SOURCE ${cases} APPEND PROPERTY COMPILE_OPTIONS "$<$<STREQUAL:$<TARGET_PROPERTY:NAME>,${target}>:${level}>")
  endforeach()
endfunction()

# ringlet_libraries_first(executable...): the libraries' copy of an inline function wins over that of a test case, which is neither
# optimised nor instrumented. Lower layers come first.
function(ringlet_libraries_first)
  get_directory_property(targets BUILDSYSTEM_TARGETS)
  foreach(library IN LISTS targets)
    get_target_property(type ${library} TYPE)
    if(type STREQUAL "STATIC_LIBRARY")
      list(APPEND libraries ${library})
    endif()
  endforeach()
  list(TRANSFORM libraries REPLACE "(.+)" "$<TARGET_FILE:\\1>" OUTPUT_VARIABLE files)
  foreach(target IN LISTS ARGN)
    target_link_libraries(${target} PRIVATE ${libraries})
    target_link_options(${target} PRIVATE LINKER:--whole-archive ${files} LINKER:--no-whole-archive)
  endforeach()
endfunction()

# ringlet_plain_cases(executable...): under the address sanitizer their *_test.cc files get the flags of the release build, so the compiler
# cache already has them. The cases of the folders whose code is mostly in headers stay instrumented. Call it before ringlet_cases_at().
function(ringlet_plain_cases)
  set(flags)
  if(RINGLET_SANITIZE MATCHES address)
    set_target_properties(${ARGN} ringlet_headers_tests ringlet_headers_sim PROPERTIES RINGLET_PLAIN ON)
    string(JOIN "$<SEMICOLON>" flags ${RINGLET_SANITIZER_FLAGS} -fsanitize-address-outline-instrumentation)
  elseif(RINGLET_SANITIZE OR NOT RINGLET_ARCH STREQUAL "amd64")
    return()
  endif()
  foreach(target IN LISTS ARGN)
    get_target_property(sources ${target} SOURCES)
    foreach(source IN LISTS sources)
      # In the release build the option is empty, but it groups the files into the same units.
      if(NOT source MATCHES "(_test|doctest_main)\\.cc$" OR source MATCHES "/tests/unit/(base|env|os|loop|data)/")
        set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS "$<$<STREQUAL:$<TARGET_PROPERTY:NAME>,${target}>:${flags}>")
      endif()
    endforeach()
  endforeach()
endfunction()
