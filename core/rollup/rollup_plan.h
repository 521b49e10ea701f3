// What a roll-up is, in terms of the schema: the table `SOURCE_60s` has a row for each window of time of each series in SOURCE. Pure.
//
//   source   PRIMARY KEY (series..., time, ...)    time: the first clustering column that is a timestamp or a timeuuid
//   target   PRIMARY KEY (series..., time)         time: the window's beginning; `samples`: rows in it; v_avg, v_sum, v_min, v_max, v_last
//
// The target's columns say what is kept, and a note in its extensions how long a window is: so every node of a ring knows of the roll-up,
// and it goes with DROP TABLE.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/data/schema.h"

namespace ringlet {

inline constexpr uint32_t kRollupSecondsMax = 86400;
inline constexpr size_t kRollupsMax = 32;

struct RollupWish {
  std::string keyspace, table;
  uint64_t every_seconds = 60;
  std::vector<std::string> keep;  // avg, sum, min, max, last; all but the last are of numbers alone
  std::vector<std::string>
      columns;  // none: all that are neither of the key, nor static, nor collections that are not frozen
  std::string target() const;
};
// The statements that make the target, or add columns to it, and give the source its change log. Errc::invalid says what is wrong.
Result<std::vector<std::string>> rollup_statements(const Schema& schema, const RollupWish& wish);

uint32_t rollup_seconds(const Table& target);                       // 0: nothing fills this table
TableRef with_rollup_seconds(const Table& target, uint32_t every);  // 0 takes the note away
std::string rollup_source(const Table& target);

using Cells = std::vector<std::optional<Bytes>>;

// A roll-up as of one version of the schema: its statements, and what it makes of a window's rows.
class Rollup {
 public:
  static Result<Rollup> of(const Schema& schema,
                           const TableRef& target);  // Errc::invalid: the tables do not fit any more

  TableRef log;  // the source's
  int64_t every_ms = 0;
  size_t series_columns = 0;
  // Statements                     markers                         answers
  std::string select_streams;  //                                   stream, its first position
  std::string select_end;      //   stream                          its last position
  std::string select_changes;  //   stream, after, through          series, time in ms, operation
  std::string select_keys;     //                                   series, time in ms
  std::string select_rows;     //   series, from, to                what add() takes
  std::string select_window;   //   series, beginning               what result() gives, then its timestamp
  std::string insert_window;   //   series, beginning, what result() gives, timestamp

  // The rows of one window, in the source's order.
  class Window {
   public:
    explicit Window(const Rollup& rollup) : rollup_(rollup), sums_(rollup.kept_.size()) {}
    void add(const Cells& row);
    int64_t samples() const { return samples_; }
    Cells result() const;  // samples, then the kept columns

   private:
    struct Sum {
      double total = 0;
      uint64_t values = 0;
      std::optional<Bytes> chosen;
    };
    const Rollup& rollup_;
    std::vector<Sum> sums_;
    int64_t samples_ = 0;
  };

 private:
  struct Kept {
    size_t aggregate;  // which of them
    TypeRef type;      // in the target
  };
  std::vector<Kept> kept_;
  bool newest_first_ = false;
};

// How far this node has read a source's change log: every window with a change up to there is in the target.
struct RollupCursors {
  TableId log{};
  std::map<int64_t, int64_t> positions;  // by stream
  friend bool operator==(const RollupCursors&, const RollupCursors&) = default;
};
// Version 1: u8 version, vint n, n x (target's id, log's id, vint streams x (signed vint stream, signed vint position)).
Bytes encode_rollup_cursors(const std::map<TableId, RollupCursors>& by_target);
Result<std::map<TableId, RollupCursors>> decode_rollup_cursors(BytesView bytes);

}  // namespace ringlet
