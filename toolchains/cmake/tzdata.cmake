# embed_tzdata(target): compiles the sysroot's time zone database into the target, as the text that core/data/time_zone.h declares. The text
# is stored with gzip, at a quarter of its size, and is decompressed when the first zone is looked up.
function(embed_tzdata target)
  set(source ${CMAKE_SYSROOT}/usr/share/zoneinfo/tzdata.zi)
  set(out ${CMAKE_BINARY_DIR}/generated/core/data/tzdata.cc)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
  file(READ ${source} text)
  string(REGEX REPLACE "#[^\n]*\n" "" text "${text}")
  string(LENGTH "${text}" size)
  file(WRITE ${out}.txt "${text}")
  execute_process(COMMAND gzip -9n INPUT_FILE ${out}.txt OUTPUT_FILE ${out}.gz COMMAND_ERROR_IS_FATAL ANY)
  file(READ ${out}.gz hex HEX)
  string(REGEX REPLACE "(..)" "0x\\1," numbers "${hex}")
  file(CONFIGURE OUTPUT ${out} @ONLY CONTENT [=[
#define ZLIB_CONST
#include <zlib.h>

#include "core/base/must.h"
#include "core/data/time_zone.h"
namespace ringlet {
constexpr unsigned char kCompressed[] = {@numbers@};
std::string_view tzdata_text() {
  static char text[@size@];
  static const bool is_complete = [] {
    constexpr int kGzip = 16 + MAX_WBITS;
    z_stream stream{.next_in = kCompressed, .avail_in = sizeof kCompressed, .next_out = reinterpret_cast<Bytef*>(text), .avail_out = sizeof text};
    const bool has_ended = inflateInit2(&stream, kGzip) == Z_OK && inflate(&stream, Z_FINISH) == Z_STREAM_END;
    inflateEnd(&stream);
    return has_ended && stream.avail_out == 0;
  }();
  MUST(is_complete);
  return {text, sizeof text};
}
}
]=])
  target_sources(${target} PRIVATE ${out})
  target_link_libraries(${target} PRIVATE thirdparty::zlib)
  set_source_files_properties(${out} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endfunction()
