// RowListMerge: merges the lists of rows of several streams (shortcut_stream.h) by their tokens. It ends before a token that two of them
// have, whose partition must be merged fragment by fragment, and where a list ends, because its stream may have anything next. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {

class RowListMerge {
 public:
  static constexpr size_t kListsMax = 32;

  // Only tokens below `end`. REQUIRES: no list is empty. The result is valid as long as the lists, and until the next call.
  RowList merge(std::span<const RowList> lists, uint64_t end);
  // How many of the first `count` rows came from each list.
  std::span<const size_t> shares(size_t count);

 private:
  std::vector<ListedRow> rows_;
  std::vector<uint8_t> origins_;  // of rows_
  std::vector<size_t> shares_;
};

}  // namespace ringlet
