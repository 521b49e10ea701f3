# Ringlet's build: one static library per folder of core/ and net/, whose LINKS are the table of allowed includes.
# A folder may include what it links, and the folders that those link. It names each library that it includes itself.
#
# Sources are found by folder: a new file needs no line here. A folder without sources is an interface library, so that
# links can be written before the code is. The compiler and the sysroot come from the preset (CMakePresets.json).
cmake_minimum_required(VERSION 3.25...4.4)  # the policies of 4.4; a bare Debian 12, which must build this, has 3.25
project(ringlet VERSION 0.5.0 LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/toolchains/cmake)
include(flags)
include(folders)
include(thirdparty)
include(precompile)
include(profile)
include(planted)
include(version)
include(cases)
include(web)
include(tzdata)
include(unity)

# --- core: the database, from the bottom up -------------------------------------------------------------------------
ringlet_folder(core/base)
ringlet_folder(core/compression LINKS core/base thirdparty::snappy thirdparty::zlib thirdparty::zstd)
ringlet_folder(core/crypto LINKS core/base thirdparty::mbedtls)
ringlet_folder(core/env LINKS core/base)
ringlet_folder(core/os LINKS core/env)
ringlet_folder(core/data LINKS core/base)
embed_tzdata(ringlet_core_data)
ringlet_folder(core/series LINKS core/data)
ringlet_folder(core/influxql LINKS core/series thirdparty::re2)
ringlet_folder(core/cql LINKS core/crypto core/data core/series)
ringlet_folder(core/time LINKS core/env core/data)

ringlet_folder(core/storage/metadata LINKS core/env core/data thirdparty::sqlite)
ringlet_folder(core/storage WITHOUT metadata shard LINKS core/compression core/series core/time core/storage/metadata thirdparty::lz4)
ringlet_folder(core/storage/shard LINKS core/storage)
ringlet_folder(core/formats/cassandra LINKS core/cql core/storage thirdparty::lz4)
ringlet_folder(core/formats/parquet LINKS core/env core/data core/compression thirdparty::lz4)

ringlet_folder(core/catalog/raft LINKS core/env)
ringlet_folder(core/catalog WITHOUT raft logins LINKS core/storage/metadata core/catalog/raft)
ringlet_folder(core/catalog/logins LINKS core/catalog core/crypto thirdparty::mbedtls thirdparty::crypt)
ringlet_folder(core/peer LINKS core/catalog)
ringlet_folder(core/replication/rules LINKS core/catalog)
ringlet_folder(core/replication WITHOUT rules LINKS core/series core/storage/shard core/peer core/replication/rules)
ringlet_folder(core/query LINKS core/cql core/catalog/logins core/replication)
ringlet_folder(core/snapshot LINKS core/query)
ringlet_folder(core/membership LINKS core/query thirdparty::sodium)
ringlet_folder(core/legacy LINKS core/snapshot)

ringlet_folder(core/node/startup LINKS core/query)
ringlet_folder(core/node WITHOUT startup LINKS core/snapshot core/membership core/node/startup)

ringlet_folder(core/features/stores LINKS core/env)
ringlet_folder(core/features/health LINKS core/node)
ringlet_folder(core/features/spec LINKS core/features/health core/features/stores)
ringlet_folder(core/features/setup LINKS core/features/spec)
ringlet_folder(core/features/retention LINKS core/features/spec)
ringlet_folder(core/features/uplink LINKS core/formats/cassandra core/features/retention)
ringlet_folder(core/features/rollup LINKS core/features/retention)
ringlet_folder(core/features/ingest LINKS core/features/spec)
ringlet_folder(core/features/influxql LINKS core/influxql core/features/uplink core/features/ingest core/features/rollup)
ringlet_folder(core/features/fleet/intake LINKS core/features/ingest core/features/rollup core/features/uplink)
ringlet_folder(core/features/origins LINKS core/features/fleet/intake core/features/health)
ringlet_folder(core/features/jobs LINKS core/node)
ringlet_folder(core/features/dataset LINKS core/features/jobs core/features/spec)
ringlet_folder(core/features/lake LINKS core/snapshot core/formats/parquet thirdparty::lz4)
ringlet_folder(core/features/fleet WITHOUT intake LINKS core/features/setup core/features/fleet/intake core/features/jobs core/features/rollup)
ringlet_folder(core/features/alerts LINKS core/features/origins core/features/fleet core/features/health core/features/influxql)
ringlet_folder(core/features/overview LINKS core/features/alerts)
ringlet_folder(core/features/backup LINKS core/features/spec core/features/jobs core/features/stores thirdparty::sodium)
ringlet_folder(core/features/verify LINKS core/features/backup)
ringlet_folder(core/features WITHOUT [a-z]+ LINKS core/features/alerts core/features/rollup core/features/fleet core/features/backup core/features/dataset
                                              core/features/health core/features/influxql core/features/overview core/features/verify)

