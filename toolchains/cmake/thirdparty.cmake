# The libraries, found in the sysroot. Header-only ones need no target: their headers are on the path.
set(CMAKE_FIND_LIBRARY_SUFFIXES .a)

# ringlet_thirdparty(name library...): thirdparty::name links those libraries.
function(ringlet_thirdparty name)
  add_library(thirdparty::${name} INTERFACE IMPORTED GLOBAL)
  foreach(library IN LISTS ARGN)
    find_library(LIBRARY_${library} NAMES ${library} REQUIRED)
    target_link_libraries(thirdparty::${name} INTERFACE ${LIBRARY_${library}})
  endforeach()
endfunction()

ringlet_thirdparty(lz4 lz4)
ringlet_thirdparty(zstd zstd)
ringlet_thirdparty(zlib z)
ringlet_thirdparty(snappy snappy)
ringlet_thirdparty(re2 re2)
ringlet_thirdparty(llhttp llhttp)
ringlet_thirdparty(cares cares)
ringlet_thirdparty(sqlite sqlite3)
ringlet_thirdparty(mbedtls mbedtls mbedx509 mbedcrypto)
ringlet_thirdparty(crypt crypt)
ringlet_thirdparty(sodium sodium)

# doctest's short asserts stay, its CHECK is the only CHECK (ours is MUST).
add_compile_definitions(DOCTEST_CONFIG_SUPER_FAST_ASSERTS)
