# Profile-guided optimisation: the committed profile tells the compiler which code is hot. The compiler builds that for speed, and the rest
# for size. A missing, damaged or stale profile never fails a build: a function that has changed is compiled without its counts.
option(RINGLET_TRAINING "Build a binary that counts what it executes, for tests/bench/training/run.sh" OFF)
set(RINGLET_PGO_FILE ${CMAKE_SOURCE_DIR}/toolchains/ringlet.profdata.xz CACHE STRING "The packed profile; empty for none")

# ringlet_unpack_profile(out): the profile's name in the build folder, or nothing. The name holds its hash, so that a new profile compiles
# everything again, and it is relative, so that checkouts share the compiler cache.
function(ringlet_unpack_profile out)
  if(NOT EXISTS "${RINGLET_PGO_FILE}")
    message(WARNING "There is no profile at '${RINGLET_PGO_FILE}', so the binary will be larger and slower. tests/bench/training/run.sh writes one.")
    return()
  endif()
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${RINGLET_PGO_FILE})
  file(SHA1 ${RINGLET_PGO_FILE} hash)
  set(name generated/${hash}.profdata)
  if(NOT EXISTS ${CMAKE_BINARY_DIR}/${name})
    set(unpacked ${CMAKE_BINARY_DIR}/generated/unpacked.profdata)
    file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/generated)
    execute_process(COMMAND python3 -c "import lzma, sys; sys.stdout.buffer.write(lzma.open(sys.argv[1]).read())" ${RINGLET_PGO_FILE}
                    OUTPUT_FILE ${unpacked} ERROR_QUIET)
    execute_process(COMMAND ${CMAKE_CXX_COMPILER} -fprofile-use=${unpacked} -fsyntax-only -x c++ /dev/null RESULT_VARIABLE failed ERROR_QUIET)
    if(failed)
      message(WARNING "The compiler cannot read ${RINGLET_PGO_FILE}, so the binary will be larger and slower. tests/bench/training/run.sh writes a new profile.")
      return()
    endif()
    file(RENAME ${unpacked} ${CMAKE_BINARY_DIR}/${name})
  endif()
  set(${out} ${name} PARENT_SCOPE)
endfunction()

# ringlet_profile(): applies to the binary and its libraries, in a release build. Call it after they are defined.
function(ringlet_profile)
  if(NOT CMAKE_BUILD_TYPE STREQUAL "Release" OR RINGLET_SANITIZE)
    return()
  endif()
  # Both builds must agree on these, or the counts do not fit the functions. A local function's name must not hold the checkout's path, and a
  # killed node keeps no value profiles. Clang inlines before it reads the counts, in cold code too, so only tiny functions may qualify.
  set(tuning -static-func-full-module-prefix=false -disable-vp -force-remove-attribute=inlinehint -preinline-threshold=40)
  if(RINGLET_TRAINING)
    set(options -fprofile-generate)
    # The counters live in a mapped file, so they survive kill -9. More inlining would only make this build longer.
    list(APPEND tuning -runtime-counter-relocation -inline-threshold=0)
    target_link_options(ringlet PRIVATE -fprofile-generate LINKER:--icf=none)  # the linker cannot fold the runtime, and would warn
  else()
    ringlet_unpack_profile(profile)
    if(NOT profile)
      return()
    endif()
    set(options -fprofile-use=${profile} -Wno-backend-plugin)  # that warning names each function that has changed
    # Hot calls have a threshold of their own. Code outside 99.9 % of the counts is inlined and compiled as -Os would.
    list(APPEND tuning -inline-threshold=50 -inlinehint-threshold=50 -pgso-lwss-only=false -pgso-cutoff-instr-prof=999000)
  endif()
  list(TRANSFORM tuning PREPEND "SHELL:-mllvm ")
  get_directory_property(targets BUILDSYSTEM_TARGETS)
  list(FILTER targets INCLUDE REGEX "^ringlet($|_core_|_net_|_cli_)")
  set_property(TARGET ${targets} APPEND PROPERTY COMPILE_OPTIONS ${options} ${tuning})
endfunction()
