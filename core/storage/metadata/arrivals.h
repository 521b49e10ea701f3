// Arrivals: the lowest timestamp among the writes of a table that were flushed in each period of three hours. Pure.
//
// A write's timestamp does not tell when it arrived, because gateways and imports send old ones. With this record, a write whose timestamp is
// below oldest_arrival_since(t) is known to have arrived before t. Healing asks that of the last complete repair
// (core/replication/repair/gap_fill.h). A flush adds to the record in its own transaction.
//
// Bytes, version 1: u8 version, n times: signed vint seconds at which the period ends, signed vint timestamp.
#pragma once

#include <map>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/base/types.h"
#include "core/base/uuid.h"

namespace ringlet {

using Arrivals = std::map<Seconds, Timestamp>;  // by the end of the period

struct Arrival {
  TableId table;
  Seconds at;
  Timestamp oldest;
  Seconds repaired_through{0};  // nobody asks about earlier periods any more
};

// Errs toward a later arrival: where it must save space, or the clock has gone back, it joins a period to a later one.
void add_arrival(Arrivals& arrivals, const Arrival& arrival);
Timestamp oldest_arrival_since(const Arrivals& arrivals, Seconds since);  // INT64_MAX: nothing has arrived

std::string arrivals_setting(const TableId& table);
Bytes encode_arrivals(const Arrivals& arrivals);
Arrivals decode_arrivals(BytesView bytes);  // malformed: anything may have arrived at any time

}  // namespace ringlet
