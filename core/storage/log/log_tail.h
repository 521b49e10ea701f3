// The segment being written, with everything in it that is not yet known to be on the medium. That is kept in memory until
// a sync has succeeded, so that after a failed one it can be written again elsewhere. Owned by the leader of the log.
//
//   | on the medium ........ | in flight: its sync runs    | unsynced: what is appended meanwhile |
//   0                        synced                                                               end
#pragma once

#include <array>

#include "core/storage/log/commit_log.h"
#include "core/storage/log/commit_log_format.h"
#include "core/storage/log/log_errand.h"
#include "core/storage/log/log_segments.h"

namespace ringlet {

inline constexpr size_t kLogPageBytes = 4096;

class DiskTimer;

class LogTail {
 public:
  explicit LogTail(DiskTimer* timer = nullptr) : timer_(timer) {}

  // Sets where the replayed log ends. New records go to a new segment.
  void continue_after(SegmentId segment, uint64_t end) { segment_.id = segment, synced_ = end; }

  bool open() const { return segment_.file != nullptr; }  // false before the first segment, and after a failure
  bool fits(uint64_t record_bytes) const { return open() && end() + record_bytes <= segment_.bytes; }
  bool past_half() const { return end() > segment_.bytes / 2; }
  SegmentId segment() const { return segment_.id; }
  uint64_t synced() const { return synced_; }
  uint64_t end() const { return synced_ + unsynced_bytes(); }
  size_t waiting_bytes() const { return unsynced_.size(); }  // for a sync to take them along
  size_t unsynced_bytes() const { return in_flight_bytes_.size() + unsynced_.size(); }

  LogPosition append(log_format::RecordHeader header, BytesView payload);
  // A sync writes every page that it touches. If another write of the waiting one's size would touch a page more than it needs, this fills
  // the last page with a void record, which is smaller than that write.
  void fill_page();
  void cut(uint64_t end);  // forgets what was appended since; not what is in flight
  Task<Status> sync();     // writes and syncs; MUST have no sync in flight; failed: no longer open

  // Starts a sync of all waiting bytes and returns: append() may go on meanwhile. MUST be open, with bytes waiting and
  // no such sync in flight. end_background_sync() ends that sync.
  void begin_background_sync();
  bool sync_in_flight() const { return background_sync_.started(); }
  bool sync_has_ended() const { return sync_in_flight() && background_sync_.done(); }
  Task<Status> end_background_sync();  // waits for that sync; failed: no longer open, its bytes unsynced again

  // Somebody has deleted or replaced the file. Blocks.
  bool lost_now() const;
  void leave() { segment_.file.reset(); }  // MUST be synced; open() is false from here on

  // Goes on in `next`. From an open tail: MUST be synced. After a failure: writes what is unsynced to `next` and syncs it;
  // records keep their positions. An error leaves everything as it was, and `next` is of no use any more.
  Task<Status> go_on_in(LogSegmentFile next);

 private:
  struct KnownTable {  // a record of this write that holds the table's id
    TableId table;
    uint64_t at = 0;
  };
  Task<Status> move_to(LogSegmentFile next);
  Task<void> sync_in_background();
  Task<Status> write_and_sync(BytesView bytes);
  uint64_t back_to(const TableId& table);

  DiskTimer* timer_;  // null: syncs are not timed
  LogSegmentFile segment_;
  uint64_t synced_ = 0;  // offset in the segment where in_flight_bytes_ begins
  Bytes in_flight_bytes_, unsynced_;
  LogErrand background_sync_;
  Status last_sync_;
  std::array<KnownTable, 4> known_tables_;
  size_t next_known_ = 0;
  bool broken_ = false;  // a write or sync failed: nobody knows what of unsynced_ is on the medium
};

}  // namespace ringlet
