# Flags that every file of ours is compiled and linked with.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "Ringlet needs Clang: GCC 12 miscompiles coroutines (toolchains/README.md). Use a preset: cmake --preset release")
endif()

find_program(CCACHE ccache)
if(CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_CURRENT_LIST_DIR}/cached.sh ${CMAKE_SOURCE_DIR})
endif()

set(CMAKE_CXX_FLAGS_RELEASE "-O2 -DNDEBUG")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g1")        # g1: lines and functions in backtraces, at a third of the link time of -g

# A designated initializer may leave out members that have defaults, so missing-field-initializers is off.
add_compile_options(-Wall -Wextra -Werror -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough -Wextra-semi
                    -Wno-missing-field-initializers)
# At Clang's defaults, inlined containers and strings, unrolled loops and padding make the code larger and slower to compile. Only the
# innermost folders gain from them (size.cmake).
add_compile_options(-mllvm=-inlinedefault-threshold=100 -mllvm=-inlinehint-threshold=100 -mllvm=-tail-dup-placement=false
                    -fno-unroll-loops -falign-loops=1)
set(RINGLET_FOR_LOOPS -mllvm=-inlinedefault-threshold=225 -mllvm=-inlinehint-threshold=325 -mllvm=-tail-dup-placement=true
                      -funroll-loops -falign-loops=16)
add_compile_options(-fno-sized-deallocation)  # the allocator ignores the size, which 16,000 calls would compute
add_compile_options(-ffunction-sections -fdata-sections)
# Paths in the binary are relative to the repository: the same bytes, and ccache hits, in every checkout.
add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}/=)
add_compile_options(-fno-pie)  # a static binary lies at a fixed address
add_link_options(-fuse-ld=lld -Wl,--gc-sections)

set(RINGLET_SANITIZE "" CACHE STRING "Sanitizers, as -fsanitize= takes them; their binaries link libc dynamically")
option(RINGLET_FUZZ "Build tests/fuzz with libFuzzer instead of as replayers of their corpora" OFF)
if(RINGLET_SANITIZE)
  set(RINGLET_SANITIZER_FLAGS -fsanitize=${RINGLET_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer -O1 -g1)
  add_link_options(-fsanitize=${RINGLET_SANITIZE})
  # The checks of undefined behaviour that stand before every use of a pointer took two fifths of the compile time, and the address sanitizer
  # finds most of what they do. The preset `fuzz` keeps them.
  if(RINGLET_SANITIZE MATCHES undefined AND NOT RINGLET_FUZZ)
    list(APPEND RINGLET_SANITIZER_FLAGS -fno-sanitize=null,alignment,object-size,pointer-overflow,vptr,function -UNDEBUG)
  endif()
  if(RINGLET_SANITIZE MATCHES undefined)
    # The checks trap, which needs less code than a message. With handle_sigill (tests/lib.sh), the report has the line.
    list(APPEND RINGLET_SANITIZER_FLAGS -fsanitize-trap=undefined)
  endif()
  # A target with the property RINGLET_PLAIN gets exactly the flags of the release build (cases.cmake).
  add_compile_options("$<$<NOT:$<BOOL:$<TARGET_PROPERTY:RINGLET_PLAIN>>>:${RINGLET_SANITIZER_FLAGS}>")
  add_link_options(-no-pie)
else()
  add_link_options(-static)
  if(CMAKE_BUILD_TYPE STREQUAL "Release")
    add_link_options(-Wl,--strip-all -Wl,--icf=safe -Wl,-O2)
  endif()
endif()
if(RINGLET_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()
