# Library code that tables and switches refer to, but that Ringlet never runs. The linker redirects these functions to stubs (--wrap), and
# then discards all that only they reach. The stubs are plain C++, so they serve every architecture.

# A call of one of these is a bug, and ends the process with the function's name.
set(RINGLET_UNREACHABLE
    # glibc: sscanf's conversions to float and long double, glob's ~ expansion, and the name services (see below).
    __strtof_internal __strtold_internal __strtof128_internal __getlogin_r __nss_dns_functions __nss_files_functions)

# libzstd: the formats before Zstandard 1.0, which core/compression/zstd.cc rejects by their magic number.
foreach(version v05 v06 v07)
  foreach(function createDCtx decompress_usingDict findFrameSizeInfoLegacy freeDCtx getFrameParams)
    list(APPEND RINGLET_UNREACHABLE ZSTD${version}_${function})
  endforeach()
  foreach(function createDCtx decompressContinue decompressInitDictionary freeDCtx)
    list(APPEND RINGLET_UNREACHABLE ZBUFF${version}_${function})
  endforeach()
endforeach()

# libzstd: the strategies above `dfast`, which core/compression/zstd_block.cc never selects.
foreach(strategy greedy lazy lazy2)
  foreach(variant "" _dedicatedDictSearch _dictMatchState _extDict)
    list(APPEND RINGLET_UNREACHABLE ZSTD_compressBlock_${strategy}${variant} ZSTD_compressBlock_${strategy}${variant}_row)
  endforeach()
endforeach()
foreach(strategy btlazy2 btopt btultra)
  foreach(variant "" _dictMatchState _extDict)
    list(APPEND RINGLET_UNREACHABLE ZSTD_compressBlock_${strategy}${variant})
  endforeach()
endforeach()
foreach(function compressBlock_btultra2 dedicatedDictSearch_lazy_loadDictionary insertAndFindFirstIndex row_update updateTree)
  list(APPEND RINGLET_UNREACHABLE ZSTD_${function})
endforeach()

# mbedTLS: ciphers and a key exchange that no suite of net/transport/tls_context.cc has. Encrypted private keys, which could name DES, are
# rejected before that for lack of a password.
foreach(cipher aria camellia)
  foreach(function crypt_cbc crypt_cfb128 crypt_ctr crypt_ecb free init setkey_dec setkey_enc)
    list(APPEND RINGLET_UNREACHABLE mbedtls_${cipher}_${function})
  endforeach()
endforeach()
foreach(function des3_crypt_cbc des3_crypt_ecb des3_free des3_init des3_set2key_dec des3_set2key_enc des3_set3key_dec des3_set3key_enc
                 des_crypt_cbc des_crypt_ecb des_free des_init des_key_set_parity des_setkey_dec des_setkey_enc
                 nist_kw_free nist_kw_init nist_kw_setkey nist_kw_unwrap nist_kw_wrap
                 psa_pake_abort psa_pake_get_implicit_key psa_pake_input psa_pake_output psa_pake_setup)
  list(APPEND RINGLET_UNREACHABLE mbedtls_${function})
endforeach()

# libxcrypt: the methods other than bcrypt, which core/access/bcrypt.cc never names. If the library renames them, the binary only grows.
foreach(method bigcrypt bsdicrypt descrypt gost_yescrypt md5crypt nt scrypt sha1crypt sha256crypt sha512crypt sunmd5 yescrypt)
  list(APPEND RINGLET_UNREACHABLE _crypt_crypt_${method}_rn _crypt_gensalt_${method}_rn)
endforeach()

# libsodium: its abort on impossible arguments, which shares an object file with references to all of its algorithms.
list(APPEND RINGLET_UNREACHABLE sodium_misuse)

# These are called, do nothing, and return 0 or null.
set(RINGLET_WITHOUT_EFFECT
    # SQLite registers no SQL functions for JSON or dates.
    sqlite3JsonTableFunctions sqlite3RegisterDateTimeFunctions sqlite3RegisterJsonFunctions
    # glibc finds no name service. Ringlet resolves names itself (core/os/resolver.h), and gives getaddrinfo only numbers.
    __nss_module_get_function)

function(ringlet_without_unused_code target)
  set(stubs)
  foreach(name IN LISTS RINGLET_UNREACHABLE)
    string(APPEND stubs "void __wrap_${name}() { unreachable(\"${name}\"); }\n")
  endforeach()
  foreach(name IN LISTS RINGLET_WITHOUT_EFFECT)
    string(APPEND stubs "void* __wrap_${name}() { return nullptr; }\n")
  endforeach()
  set(out ${CMAKE_BINARY_DIR}/generated/unused_code.cc)
  file(CONFIGURE OUTPUT ${out} @ONLY CONTENT [=[
#include <cstdio>
#include <cstdlib>
[[noreturn, gnu::noinline]] static void unreachable(const char* name) {
  std::fprintf(stderr, "ringlet: internal error: %s is not linked in (toolchains/cmake/unused_code.cmake)\n", name);
  std::abort();
}
extern "C" {
@stubs@}
]=])
  target_sources(${target} PRIVATE ${out})
  set_source_files_properties(${out} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
  set(wraps ${RINGLET_UNREACHABLE} ${RINGLET_WITHOUT_EFFECT})
  list(TRANSFORM wraps PREPEND --wrap=)
  list(JOIN wraps , wraps)
  target_link_options(${target} PRIVATE LINKER:${wraps})
endfunction()
