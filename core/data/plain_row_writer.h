// Encodes a row (row.h) whose cells have values, no paths, and one timestamp and expiry. It writes the same bytes as RowBuilder, but into
// memory that the caller has sized, and without checks. It is defined beside RowBuilder in row.cc.
#pragma once

#include "core/data/row.h"

namespace ringlet {

class PlainRowWriter {
 public:
  static constexpr size_t kOverheadBytesMax = 64;  // needed for the row, and again for each cell beside its value

  PlainRowWriter(char* out, const Liveness& stamp, bool has_liveness);
  void cell(ColumnId column, BytesView value);  // in the order of the columns
  BytesView row() const { return {begin_, at_}; }

 private:
  char *begin_, *at_;
  uint8_t header_ = 0, stamp_bytes_ = 0;
  char stamp_[4 * kVintBytesMax] = {};  // what each cell repeats
};

}  // namespace ringlet