# --- net: bytes in and out ----------------------------------------------------------------------------------------
ringlet_folder(net/loop LINKS core/env)
ringlet_folder(net/transport LINKS core/crypto net/loop thirdparty::mbedtls thirdparty::sodium)
if(EXISTS ${CMAKE_SYSROOT}/usr/include/mbedtls/gcm.h)  # public only before version 4 (net/transport/aes_gcm.h)
  target_link_options(ringlet_net_transport INTERFACE LINKER:--wrap=mbedtls_gcm_crypt_and_tag,--wrap=mbedtls_gcm_auth_decrypt
                                                      LINKER:--wrap=mbedtls_gcm_setkey,--wrap=mbedtls_gcm_free)
endif()
ringlet_folder(net/peer LINKS core/peer net/transport)
ringlet_folder(net/cql LINKS core/compression core/node net/transport thirdparty::lz4)
ringlet_folder(net/client/io LINKS core/os thirdparty::cares)
ringlet_folder(net/client WITHOUT io LINKS net/client/io core/features/alerts core/features/stores core/features/fleet/intake net/cql thirdparty::llhttp thirdparty::lz4)
foreach(library ringlet_net_client_io ringlet_net_client)
  target_compile_definitions(${library} PRIVATE ASIO_NO_EXCEPTIONS)
endforeach()
ringlet_folder(net/http LINKS net/transport thirdparty::llhttp)
ringlet_folder(net/mqtt LINKS core/features/ingest net/transport)
ringlet_folder(net/admin LINKS core/features net/client net/http)
embed_web(ringlet_net_admin)

