# planted_tests: sim_tests whose product has mistakes that can be switched on (core/base/planted.h). The files that hold one are compiled a
# second time for it; as their objects define all that the libraries' ones do, the linker takes none of those.
#
# In a library's unit (unity.cmake), the other files would call or inline the copy without the mistake. So these files share units only
# with each other, and only the native presets without a sanitizer pay for that and have planted_tests.
function(ringlet_planted_tests)
  if(RINGLET_SANITIZE OR NOT RINGLET_NATIVE)
    return()
  endif()
  cmake_parse_arguments(ARG "" "" "LINKS" ${ARGN})
  ringlet_targets_of(links ${ARG_LINKS})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/core/*.cc)
  foreach(source IN LISTS sources)
    file(STRINGS ${source} mistakes REGEX "PLANTED\\(" LIMIT_COUNT 1)
    if(mistakes)
      list(APPEND planted ${source})
    endif()
  endforeach()
  set_source_files_properties(${planted} PROPERTIES RINGLET_UNIT_KIND planted)
  add_library(ringlet_planted OBJECT EXCLUDE_FROM_ALL ${planted})
  target_compile_definitions(ringlet_planted PRIVATE RINGLET_PLANTED)
  target_link_libraries(ringlet_planted PRIVATE ${links})
  ringlet_without_exceptions(ringlet_planted)
  add_executable(planted_tests EXCLUDE_FROM_ALL $<TARGET_OBJECTS:sim_tests> $<TARGET_OBJECTS:ringlet_planted>)
  set_target_properties(planted_tests PROPERTIES LINKER_LANGUAGE CXX)
  target_link_libraries(planted_tests PRIVATE ${links} Threads::Threads)
endfunction()
