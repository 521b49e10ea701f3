// UplinkRow: a row between the backlog, which has yielded it and still owes it, and the target. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/features/uplink/target.h"

namespace ringlet {

struct UplinkRow : TargetRow {
  uint64_t hash = 0;        // for receipts
  bool counts = true;       // as a row (backlog/shown_rows.h)
  bool is_partial = false;  // it lacks columns that the target lacks

  // Where the backlog has it.
  struct Place {
    enum class Tier : uint8_t { buffer, segment, table };
    Tier tier = Tier::buffer;
    uint64_t number = 0;       // of the buffered write, the segment or the scan
    uint64_t position = 0;     // in the segment, or the page of the scan
    bool is_early = false;     // it comes from the first of a ring's two reads
    Instant arrived = kNever;  // of a buffered write
  } place;

  // What the scheduler knows about it.
  struct Attempts {
    enum class State : uint8_t { fresh, suspect, failed, removed };
    State state = State::fresh;
    Blame blame = Blame::unknown;  // for the last failure, as are the next two
    std::string why;
    bool failed_among_accepted = false;
    bool is_overtaken =
        false;  // it fails while the target takes others, and does not merely wait for its retry after an outage
    bool is_sample = false;  // it stayed when others were deferred, to show when the target takes such rows
    uint32_t failures = 0;
    uint8_t strikes = 0, unanswered = 0;
    uint8_t breaks = 0;  // connections that broke with it and any other rows on them
  } attempts;

  bool has_failed() const { return attempts.state == Attempts::State::failed; }
  // It belongs to a dropped table, and the target's table is missing or different.
  bool is_orphan() const { return has_failed() && attempts.blame == Blame::table; }
  bool is_table_state() const {
    return origin == RowOrigin::copied || place.tier == Place::Tier::table;
  }  // and not a write
};
using UplinkRows = std::vector<UplinkRow>;
using RowIndexes = std::vector<size_t>;

enum class RowFate : uint8_t {
  delivered,
  ignored,        // accepted, but neither delivered nor lost
  expired,        // lost: its TTL ended while it waited
  below_horizon,  // lost: the target's retention does not keep it
  rejected,       // set aside for an operator
};

// Clocks that differ by less are normal.
inline bool is_from_future(const TargetRow& row, Seconds wall) {
  return to_seconds(row.times.newest).raw > wall.raw + 600;
}

// A number of rows and their size, such as how many more the scheduler can take.
struct RowQuota {
  size_t rows = 0, bytes = 0;
  bool any() const { return rows > 0 && bytes > 0; }
  RowQuota half() const { return {rows / 2, bytes / 2}; }
  void use(const UplinkRow& row);
  RowQuota operator+(const RowQuota& more) const { return {rows + more.rows, bytes + more.bytes}; }
  RowQuota operator-(const RowQuota& used) const;  // at least zero
};

// For each of these, whether it counts as a row among them: a static row does unless a row of its partition is there, too.
std::vector<bool> counted_among(const std::vector<const UplinkRow*>& rows);

}  // namespace ringlet
