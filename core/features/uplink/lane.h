// UplinkLane: what one shard still owes an uplink of one table's writes. It only keeps the books: it neither waits nor sends.
//
//   near    copies of the newest writes, as many as fit into the lane's memory
//   parts   one for each memtable with writes that are owed; after the flush, a link to its sstable
//
// A write that does not fit into near spills: from then on its part is sent from the sstable, and later writes to that memtable spill too.
//
// An uplink with an interval collects instead: its writes spill into a held part. Each round releases that part as a slice, which is read
// from the memtable, in partition order and without a flush. A flush merges the memtable's parts into one.
//
// Always holds
//   - each write since the uplink was added is settled, given up, in near, or in a part that has spilled
//   - a part with writes in near keeps its file, which is all that a crash leaves of them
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
  UplinkFileKey key() const { return {id, is_copy}; }
};

class UplinkLane {
 public:
  using Number = uint64_t;  // of a change or a part; rises, and is never 0
  struct Write {
    TableRef table;
    const Memtable* memtable = nullptr;  // only compared
    BytesView mutation;
    LogPosition end;
    Token token;
    UplinkLosses rows;  // those that the uplink takes
    Instant at;
    Sequence collected{0};  // its number in the memtable, if it is to wait for the next round
  };
  struct Change {
    TableRef table;
    Bytes mutation;
    Token token;
    UplinkLosses rows;  // that are not settled yet
    Instant arrived;
    Number part = 0;
    LogPosition before;      // the cursor up to this write
    bool is_taken = false;   // by the sender
    uint64_t uncounted = 0;  // static rows that are not settled yet, and are part of `rows`
    UplinkLosses owed() const { return {std::max<uint64_t>(rows.rows, 1), rows.first, rows.last}; }
  };
  // In a ring a file is read twice: first for the rows that this node is to send, and later for all that no node has a receipt for.
  enum class Stage : uint8_t { waiting, own_rows_read, own_rows_sent, all_read };
  struct Part {
    const Memtable* memtable = nullptr;  // null once it is a file
    WaitingFile file;                    // before that, only `table`, `bytes` and `owed` of the spilled writes
    size_t in_near = 0;
    bool has_spilled = false, is_flushing = false;
    bool needs_link = false;  // even if all of its writes are settled
    LogPosition before;       // the cursor up to the first spilled write
    Instant flushed_at;       // or released, if it is a slice
    Stage stage = Stage::waiting;
    uint64_t own_position = 0, read_position = 0;  // where the first and the second reading continue
    uint64_t kept_from = UINT64_MAX;  // the first row that waits here for columns, because the table has removed it
    bool takes_space = false;         // its table no longer uses the file
    Sequence first_collected{0};      // 0: its writes were not collected, or it is a file
    Instant held_since = kNever;
    TableCursor own_cursor{}, read_cursor{};  // of a slice, for its two readings
    bool is_held() const { return held_since != kNever; }
    bool is_slice() const { return first_collected.raw != 0 && !is_held(); }
    bool is_readable() const { return has_spilled && !is_held() && (is_file() || is_slice()); }
    bool needs_flush() const { return has_spilled && !is_file() && first_collected.raw == 0; }
    UplinkLosses owed() const;  // of the spilled writes
    bool is_file() const { return memtable == nullptr; }
    bool is_unneeded() const { return is_file() && !has_spilled && in_near == 0; }
  };

  // `cursor`: of an earlier run; replayed writes up to there are skipped.
  UplinkLane(size_t near_bytes_max, LogPosition cursor)
      : near_bytes_max_(near_bytes_max), newest_(cursor), replayed_(cursor) {}
  void limit_near(size_t bytes) { near_bytes_max_ = bytes; }
  // From now on every flush is linked until the record is stored, which may have to say something about writes that are settled.
  void link_every_flush() { links_every_flush_ = true; }

  // --- what happens to the table (core/storage/change_feed.h) ---------------------------------------------------------
  // Returns the collected rows of a discarded memtable whose address a new one has, which begins with the mutation `oldest`.
  UplinkLosses forget_discarded(const Memtable* memtable, Sequence oldest);
  void written(const Write& write);
  bool begin_flush(const Memtable* memtable);  // false: nothing of the memtable is owed, so its file needs no link
  bool flushed(const Memtable* memtable, const WaitingFile& file, Instant now);  // the same
  void add(const WaitingFile& file, Instant now);  // left by an earlier run, or a copy; replaces the same file

  // --- sending --------------------------------------------------------------------------------------------------------
  std::map<Number, Change>& near() { return near_; }
  const std::map<Number, Change>& near() const { return near_; }
  const std::map<Number, Part>& parts() const { return parts_; }
  Part* part(Number number);  // null: it was given up
  void settle_near(Number change, uint64_t rows, uint64_t uncounted = 0);
  // Call it before settling a write for which a period is not stored yet. A flush ends the write's replay, so its file is linked until then.
  void keep_link_for(Number change);
  bool release(Instant now);                 // the held parts; false: some have to wait for earlier slices
  void settle_file(Number part);             // all of its spilled rows
  void rewind();                             // a new sender starts with what is not settled
  UplinkLosses give_up(Number part);         // returns its rows, those in near included
  UplinkLosses forget_spilled(Number part);  // its memtable was discarded
  std::vector<WaitingFile> take_unneeded();  // their links can be removed

  LogPosition cursor() const;
  UplinkFileProgress progress_of(Number part) const;  // what a later run has to send of the file
  UplinkLosses waiting() const;
  uint64_t waiting_bytes() const;
  bool is_empty() const;
  bool has_due_rows() const;  // that are not held

 private:
  std::map<Number, Part>::iterator part_of(const Memtable* memtable);
  std::map<Number, Change>::iterator erase(std::map<Number, Change>::iterator change);
  void merge_parts_of(const Memtable* memtable);

  size_t near_bytes_max_, near_bytes_ = 0;
  std::map<Number, Change> near_;
  std::map<Number, Part> parts_;
  Number last_number_ = 0;
  bool links_every_flush_ = false;
  LogPosition newest_, before_newest_;
  const LogPosition replayed_;
};

}  // namespace ringlet
