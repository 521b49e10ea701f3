// Which segment files there are, who needs them, and which are free to be used again. Owned by the leader of the log.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/storage/log/log_segments.h"
#include "core/storage/log/log_uses.h"

namespace ringlet {

class LogFiles {
 public:
  LogFiles(uint64_t segment_bytes, uint64_t bytes_max) : segment_bytes_(segment_bytes), bytes_max_(bytes_max) {}

  LogUses uses;

  // `keeper`: a segment whose end this file tells, or whose records it holds. This file stays as long as that segment
  // is used.
  void add(SegmentId id, uint64_t bytes, std::optional<SegmentId> keeper);
  void abandon(SegmentId id);  // never written again, not even in another life
  void give_up(SegmentId id);  // abandoned, and no record in it counts
  // Somebody has deleted their files: nothing is written there any more, and no released file is used again either, for those may be gone,
  // too.
  void lose(const std::vector<SegmentId>& gone);
  std::vector<SegmentId> lost() const;                 // those of them that still count
  void set_aside(SegmentId id) { spare_.insert(id); }  // made, and never begun
  // Segment `kept` holds the end of a batch that began in segment `until`: `kept` stays as long as `until` is there.
  void outlive(SegmentId kept, SegmentId until);
  void free_unused(std::optional<SegmentId> but);  // all that nobody needs, except the one being written
  void free_unused_below(SegmentId end);           // during replay: later segments have not been counted yet
  void keep_spares(size_t most);                   // the other spare files are unlinked with the next order
  bool has_spare() const { return !spare_.empty(); }
  bool has_files_to_unlink() const { return !unlink_.empty(); }
  void resize(SegmentId id, uint64_t bytes);
  LogSegmentOrder order(uint64_t bytes);  // for the maker: what is free goes with it
  // Says how the last order() ended. After a failure the files that it should unlink or use again may or may not exist: the next order
  // unlinks them.
  void order_ended(bool well);

  // Notes for the list in metadata.db that the segment is on the medium up to `through`. The note outlives the next
  // segment, whose header says so, too.
  void note_synced(SegmentId id, uint64_t through);
  LogList needed() const;
  uint64_t live_bytes() const { return live_bytes_; }
  uint64_t count() const { return live_.size(); }
  bool past_bound() const { return live_bytes_ > bytes_max_; }
  std::vector<SegmentId> oldest_past_bound() const;  // without these it would be within its bound

 private:
  struct Live {
    uint64_t bytes = 0;
    std::optional<SegmentId> keeper;
    bool abandoned = false, lost = false;
    uint64_t synced_through = 0;
    std::set<SegmentId> outlives;
  };
  bool holds_records_of(SegmentId segment, SegmentId before) const;
  bool needed(SegmentId id, const Live& live) const;
  void free(SegmentId id, const Live& live);

  const uint64_t segment_bytes_, bytes_max_;
  uint64_t live_bytes_ = 0;
  std::map<SegmentId, Live> live_;
  // The oldest is used again first: where the list is lost, what came after a record is there if that record is.
  std::set<SegmentId> spare_;
  std::vector<SegmentId> unlink_, ordered_;
};

}  // namespace ringlet
