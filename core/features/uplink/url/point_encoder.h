// PointEncoder: the rows of a table as InfluxDB's line protocol, with the tags and fields of series::describe(). Pure.
//
// Always holds
//   - a row becomes at most one line, whatever its names and values contain
//   - a value that the format cannot express is reported in PointLine::fault
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/features/uplink/records.h"
#include "core/features/uplink/target.h"
#include "core/series/description.h"
#include "core/series/tags.h"

namespace ringlet {

// Errc::invalid: the format cannot express the table's rows.
Status check_url_table(UplinkFormat format, const Table& table);
std::vector<std::string> text_columns(const Table& table);  // those whose fields are strings

struct PointStyle {
  bool has_unsigned = true;  // InfluxDB 1 lacks the type
  // A field whose type has changed is normally one float. A target that insists on the first type gets each column by itself.
  bool separates_siblings = false;
  bool tags_time = false;   // the timeuuid is a tag too, because another row has the same time
  bool omits_text = false;  // unless it is a number
  bool has_colons = true;   // QuestDB allows none in a name, so v::float becomes v__float
};

struct PointLine {
  std::string text;             // with its newline; empty if the row has nothing to send
  const char* fault = nullptr;  // why the row, or one of its values, is left out
  uint64_t shape = 0;           // equal for lines with the same fields and types
  bool has_text = false;        // that is no number
};

class PointEncoder {
 public:
  PointEncoder(const TargetRow& example, std::string measurement);
  bool fits(const TargetRow& row) const { return row.table == table_ && row.source == source_; }

  // `cells` and `statics` are encoded rows, which replace those of `row`. Either may be empty.
  PointLine encode(const TargetRow& row, BytesView cells, BytesView statics, Seconds now, PointStyle style);
  bool deletes(const TargetRow& row) const;

 private:
  void read_cells(BytesView cells, Seconds now);
  const CellView* sent_cell(const Column* column) const;
  series::TagList tags_of(const TargetRow& row, const std::vector<Bytes>& clustering, BytesView statics, Seconds now,
                          int64_t day) const;
  void add_field(const series::Field& field, PointStyle style, PointLine& line) const;
  void add_collection(const Column& column, BytesView cells, Seconds now, PointStyle style, PointLine& line) const;

  TableRef table_, source_;
  series::Description description_;  // of `source_`
  std::string measurement_;
  bool has_row_tags_ = false;    // some tags are clustering columns
  bool has_declared_key_;        // the option `series` has said what the buckets are
  std::vector<CellView> cells_;  // the live ones of the current row, by column
  // The measurement and tags of the last row, and what they were made of. Empty if they cannot be expressed or reused.
  std::string series_;
  Bytes series_key_, series_statics_;
  int64_t series_day_ = 0;
  bool series_has_colons_ = true;
};

}  // namespace ringlet
