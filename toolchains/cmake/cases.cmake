# How test cases are compiled, linked and run. The product and the tests' helpers keep their preset's optimisation, and a sanitizer instruments everything.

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

# ringlet_libraries_first(executable...): the libraries' copy of an inline function wins over that of a test case, which is not
# optimised. Lower layers come first.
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

# ringlet_ctest(name [option...]): ctest builds NAME_tests, and runs it with these options of tests/spread.py.
function(ringlet_ctest name)
  add_test(NAME build-${name} COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target ${name}_tests)
  add_test(NAME ${name} COMMAND ${CMAKE_SOURCE_DIR}/tests/spread.py ${ARGN} $<TARGET_FILE:${name}_tests> WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties(build-${name} PROPERTIES FIXTURES_SETUP ${name} RUN_SERIAL ON)
  set_tests_properties(${name} PROPERTIES FIXTURES_REQUIRED ${name} RUN_SERIAL ON)
endfunction()
