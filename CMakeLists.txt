# Ringlet's build: one static library per folder of core/ and net/, whose LINKS are the table of allowed includes.
#
# Sources are found by folder: a new file needs no line here. A folder without sources is an interface library, so that
# links can be written before the code is. The compiler and the sysroot come from the preset (CMakePresets.json).
cmake_minimum_required(VERSION 3.25)
project(ringlet VERSION 0.3.0 LANGUAGES CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/toolchains/cmake)
include(flags)
include(folders)
include(thirdparty)
include(precompile)
include(planted)
include(version)
include(size)
include(web)
include(tzdata)
include(unity)

# --- core: the database -------------------------------------------------------------------------------------------
ringlet_folder(core/base)
ringlet_folder(core/compression LINKS core/base thirdparty::snappy thirdparty::zlib thirdparty::zstd)
ringlet_folder(core/env     LINKS core/base)
ringlet_folder(core/os      LINKS core/base core/env)
ringlet_folder(core/store   LINKS core/base core/env)
ringlet_folder(core/data    LINKS core/base)
embed_tzdata(ringlet_core_data)
ringlet_folder(core/cql     LINKS core/base core/data thirdparty::mbedtls)
ringlet_folder(core/local   LINKS core/base core/env core/data thirdparty::sqlite)
ringlet_folder(core/storage LINKS core/base core/compression core/env core/data core/local thirdparty::lz4)
ringlet_folder(core/cassandra LINKS core/base core/compression core/env core/data core/cql core/storage thirdparty::lz4)
ringlet_folder(core/raft LINKS core/base core/env)
ringlet_folder(core/meta LINKS core/base core/env core/data core/local core/raft)
ringlet_folder(core/access LINKS core/base core/env core/data core/meta thirdparty::mbedtls thirdparty::crypt)
ringlet_folder(core/timestamp LINKS core/base core/env core/data)
ringlet_folder(core/shard LINKS core/base core/env core/data core/timestamp core/storage)
ringlet_folder(core/ring LINKS core/base core/env core/data core/raft core/meta)
ringlet_folder(core/cluster LINKS core/base core/env core/data core/timestamp core/local core/storage core/raft core/meta core/shard core/ring)
ringlet_folder(core/query LINKS core/base core/env core/data core/timestamp core/cql core/local core/storage core/meta core/access core/shard core/ring
                                core/cluster)
ringlet_folder(core/recovery LINKS core/base core/env core/data core/local core/storage core/meta core/shard core/cluster core/query)
ringlet_folder(core/backup LINKS core/base core/env core/data core/local core/storage core/meta core/shard core/ring core/cluster core/query)
ringlet_folder(core/migrate LINKS core/base core/env core/data core/local core/storage core/meta core/backup)
ringlet_folder(core/membership LINKS core/base core/env core/data core/timestamp core/local core/storage core/raft core/meta core/access core/shard core/ring
                                     core/cluster core/query core/recovery)
ringlet_folder(core/node LINKS core/base core/env core/data core/cql core/local core/storage core/meta core/access core/shard core/ring
                               core/cluster core/query core/recovery core/backup core/membership)
ringlet_folder(core/retention LINKS core/base core/env core/data core/local core/storage core/meta core/shard core/ring core/cluster core/recovery
                                    core/backup core/membership core/node)
ringlet_folder(core/uplink LINKS core/base core/env core/data core/cql core/local core/storage core/cassandra core/meta core/ring core/shard core/query
                                 core/retention core/node)
ringlet_folder(core/ingest LINKS core/base core/env core/data core/meta core/timestamp core/storage core/shard core/ring core/cluster
                                 core/query core/membership core/node)
ringlet_folder(core/remote_backup LINKS core/base core/env core/store core/data core/local core/storage core/meta core/access core/ring
                                        core/cluster core/uplink core/backup core/node core/ingest thirdparty::sodium)