# --- the binary ---------------------------------------------------------------------------------------------------
# What unit tests try of cli/ is a library, compiled once for them and for the binary.
file(GLOB_RECURSE cli_parts CONFIGURE_DEPENDS cli/client/*.cc cli/shell/*.cc cli/transfer/*.cc cli/words/*.cc)
list(APPEND cli_parts ${CMAKE_SOURCE_DIR}/cli/serve/machine.cc ${CMAKE_SOURCE_DIR}/cli/gateway/slot_state.cc
                      ${CMAKE_SOURCE_DIR}/cli/gateway/time_answer.cc ${CMAKE_SOURCE_DIR}/cli/serve/process_limits.cc
                      ${CMAKE_SOURCE_DIR}/cli/gateway/recovery_order.cc)
ringlet_targets_of(cli_links core/legacy core/features/lake net/client net/admin net/mqtt net/peer)
add_library(ringlet_cli_parts STATIC ${cli_parts})
target_link_libraries(ringlet_cli_parts PUBLIC ${cli_links})
ringlet_without_exceptions(ringlet_cli_parts)

ringlet_executable(ringlet SOURCES cli/*.cc WITHOUT ${cli_parts} LINKS ringlet_cli_parts)
ringlet_version(ringlet)
target_link_options(ringlet PRIVATE LINKER:--print-archive-stats=$<TARGET_FILE:ringlet>.archives)  # for toolchains/sbom.sh
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
  # The names go into a file of their own, for toolchains/symbolize.sh.
  add_custom_command(TARGET ringlet POST_BUILD BYPRODUCTS ringlet.symbols
                     COMMAND llvm-objcopy-19 --only-keep-debug ringlet ringlet.symbols COMMAND llvm-strip-19 --strip-all-gnu ringlet)
endif()
ringlet_profile()

# --- tests --------------------------------------------------------------------------------------------------------
# tests/sim holds the simulated seams (a library that unit tests use too) and the tests that run on them (*_test.cc).
ringlet_folder(tests/sim EXCLUDE _test.cc LINKS core/legacy core/features net/admin net/mqtt)
# tests/cql holds the format of its files (a library that unit tests use too) and what runs them (*_test.cc).
ringlet_folder(tests/cql EXCLUDE _test.cc LINKS core/base)
ringlet_executable(unit_tests SOURCES tests/unit/*.cc tests/doctest_main.cc LINKS ringlet_cli_parts tests/sim tests/cql)
# Those of unit_tests that have real threads: all that the thread sanitizer can tell something about. They need little of core/storage.
set(needs_simulator ${CMAKE_SOURCE_DIR}/tests/unit/os/overlay_disk_test.cc)
ringlet_executable(thread_tests SOURCES tests/doctest_main.cc tests/unit/os/*.cc tests/unit/loop/*.cc tests/unit/transport/*.cc
                                        tests/unit/net_peer/*.cc tests/unit/net_client/io/*.cc
                                        tests/unit/storage/metadata/*.cc tests/unit/storage/log/*log*.cc tests/unit/storage/memory_disk.cc
                                        tests/unit/storage/compaction/compaction_pause_test.cc
                                        core/storage/log/*.cc core/storage/compaction/compaction_pause.cc
                   WITHOUT ${needs_simulator} LINKS core/storage/metadata core/os net/client/io net/transport net/peer thirdparty::lz4)
# And those that another architecture can fail: the width of words, alignment, vector instructions, system calls.
ringlet_executable(portable_tests SOURCES tests/doctest_main.cc tests/unit/base/*.cc tests/unit/compression/*.cc tests/unit/os/*.cc
                                          tests/unit/loop/*.cc tests/unit/net_client/io/*.cc tests/unit/storage/metadata/*.cc
                                          tests/unit/transport/aes_gcm_test.cc tests/unit/transport/tls_channel_test.cc tests/unit/transport/tcp_test.cc
                                          tests/unit/data/golden_test.cc tests/unit/data/keys_test.cc tests/unit/data/text_value_test.cc
                                          tests/unit/storage/log/*log*.cc tests/unit/storage/sstable/sstable_test.cc tests/unit/storage/sstable/sstable_block_test.cc
                                          tests/unit/storage/columns/*.cc tests/unit/storage/log/reading_codec_test.cc tests/unit/storage/sstable/sstable_zstd_test.cc
                                          tests/unit/storage/sstable/bloom_test.cc tests/unit/storage/memory_disk.cc tests/unit/storage/fragment_kit.cc
                                          tests/unit/cql/expr/similarity_bound_test.cc
                   WITHOUT ${needs_simulator} LINKS core/compression core/cql core/storage core/os net/client/io net/transport)
# The combined simulation reads its nodes' settings as `ringlet serve` does.
ringlet_executable(sim_tests SOURCES tests/sim/*_test.cc tests/doctest_main.cc cli/serve/serve_config.cc cli/serve/serve_settings.cc
                                     cli/serve/member_settings.cc cli/commands/password_file.cc cli/sizes.cc
                   LINKS core/node net/cql tests/sim ringlet_cli_parts)
ringlet_planted_tests(LINKS core/node net/cql tests/sim ringlet_cli_parts)
ringlet_executable(cql_tests SOURCES tests/cql/*_test.cc tests/doctest_main.cc
                   LINKS core/node core/os net/cql net/admin tests/sim tests/cql)
ringlet_libraries_first(unit_tests sim_tests)
ringlet_cases_at(-O0 unit_tests cql_tests)
ringlet_cases_at(-Oz sim_tests portable_tests)  # these run for longer: many seeds, or an emulator
ringlet_executables_of_each(tests/fuzz/*_fuzz.cc LINKS core/node core/os core/features/lake core/formats/cassandra net/cql net/admin net/mqtt net/peer
                                                      tests/sim FUZZ)
target_sources(settings_fuzz PRIVATE cli/serve/serve_settings.cc cli/serve/sample_config.cc cli/sizes.cc)
target_link_libraries(settings_fuzz PRIVATE ringlet_cli_parts)
target_link_libraries(http_client_fuzz PRIVATE ringlet_net_client)
target_link_libraries(csv_fuzz PRIVATE ringlet_cli_parts)
target_link_libraries(line_protocol_fuzz PRIVATE ringlet_cli_parts)
target_link_libraries(text_file_fuzz PRIVATE ringlet_cli_parts)
ringlet_executables_of_each(tests/bench/*.cc LINKS core/node core/os core/legacy core/features net/cql net/admin net/mqtt)

enable_testing()
ringlet_ctest(unit)
ringlet_ctest(cql)
ringlet_ctest(sim --few-seeds)

ringlet_unity()
