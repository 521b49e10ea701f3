// How an uplink of one node becomes an uplink of its ring when format version 2 is finalized. Pure.
//
// Nodes whose uplinks have the same name and destination share one entry, with the most generous limits among them. An uplink with the
// same name and another destination gets an entry of its own, NAME-2, so that no backlog is sent to a target that it was not meant for.
#pragma once

#include <set>
#include <vector>

#include "core/features/uplink/records.h"

namespace ringlet {

// Whether both send the same rows to the same tables of the same hosts, with or without TLS alike.
bool has_same_destination(const UplinkSettings& a, const UplinkSettings& b);

// The entry that `local` becomes. If `entries` has exactly this one, the node can switch to it; otherwise it has to be proposed first.
// An entry that is new has the ID 0. `taken`: IDs of the entries that have a backlog on this node already.
UplinkSettings migrated_entry(const UplinkSettings& local, const std::vector<UplinkSettings>& entries,
                              const std::set<uint64_t>& taken);

}  // namespace ringlet
