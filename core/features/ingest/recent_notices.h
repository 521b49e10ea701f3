// RecentNotices: what was doubtful about the points that were stored in the last hour, for the node's health. Pure.
//
// Always holds
//   - its texts name tables and columns, but never a value or a topic, because any role may read a finding
//   - it keeps at most kRejectionCausesKept tables for each notice. A further one replaces the one that was seen longest ago
#pragma once

#include <array>
#include <string>
#include <vector>

#include "core/data/schema.h"
#include "core/env/clock.h"

namespace ringlet::ingest {

enum class Notice : uint8_t {
  replaced_by_clock,  // a reading replaced a different one, and its time is far from its arrival
  replaced_at_once,   // likewise, but its time is current
  numbers_as_text,    // a number is only in a text column, because no sibling could be added
};

struct TableNotice {
  Notice notice;
  const Table* table = nullptr;
  const Column* column = nullptr;  // null: it is about whole readings
  uint64_t count = 1;
};

class RecentNotices {
 public:
  void note(const TableNotice& seen, Instant now);
  // Like "2 readings of k.t, 1 reading of k.u" or "the column 'v' of k.t". Empty if there are none.
  std::string places(Notice notice, Instant now) const;

 private:
  struct Entry {
    std::string table, column;
    uint64_t count = 0;
    Instant until = {};
  };
  std::array<std::vector<Entry>, 3> entries_;  // by Notice
};

}  // namespace ringlet::ingest
