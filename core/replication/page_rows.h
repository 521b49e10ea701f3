// PageRows: the rows of the plain partitions in a page of fragments, for ShortcutStream::list_rows(). The page's last partition is left
// out, because it may go on in the next page. It is defined beside PageReader in fragment_page.cc.
#pragma once

#include <cstddef>
#include <vector>

#include "core/base/bytes.h"
#include "core/replication/fragment_page.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {

class PageRows {
 public:
  explicit PageRows(const FragmentPage& page);  // which must not change while this is used

  RowList from(BytesView prefix);  // up to the next partition that is not plain. Prefixes must not decrease
  RowList rest() const { return RowList(rows_).subspan(at_, end_ - at_); }  // of that list
  PageReader pass(size_t count);                                            // returns a reader of what follows them

 private:
  BytesView packed_;
  std::vector<ListedRow> rows_;
  std::vector<size_t> gaps_;  // the rows before which something is left out, and the end
  size_t at_ = 0, end_ = 0;
};

}  // namespace ringlet
