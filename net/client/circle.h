// Would rows come back that an uplink sends? Equal writes would then go round for ever. Pure.
#pragma once

#include "core/features/uplink/records.h"
#include "net/client/cql_codec.h"

namespace ringlet::client {

// What a target says of itself.
struct TargetFacts {
  std::vector<Uuid> ring;  // host ids, first that of the node that answers
  CqlRows uplinks;         // host_id, tables and name of system_views.uplinks: none but Ringlet has them
};
// Errc::config: it is this node's own ring, or has an uplink that brings the same rows here.
Status refuse_circle(const UplinkSettings& settings, const Uuid& host_id, const TargetFacts& target);

}  // namespace ringlet::client
