// ChangeFeed: reads behind the writers of a table. It is told of each write as that becomes visible, and may have a second name for the
// file that a memtable becomes, so that what it has not read yet outlives log and compaction. A write of a table that has none pays one
// look at a pointer.
//
// On the shard's executor, in the order of the log; before Engine::run() on the thread that replays it. Nothing here may wait or fail.
#pragma once

#include <string>
#include <vector>

#include "core/storage/engine.h"

namespace ringlet {

class Memtable;

class ChangeFeed {
 public:
  // `mutation`: its body (core/data/logged_mutation.h), gone after the call. `end`: of its record; none where the table is not logged.
  // `memtable` has just taken it, and identifies the writes that will end up in one file. The mutations of a reading block come in
  // direct succession, and share their `end` and their number in the memtable.
  virtual void written(const TableRef& table, const Memtable* memtable, BytesView mutation, LogPosition end) = 0;
  // A memtable becomes a file now. Returns the folders that shall have a second name for it, on the medium before the manifest hears of
  // the file. Where that fails the flush goes on, and no link is there.
  virtual std::vector<std::string> begin_flush(const TableRef& table, const Memtable* memtable) = 0;
  virtual void flushed(const TableRef& table, const Memtable* memtable,
                       const SstableReader& file) = 0;  // and committed
  // The table has unlinked files, so second names for them now take space of their own.
  virtual void unlinked() = 0;
  // A restore has added rows on any shard. Only shard 0's feed hears of it (restore_notice.h).
  virtual void restored(const Table& table, Bytes mark) = 0;

 protected:
  ~ChangeFeed() = default;
};

// From now on `feed` reads behind the writers of the table; null: nobody does. It outlives the engine, or is taken away before it goes.
// Errc::not_found: there is no such table.
Task<Status> set_change_feed(Engine& engine, TableId table, ChangeFeed* feed);

// The table's memtable that holds the mutation. Null: it was flushed or discarded, or the table was dropped.
Task<Result<std::shared_ptr<const Memtable>>> memtable_with(Engine& engine, TableId table, Sequence mutation);

// Second names, or copies on a file system without hard links, in these folders, which are made where they are missing, on the medium when this returns. Blocks.
Status link_flushed_file(Disk& disk, const std::vector<std::string>& folders, const TableId& table, FileId id);

}  // namespace ringlet
