// WriteQueue: the writes of one table and shard that an uplink still owes. Pure.
//
//   buffer    copies of the newest writes, as many as fit into its memory
//   segments  one for each memtable with writes that are owed; after the flush, a link to its sstable
//
// A write that does not fit into the buffer spills: its segment is then sent from the sstable, and later writes to that memtable spill too.
//
// With an interval, all writes spill into a held segment. The end of the interval seals it, and it is read from the memtable, in partition
// order and without a flush. A flush merges the memtable's segments into one.
//
// Always holds
//   - each write since the uplink was added is settled, evicted, in the buffer, or spilled or deferred in a segment
//   - a segment with writes in the buffer keeps its file, which is all that a crash leaves of them
//   - the cursor passes no write that is neither settled nor in a file
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "core/env/clock.h"
#include "core/features/uplink/records.h"
#include "core/storage/log/commit_log.h"

namespace ringlet {

class Memtable;

struct WaitingFile {
  TableId table;
  FileId id;
  uint64_t bytes = 0;
  UplinkFileProgress owed = {};
  bool is_copy = false;  // it holds rows from before the uplink, and waits for as long as it takes
  Seconds first_expiry{INT64_MAX};
  bool has_static_rows = false;  // its statistics then overcount the rows
  uint64_t waited_seconds = 0;   // while the node ran
  UplinkFileKey key() const { return {id, is_copy}; }
};

// In a ring, a segment or a table is read twice: first for the rows that this node is to send, and later for all that have no receipt.
// A single node begins with the second read.
enum class ReadStage : uint8_t { reads_own, sends_own, awaits_peers, reads_all, sends_all };

class WriteQueue {
 public:
  using Number = uint64_t;  // of a write or a segment; rises, and is never 0
  struct Write {
    TableRef table;
    const Memtable* memtable = nullptr;  // only compared
    BytesView mutation;
    LogPosition end;
    Token token;
    RowSpan rows;  // those that the uplink takes
    Instant at;
    Sequence collected{0};  // its number in the memtable, if it is to wait for the end of the interval
  };
  struct BufferedWrite {
    TableRef table;
    Bytes mutation;
    Token token;
    RowSpan rows;  // that are not settled yet
    Instant arrived;
    Number segment = 0;
    LogPosition before;      // the cursor up to this write
    bool is_taken = false;   // by the reader
    uint64_t uncounted = 0;  // static rows that are not settled yet, and are part of `rows`
    RowSpan owed() const { return {std::max<uint64_t>(rows.rows, 1), rows.first, rows.last}; }
  };
  struct Segment {
    const Memtable* memtable = nullptr;  // null once it is a file
    WaitingFile file;                    // before that, only `table`, `bytes` and `owed` of the spilled writes
    size_t in_buffer = 0;
    bool has_spilled = false, is_flushing = false;
    bool needs_link = false;  // even if all of its writes are settled
    LogPosition before;       // the cursor up to the first spilled write
    Instant flushed_at;       // or released, if it is a sealed segment
    ReadStage stage = ReadStage::reads_own;
    uint64_t own_position = 0, read_position = 0;  // where the first and the second read continue
    uint64_t kept_from = UINT64_MAX;  // the first row that waits here for columns, because the table has removed it
    bool takes_space = false;         // its table no longer uses the file
    Sequence first_collected{0};      // 0: its writes were not collected, or it is a file
    Instant held_since = kNever;
    TableCursor own_cursor{}, read_cursor{};  // of a sealed segment, for its two reads
    Instant spilled_at = kNever;              // when the first spilled write arrived
    RowSpan deferred{};                       // rows that were read, and have to be read again later
    LogPosition deferred_before{};
    bool is_retry = false;  // a file whose rows have all been tried, so later writes need not wait for it
    bool has_deferred() const { return deferred.first <= deferred.last; }
    bool is_held() const { return held_since != kNever; }
    bool is_sealed() const { return first_collected.raw != 0 && !is_held(); }
    bool is_readable() const { return has_spilled && !is_held() && (is_file() || is_sealed()); }
    bool needs_flush() const { return has_spilled && !is_file() && first_collected.raw == 0; }
    RowSpan owed() const;  // of the spilled and deferred writes
    bool is_file() const { return memtable == nullptr; }
    bool is_unneeded() const { return is_file() && !has_spilled && in_buffer == 0 && !has_deferred(); }
  };

