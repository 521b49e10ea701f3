// SortedSeries: all series of one table that may meet a condition, in the plan's order. The parts of a long list are cut from it, so
// that the table's keys are read once. Its records never leave the statement.
#pragma once

#include "core/env/record_sorter.h"
#include "core/features/influxql/execution.h"

namespace ringlet::influxql {

struct SortedSeries {
  SortedSeries(Execution& execution, const Measurement& of, bool is_descending);

  Bytes start_of(GroupKey key) const;  // for seeking the first series that has this key, or this beginning of one
  void add(const Series& series);
  void read(Series& series) const;  // the current record. REQUIRES: its key has the right number of parts

  const Measurement& measurement;
  const size_t bytes_max;
  const char flip;  // inverts the bytes of keys for the descending order
  RecordSorter records;
  Charge memory;
};

}  // namespace ringlet::influxql
