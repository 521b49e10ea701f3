// The planner behind charts, tiles and reports: from a question about a table's readings to CQL. They have no other, so the same window
// has the same value in all three. Pure.
//
// A stretch is the rows of one series in one bucket, which can be read in the order of time.
//
// Always holds
//   - names are quoted, and the values of conditions are bound unless the statement is for people
//   - an aggregate is computed from doubles, so a mean of integers is not rounded and a sum does not wrap around
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/series/description.h"
#include "core/series/windows.h"

namespace ringlet::series {

struct KeyCondition {
  const Column* column = nullptr;
  std::vector<Bytes> values;  // it has one of them
};

struct Selection {
  std::vector<KeyCondition> conditions{};
  Window times{};              // in milliseconds; the default is all of them
  bool is_for_people = false;  // the statement has constants instead of markers
};

struct Statement {
  std::string text;
  std::vector<Bytes> values{};
};

struct WindowQuestion {
  const Field* field = nullptr;  // with numbers
  std::string_view aggregate;    // a function of CQL, which the caller has checked. `percentile` is the 95th
  WindowRule rule{};
  const Column* group = nullptr;
  const Field *low = nullptr, *high = nullptr;  // both or neither: the sources of a band
};

// A row has the group if there is one, the window's start unless the rule is whole, the value, and for a band the minimum and the
// maximum. Of several rows for a window, the last one counts. A window without a value has no row, but a count of 0 may have one.
Statement windows_statement(const Description& table, const Selection& selection, const WindowQuestion& question);

enum class TimeEnd : uint8_t { oldest, newest };

// A row has the time and the `selected` terms. An order requires that the selection is one stretch.
Statement rows_statement(const Description& table, const Selection& selection, const std::vector<std::string>& selected,
                         std::optional<TimeEnd> from);
std::string column_term(const Column& column);
std::string value_term(const Field& field);  // its number, whichever column has it

// A row has the oldest or the newest time of one combination of `columns`, and those columns.
Statement ends_statement(const Description& table, const Selection& selection, const Columns& columns, TimeEnd end);
// A row has a group's oldest and newest time, the key of the series that reported last, and the tag if there is one.
Statement groups_statement(const Description& table, const Selection& selection, const Column* tag);
// A row has one combination of `columns`, which begin with the partition key. It reads all rows if one is a clustering column.
Statement listing_statement(const Description& table, const Selection& selection, const Columns& columns);
// The first value of a clustering column, or the one that follows `after`. The selection fixes the columns before it.
Statement next_value_statement(const Description& table, const Selection& selection, const Column& column,
                               const std::optional<Bytes>& after);

// The shortest round length that divides a range into at most `count` windows. All lengths are milliseconds.
int64_t round_window_ms(int64_t range_ms, int64_t count);
// The wanted length, or an automatic one if that is 0 or would make more than `count_max` windows.
int64_t chart_window_ms(int64_t range_ms, int64_t wanted_ms, int64_t count_max);

}  // namespace ringlet::series