ringlet_folder(core/dataset LINKS core/base core/env core/store core/data core/local core/storage core/meta core/access core/shard core/ring core/node)
ringlet_folder(core/rollup LINKS core/base core/env core/data core/storage core/meta core/retention core/ring core/query core/node)
ringlet_folder(core/health LINKS core/base core/env core/data core/local core/storage core/retention core/meta core/shard core/ring core/query core/uplink
                                 core/recovery core/backup core/membership core/node)
ringlet_folder(core/services LINKS core/base core/env core/store core/meta core/remote_backup core/uplink core/node core/dataset core/rollup core/health
                                   core/ingest core/retention)
ringlet_folder(core/parquet LINKS core/base core/env core/data core/compression thirdparty::lz4)
ringlet_folder(core/lake LINKS core/base core/env core/data core/compression core/cql core/storage core/query core/backup core/parquet
                               thirdparty::lz4)

# --- net: bytes in and out ----------------------------------------------------------------------------------------
ringlet_folder(net/loop      LINKS core/base core/env)
ringlet_folder(net/transport LINKS core/base core/env net/loop thirdparty::mbedtls thirdparty::sodium)
target_link_options(ringlet_net_transport INTERFACE LINKER:--wrap=mbedtls_gcm_crypt_and_tag,--wrap=mbedtls_gcm_auth_decrypt
                                                    LINKER:--wrap=mbedtls_gcm_setkey,--wrap=mbedtls_gcm_free)
ringlet_folder(net/peer      LINKS core/base core/env core/meta net/loop net/transport)
ringlet_folder(net/cql       LINKS core/base core/env core/data core/meta core/access core/query core/membership core/node net/transport thirdparty::lz4)
ringlet_folder(net/client    LINKS core/base core/env core/os core/store core/data core/access core/uplink net/cql net/loop net/transport
                                   thirdparty::llhttp thirdparty::mbedtls)
ringlet_folder(net/http      LINKS core/base core/env net/loop net/transport thirdparty::llhttp)
ringlet_folder(net/mqtt      LINKS core/base core/env core/meta core/access core/ring core/query core/node core/ingest net/loop net/transport)
ringlet_folder(net/admin LINKS core/base core/compression core/env core/data core/meta core/access core/ring core/cluster core/query core/uplink core/backup
                               core/storage core/retention core/recovery core/membership core/node core/dataset core/rollup core/health
                               core/store core/remote_backup core/ingest net/loop net/transport net/http)

embed_web(ringlet_net_admin)

