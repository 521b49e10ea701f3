// A circle of two. Who makes the second of its uplinks is told; the first goes on.
#include "net/client/circle.h"

#include <algorithm>

#include "core/data/value.h"

namespace ringlet::client {

// Replaces a wildcard in `name` with the table.
static std::string with_table(std::string_view name, std::string_view table) {
  return name.ends_with(kAllTables) ? std::string(name.substr(0, name.size() - 1)).append(table) : std::string(name);
}

// `tables`: a map from a table's name there to that of the one here which it flows to.
static bool brings_back(const Type& type, BytesView tables, const UplinkSettings& settings) {
  const auto names = split_elements(type, tables);
  for (size_t i = 0; names && i + 1 < names->size(); i += 2) {
    const BytesView from = (*names)[i].value_or(""), to = (*names)[i + 1].value_or("");
    for (const UplinkTable& ours : settings.tables) {
      const std::string_view table = ours.is_wildcard() ? to.substr(to.find('.') + 1) : std::string_view(ours.table);
      if (with_table(from, table) == with_table(ours.name_there(), table) &&
          with_table(to, table) == with_table(ours.name(), table))
        return true;
    }
  }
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
