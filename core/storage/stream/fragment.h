// Fragment: the one thing that memtables, sstables, merges and compaction speak: a partition's pieces in key order.
//
// A stream yields, for each partition in order: one `partition` (its deletion, perhaps none), then the static row if wanted
// and there, then rows and range markers by position (backwards when reversed). Tombstones are in it: what a reader may see
// is decided above (core/query), what may be forgotten by compaction.
//
// A marker at position p says: `before` holds for what is just below p, `after` from p on. Both are kept, so that a stream
// can be read in either direction from any block. The first marker of a slice repeats the deletion that was open at its
// start (before = none); at the end of a slice with an open deletion there is a closing marker (after = none).
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/data/read_range.h"
#include "core/data/row.h"
#include "core/data/schema.h"
#include "core/env/frame_pool.h"
#include "core/env/request_context.h"
#include "core/env/task.h"

namespace ringlet {

inline constexpr size_t kLargeRowBytes = 128u << 10;

struct RowColumns;
struct RowRun;
struct RunRequest;

struct Fragment {
  enum class Kind : uint8_t { partition, static_row, row, marker };
  Kind kind = Kind::partition;
  bool pins_large_row = false;  // the stream holds one in memory for this fragment: see set_aside()
  bool is_offer = false;        // a row without its bytes: see offer_runs()
  BytesView prefix;             // the partition's, see core/data/keys.h
  Deletion deletion;            // partition: the partition's deletion
  BytesView position;           // row, marker
  BytesView row;                // static_row, row: encoded
  Deletion before, after;       // marker
};

enum class Step : uint8_t {
  fragment,  // `out` was filled; its views hold until the stream is called again
  blocked,  // the medium must be waited for, or others have waited for this long enough: co_await load(), then next() again
  end,
};

// next() never waits, so that merging is plain code; only load() suspends. Streams that cannot block never return `blocked`.
class FragmentStream : public Pooled {
 public:
  virtual ~FragmentStream() = default;
  virtual Result<Step> next(Fragment& out) = 0;
  virtual Task<Status> load(const RequestContext& context) = 0;
  // Passes over the rest of the current partition: next() goes on with the one after it.
  virtual void skip_partition() = 0;
  // Frees the large row that the last fragment pins, so that a merge holds one version of a row at a time. If that fragment is a row, next()
  // yields it again, and until then its prefix and position stay valid. False: this stream cannot do that, and nothing has changed.
  virtual bool set_aside() { return false; }
  // This stream holds no newer write of the current partition: a deletion of this time or later hides all that the
  // stream has of it.
  virtual Timestamp newest_timestamp() const { return Timestamp{INT64_MAX}; }
  // Lets the stream announce a row that may begin a run with an offer, which has only its position. The reader then either takes a run,
  // which includes that row, or calls next() and gets the row. A stream may ignore this call.
  virtual void offer_runs() {}
  // Directly after next() has yielded a row: hands over the rows that follow it, if they form a run (row_run.h). next() continues after
  // them. A stream may always decline.
  virtual bool take_run(const RunRequest&, RowRun&) { return false; }
  // For a flush, which reads everything in ascending order. If the next fragments are rows of the current partition that are held in
  // columns, replaces the argument with some of them (columns/row_columns.h). next() continues after them. A stream may always decline.
  virtual bool take_columns(RowColumns&) { return false; }
};

}  // namespace ringlet
