// A circle of two. Who makes the second of its uplinks is told; the first goes on.
#include "net/client/circle.h"

#include <algorithm>

#include "core/data/value.h"

namespace ringlet::client {

// `tables`: a map from a table's name there to that of the one here which it flows to.
static bool brings_back(const Type& type, BytesView tables, const UplinkSettings& settings) {
  const auto names = split_elements(type, tables);
  for (size_t i = 0; names && i + 1 < names->size(); i += 2)
    for (const UplinkTable& ours : settings.tables)
      if ((*names)[i] == ours.name_there() && (*names)[i + 1] == ours.name()) return true;
  return false;
}

Status refuse_circle(const UplinkSettings& settings, const Uuid& host_id, const TargetFacts& target) {
  if (std::ranges::find(target.ring, host_id) != target.ring.end())
    return fail(Errc::config, "the target is this node or another node of its ring");
  for (const auto& row : target.uplinks.rows) {
    if (row.size() != 3 || row[0] != host_id.bytes() || !row[1]) continue;
    if (brings_back(*target.uplinks.columns[1].type, *row[1], settings))
      return fail(Errc::config,
                  "the target's own uplink " + row[2].value_or("") +
                      " sends the same rows back, so writes would loop forever. Remove one of the two uplinks");
  }
  return {};
}

}  // namespace ringlet::client
