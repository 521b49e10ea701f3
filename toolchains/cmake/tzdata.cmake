# embed_tzdata(target): compiles the sysroot's time zone database into the target, as the text that core/data/time_zone.h declares.
function(embed_tzdata target)
  set(source ${CMAKE_SYSROOT}/usr/share/zoneinfo/tzdata.zi)
  set(out ${CMAKE_BINARY_DIR}/generated/core/data/tzdata.cc)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
  file(READ ${source} text)
  string(REGEX REPLACE "#[^\n]*\n" "" text "${text}")
  file(CONFIGURE OUTPUT ${out} @ONLY CONTENT [=[
#include "core/data/time_zone.h"
namespace ringlet {
constexpr char kTzdata[] = R"(@text@)";
std::string_view tzdata_text() { return {kTzdata, sizeof kTzdata - 1}; }
}
]=])
  target_sources(${target} PRIVATE ${out})
  set_source_files_properties(${out} PROPERTIES SKIP_PRECOMPILE_HEADERS ON)
endfunction()
