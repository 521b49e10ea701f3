// The checks are conservative: one row that fails them keeps its whole block on the path of single rows.
#include "core/storage/columns/column_run.h"

namespace ringlet::columns {

bool meets_request(BytesView prepared, const RunRequest& request) {
  const Head& head = head_of(prepared);
  const Timestamp oldest{head.oldest};
  if (Seconds{head.live_until} <= request.now || oldest <= request.covered) return false;
  for (const HiddenColumn& hidden : request.hidden)
    for (const Slot& slot : slots_of(prepared).subspan(1))
      if (slot.column == hidden.id.raw && oldest <= hidden.through) return false;
  return true;
}

bool limit_run(ColumnCursor& cursor, const RunRequest& request, bool reversed, RowRun& run) {
  if (request.limit && reversed) {
    const uint32_t first = cursor.find_position(*request.limit);
    const bool is_at_limit = first < cursor.rows() && cursor.position(first) == *request.limit;
    run.begin = std::max(run.begin, first + (is_at_limit ? 1 : 0));
  }
  if (request.limit && !reversed) run.end = std::min(run.end, cursor.find_position(*request.limit));
  return run.begin < run.end;
}

std::unexpected<Error> corrupt_columns() {
  return fail(Errc::corrupt, "a block of columns in an sstable is corrupt; `ringlet scrub` recovers the readable rows");
}

}  // namespace ringlet::columns
