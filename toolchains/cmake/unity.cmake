# Unity builds: files that cannot affect each other's names are compiled as one unit (toolchains/unity/units.py), so that the templates and
# inline functions that they share are compiled once. The preset `debug` has none.
set(RINGLET_UNITY "" CACHE STRING "The top folders whose files are compiled in units")
set(RINGLET_UNITS ${CMAKE_BINARY_DIR}/units)

# ringlet_unit(target file...): replaces these files of the target with their unit. The generated units.cmake calls it.
function(ringlet_unit target first)
  set(members ${first} ${ARGN})
  list(TRANSFORM members PREPEND ${CMAKE_SOURCE_DIR}/)
  set(unit ${RINGLET_UNITS}/${target}/${first})
  get_target_property(sources ${target} SOURCES)
  list(FIND sources ${CMAKE_SOURCE_DIR}/${first} position)
  list(INSERT sources ${position} ${unit})
  list(REMOVE_ITEM sources ${members})
  set_target_properties(${target} PROPERTIES SOURCES "${sources}")
  get_property(options SOURCE ${CMAKE_SOURCE_DIR}/${first} PROPERTY COMPILE_OPTIONS)
  set_property(SOURCE ${unit} PROPERTY COMPILE_OPTIONS ${options})
endfunction()

# ringlet_unity(): groups the sources of every target. Call it after all targets are defined.
function(ringlet_unity)
  if(NOT RINGLET_UNITY)
    return()
  endif()
  list(JOIN RINGLET_UNITY "|" folders)
  get_directory_property(targets BUILDSYSTEM_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(sources ${target} SOURCES)
    foreach(source IN LISTS sources)
      string(REPLACE ${CMAKE_SOURCE_DIR}/ "" path "${source}")
      if(path MATCHES "^(${folders})/.*\\.cc$" AND NOT path STREQUAL source)
        get_property(options SOURCE ${source} PROPERTY COMPILE_OPTIONS)
        get_property(kind SOURCE ${source} PROPERTY RINGLET_UNIT_KIND)  # only files of one kind share a unit
        string(APPEND listing "${target}|${kind}${options}|${path}\n")
      endif()
    endforeach()
  endforeach()
  file(WRITE ${RINGLET_UNITS}/sources.txt "${listing}")
  execute_process(COMMAND python3 -B ${CMAKE_SOURCE_DIR}/toolchains/unity/units.py ${CMAKE_SOURCE_DIR} ${CMAKE_SYSROOT}
                          ${RINGLET_UNITS}/sources.txt ${RINGLET_UNITS} COMMAND_ERROR_IS_FATAL ANY)
  include(${RINGLET_UNITS}/units.cmake)
  # Any edit can add a name, so it groups the files again.
  file(GLOB_RECURSE inputs core/*.cc core/*.h net/*.cc net/*.h cli/*.cc cli/*.h tests/*.cc tests/*.h toolchains/unity/*.py)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${inputs})
endfunction()
