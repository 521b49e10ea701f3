// HorizonReset: the order, in a table's definition, that every node lower its retention horizon, so that a restore can bring back rows
// which the horizon has passed. Pure.
//
// Among replicas the highest horizon wins. So nodes exchange a horizon under a key that changes with each reset, and a node that has not
// carried a reset out yet cannot spread its old horizon.
//
// The extension "ringlet.horizon", from format version 4 on: vint count, signed vint floor.
#pragma once

#include "core/data/schema.h"

namespace ringlet {

struct HorizonReset {
  uint64_t count = 0;          // of all resets so far
  Timestamp floor{INT64_MAX};  // where the horizon goes, unless it is lower
};

HorizonReset horizon_reset_of(const Table& table);
// The floor never rises, because a node that was down carries out only the last of several resets.
void add_horizon_reset(Table& table, Timestamp floor);
Uuid horizon_key(const TableId& table, uint64_t resets);  // the ID itself before the first reset

}  // namespace ringlet
