// Horizons: for each table with retention, the write timestamp below which its rows are gone. Immutable and pure.
//
// A row is below the horizon if every timestamp in it is. A row with one newer cell is kept with all its cells.
//
// Encoding: vint count, then for each table in the order of the IDs: 16 bytes ID, signed vint horizon.
#pragma once

#include <map>
#include <memory>

#include "core/data/mutation.h"

namespace ringlet {

inline constexpr Timestamp kUnsetClockBelow{946'684'800'000'000};  // 2000-01-01: a clock that shows less was never set

using HorizonMap = std::map<TableId, Timestamp>;

void encode_horizons(const HorizonMap& horizons, ByteWriter& out);
Result<HorizonMap> decode_horizons(ByteReader& in);  // Errc::corrupt

class Horizons {
 public:
  explicit Horizons(HorizonMap by_table = {});

  // kNoTimestamp: the table has none.
  Timestamp of(const TableId& table) const {
    if (by_table_.empty()) return kNoTimestamp;
    const auto found = by_table_.find(table);
    return found == by_table_.end() ? kNoTimestamp : found->second;
  }
  const HorizonMap& by_table() const { return by_table_; }
  BytesView encoded() const { return encoded_; }
  uint64_t digest() const { return digest_; }  // 0 if there are none

 private:
  HorizonMap by_table_;
  Bytes encoded_;
  uint64_t digest_ = 0;
};
using HorizonsRef = std::shared_ptr<const Horizons>;

bool is_below_horizon(BytesView row, Timestamp horizon);

// For a write that was delayed, such as a hint: removes the values that are below the horizon by now. They could otherwise join a row
// that was cut and then written again. Deletions stay.
void remove_values_below(Mutation& mutation, Timestamp horizon);

}  // namespace ringlet