# --- the binary ---------------------------------------------------------------------------------------------------
# What unit tests try of cli/ is a library, compiled once for them and for the binary.
file(GLOB_RECURSE cli_parts CONFIGURE_DEPENDS cli/client/*.cc cli/shell/*.cc cli/transfer/*.cc cli/words/*.cc)
list(APPEND cli_parts ${CMAKE_SOURCE_DIR}/cli/serve/machine.cc ${CMAKE_SOURCE_DIR}/cli/gateway/slot_state.cc
                      ${CMAKE_SOURCE_DIR}/cli/gateway/time_answer.cc ${CMAKE_SOURCE_DIR}/cli/serve/process_limits.cc
                      ${CMAKE_SOURCE_DIR}/cli/gateway/recovery_order.cc)
ringlet_targets_of(cli_links core/node core/services core/migrate core/lake core/cassandra core/os net/client net/cql net/admin net/mqtt
                             net/peer)
add_library(ringlet_cli_parts STATIC ${cli_parts})
target_link_libraries(ringlet_cli_parts PUBLIC ${cli_links})
ringlet_without_exceptions(ringlet_cli_parts)

ringlet_executable(ringlet SOURCES cli/*.cc WITHOUT ${cli_parts} LINKS ringlet_cli_parts)
ringlet_version(ringlet)
target_link_options(ringlet PRIVATE LINKER:--print-archive-stats=$<TARGET_FILE:ringlet>.archives)  # for toolchains/sbom.sh
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT RINGLET_SANITIZE)
  target_link_options(ringlet PRIVATE LINKER:--no-eh-frame-hdr,--wrap=__cxa_throw LINKER:-T,${CMAKE_SOURCE_DIR}/toolchains/cmake/no_unwinding.ld)
endif()

# --- tests --------------------------------------------------------------------------------------------------------
# tests/sim holds the simulated seams (a library that unit tests use too) and the tests that run on them (*_test.cc).
ringlet_folder(tests/sim EXCLUDE _test.cc LINKS core/node core/migrate core/dataset core/rollup core/health core/services)
# tests/cql holds the format of its files (a library that unit tests use too) and what runs them (*_test.cc).
ringlet_folder(tests/cql EXCLUDE _test.cc LINKS core/base)
ringlet_executable(unit_tests SOURCES tests/unit/*.cc tests/doctest_main.cc LINKS ringlet_cli_parts tests/sim tests/cql)
# Those of unit_tests that have real threads: all that the thread sanitizer can tell something about.
ringlet_executable(thread_tests SOURCES tests/doctest_main.cc tests/unit/os/*.cc tests/unit/loop/*.cc tests/unit/transport/*.cc
                                        tests/unit/peer/*.cc
                                        tests/unit/local/*.cc tests/unit/storage/log/*log*.cc tests/unit/storage/memory_disk.cc
                                        tests/unit/storage/compaction/compaction_pause_test.cc
                   LINKS core/storage core/os net/transport net/peer)
# And those that another architecture can fail: the width of words, alignment, vector instructions, system calls.
ringlet_executable(portable_tests SOURCES tests/doctest_main.cc tests/unit/base/*.cc tests/unit/compression/*.cc tests/unit/os/*.cc
                                          tests/unit/loop/*.cc tests/unit/local/*.cc
                                          tests/unit/transport/aes_gcm_test.cc tests/unit/transport/tls_channel_test.cc tests/unit/transport/tcp_test.cc
                                          tests/unit/data/golden_test.cc tests/unit/data/keys_test.cc tests/unit/data/text_value_test.cc
                                          tests/unit/storage/log/*log*.cc tests/unit/storage/sstable/sstable_test.cc tests/unit/storage/sstable/sstable_block_test.cc
                                          tests/unit/storage/columns/*.cc tests/unit/storage/sstable/sstable_zstd_test.cc
                                          tests/unit/storage/sstable/bloom_test.cc tests/unit/storage/memory_disk.cc tests/unit/storage/fragment_kit.cc
                   LINKS core/compression core/storage core/os net/transport)
# The combined simulation reads its nodes' settings as `ringlet serve` does.
ringlet_executable(sim_tests SOURCES tests/sim/*_test.cc tests/doctest_main.cc cli/serve/serve_config.cc cli/serve/serve_settings.cc
                                     cli/commands/password_file.cc cli/sizes.cc
                   LINKS core/node net/cql tests/sim ringlet_cli_parts)
ringlet_planted_tests(LINKS core/node net/cql tests/sim ringlet_cli_parts)
ringlet_executable(cql_tests SOURCES tests/cql/*_test.cc tests/doctest_main.cc
                   LINKS core/node core/os net/cql net/admin tests/sim tests/cql)
ringlet_cases_at(-O0 unit_tests cql_tests)
ringlet_cases_at(-Oz sim_tests portable_tests)  # these run for longer: many seeds, or an emulator
ringlet_executables_of_each(tests/fuzz/*_fuzz.cc LINKS core/node core/os core/lake core/cassandra net/cql net/admin net/mqtt net/peer
                                                      tests/sim FUZZ)
target_sources(settings_fuzz PRIVATE cli/serve/serve_settings.cc cli/serve/sample_config.cc cli/sizes.cc)
target_link_libraries(settings_fuzz PRIVATE ringlet_cli_parts)
target_link_libraries(http_client_fuzz PRIVATE ringlet_net_client)
target_link_libraries(csv_fuzz PRIVATE ringlet_cli_parts)
target_link_libraries(text_file_fuzz PRIVATE ringlet_cli_parts)
ringlet_executables_of_each(tests/bench/*.cc LINKS core/node core/os net/cql net/admin tests/sim)

ringlet_unity()