  // `cursor`: of an earlier run; replayed writes up to there are skipped.
  WriteQueue(size_t buffer_bytes_max, LogPosition cursor)
      : buffer_bytes_max_(buffer_bytes_max), newest_(cursor), replayed_(cursor) {}
  void limit_buffer(size_t bytes) { buffer_bytes_max_ = bytes; }
  // From now on every flush is linked until the record is stored, which may have to say something about writes that are settled.
  void link_every_flush() { links_every_flush_ = true; }

  // --- what happens to the table (core/storage/change_feed.h) ---------------------------------------------------------
  // Returns the collected rows of a discarded memtable whose address a new one has, which begins with the mutation `oldest`.
  RowSpan forget_discarded(const Memtable* memtable, Sequence oldest);
  void written(const Write& write);
  bool begin_flush(const Memtable* memtable);  // false: nothing of the memtable is owed, so its file needs no link
  bool flushed(const Memtable* memtable, const WaitingFile& file, Instant now);  // the same
  void add(const WaitingFile& file, Instant now);  // left by an earlier run, or a copy; replaces the same file

  // --- sending --------------------------------------------------------------------------------------------------------
  std::map<Number, BufferedWrite>& buffer() { return buffer_; }
  const std::map<Number, BufferedWrite>& buffer() const { return buffer_; }
  const std::map<Number, Segment>& segments() const { return segments_; }
  Segment* segment(Number number);  // null: it was evicted
  void settle_write(Number write, uint64_t rows, uint64_t uncounted = 0);
  // Call it before settling a write for which a range is not stored yet. A flush ends the write's replay, so its file is linked until then.
  void keep_link_for(Number write);
  bool release(Instant now);                 // the held segments; false: some have to wait for earlier sealed segments
  void settle_segment(Number segment);       // all of its spilled rows
  void rewind();                             // a new reader starts with what is not settled
  RowSpan evict(Number segment);             // returns its rows, those in the buffer included
  RowSpan forget_spilled(Number segment);    // its memtable was discarded
  std::vector<WaitingFile> take_unneeded();  // their links can be removed

  // Call one of these before settling a row that stays owed. It then takes no memory, and causes no flush.
  void defer_write(Number write, const RowSpan& row);
  void defer_spilled(Number segment, const RowSpan& row);
  // The reader must start again. `since`: when the oldest of them arrived that the target can expect. False if there are none.
  bool resume_deferred(Instant since = kNever);
  RowSpan deferred() const;

  LogPosition cursor() const;
  UplinkFileProgress progress_of(Number segment) const;  // what a later run has to send of the file
  RowSpan waiting() const;
  uint64_t waiting_bytes() const;
  bool is_empty() const;
  bool can_gather() const;    // the buffer has room for a burst, and nothing has spilled
  bool has_due_rows() const;  // that are not held

 private:
  std::map<Number, Segment>::iterator segment_of(const Memtable* memtable);
  std::map<Number, BufferedWrite>::iterator erase(std::map<Number, BufferedWrite>::iterator write);
  void spill_taken_writes(Number number);
  void merge_segments_of(const Memtable* memtable);

  size_t buffer_bytes_max_, buffer_bytes_ = 0;
  std::map<Number, BufferedWrite> buffer_;
  std::map<Number, Segment> segments_;
  Number last_number_ = 0;
  bool links_every_flush_ = false;
  LogPosition newest_, before_newest_;
  const LogPosition replayed_;
};

}  // namespace ringlet
