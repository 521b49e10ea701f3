// The messages for a feature or a node that does not match the active version.
//
// tests/tidy compares this checksum with the versions in core/FORMATS.md, so that no format changes without a look at kNewestFormat.
// stored formats: b790ba1a
#include "core/catalog/format_version.h"

namespace ringlet {

std::string to_string(FormatVersion version) { return std::to_string(version.raw); }

Status require_format(FormatVersion active, FormatVersion needed, std::string_view feature) {
  if (active >= needed) return {};
  return fail(Errc::invalid, std::string(feature) + " needs format version " + to_string(needed) +
                                 ", but the active version is " + to_string(active) +
                                 ": upgrade every node, then run `ringlet ring finalize`");
}

Status check_joining_format(FormatVersion supported, FormatVersion required) {
  if (supported >= required) return {};
  return fail(Errc::unauthorized, "the ring has format version " + to_string(required) +
                                      ", and the joining node supports versions up to " + to_string(supported) +
                                      ": install the ring's release on it, and start it again with the same token");
}

}  // namespace ringlet
