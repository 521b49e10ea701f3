// LocalStore: what this node knows for itself, in SQLite (metadata.db): identity, settings, durable counters, the catalog and the
// log that Raft keeps beside it, and the manifest, the only thing that makes an sstable visible or dead.
//
// Every call runs on Env::local, the store's own thread, and resumes on the caller's executor. One call is one transaction:
// all of it or nothing, on the medium when it returns. Pages carry checksums; a damaged page is Errc::corrupt.
// An error of edit_manifest() or edit_catalog() means that it did not take effect, or that every later one fails until a
// restart; after edit_catalog(), until catalog() has been read again.
// After an error of any other change nobody knows; it may be made again.
// metadata.db lost or damaged while sstables exist: open() fails with Errc::corrupt saying so, it never starts as a fresh node
// (core/node/rebuild makes another one from the files). What a rebuild could not know is kept in schema.log as well.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/base/uuid.h"
#include "core/env/env.h"
#include "core/storage/metadata/arrivals.h"
#include "core/storage/metadata/disk_reserve.h"

namespace ringlet {

// One live sstable.
struct ManifestFile {
  FileId id;
  TableId table;
  uint32_t level = 0;
  uint64_t bytes = 0;
  uint16_t shard = 0,
           shard_count = 1;  // who wrote it: under the same count only that shard opens it, under another every
                             // shard does, with a token filter, until compaction has split it
  Token first_token, last_token;
};

// Records of `table` in shard `shard` of `shard_count` that end at (segment, offset) or before are in sstables: replay
// passes over them.
struct FlushedThrough {
  TableId table;
  uint16_t shard = 0, shard_count = 1;
  uint64_t segment = 0, offset = 0;
};

struct ManifestEdit {
  uint64_t number =
      0;  // edits are numbered one after the other; 0: the next. A rebuild goes on from those that schema.log knows
  std::vector<ManifestFile> added;
  std::vector<FileId>
      removed;  // recorded as dead, here and in schema.log, so that a start can unlink what a crash left
  std::vector<FlushedThrough> flushed;
  std::vector<TableId> dropped_tables;  // all their files are dead
  bool outlives = false;                // `flushed` goes to schema.log too: what lies below must never come back
  std::vector<std::pair<std::string, Bytes>> settings;  // and what was remembered
  std::vector<Arrival> arrivals;                        // of flushes
};

struct ManifestState {
  Uuid id;             // stamped into every sstable of this manifest
  uint64_t edits = 0;  // the number of the last one
  std::vector<ManifestFile> live;
  std::vector<FileId> dead;  // not yet known to be unlinked: their names may be there, or be back after a power cut
  std::vector<FlushedThrough> flushed;
};

struct CatalogRecord {
  SchemaVersion index;
  Bytes command;
};

// An entry of the ring's log that is not applied to the catalog, and may never be.
struct RaftRecord {
  uint64_t index = 0;
  Bytes entry;
};

// What one step of Raft wants stored (core/catalog/raft/raft.h): all of it, or nothing.
struct CatalogEdit {
  uint64_t number = 0;                    // edits are numbered one after the other; 0: the next
  std::optional<CatalogRecord> snapshot;  // the catalog is this, whatever it was
  std::vector<CatalogRecord> commands;    // committed; each index MUST be the last + 1
  Bytes raft;                             // what Raft has to remember
  uint64_t applied = 0;                   // stored entries up to here go,
  uint64_t replaced = UINT64_MAX;         // and those from here on,
  std::vector<RaftRecord> entries;        // before these come
};

class LocalStore {
 public:
  static constexpr std::string_view kFile = "metadata.db";

  static Task<Result<std::unique_ptr<LocalStore>>> open(Env& env);
  // A new one under another name, beside whatever there is: for a rebuild.
  static Task<Result<std::unique_ptr<LocalStore>>> create(Env& env, std::string file);
  explicit LocalStore(Env& env) : reserve_(env.disk, env.log) {}
  virtual ~LocalStore() = default;
  virtual Task<Status> close() = 0;
  virtual Task<Status> check() = 0;  // reads every page; Errc::corrupt

  DiskReserve& reserve() { return reserve_; }
  Task<void> look_for_space(Env& env);  // reserve().look(), on the store's thread

  virtual Task<Result<ManifestState>> manifest() = 0;
  virtual Task<Status> edit_manifest(ManifestEdit edit) = 0;
  virtual Task<Status> forget_dead(std::vector<FileId> unlinked) = 0;  // once no power cut brings their names back
  virtual Task<Status> forget_flushed_before(uint64_t segment) = 0;    // positions that no segment reaches any more

  // Durable counters (file ids, segment ids, clock mark): the block [result, result + count) is this caller's for ever.
  virtual Task<Result<uint64_t>> take_ids(std::string name, uint64_t count) = 0;
  virtual Task<Result<uint64_t>> next_id(std::string name) = 0;  // the lowest id that take_ids() has not given out

  virtual Task<Result<std::optional<Bytes>>> setting(std::string name) = 0;
  virtual Task<Status> set_setting(std::string name, Bytes value) = 0;
  // Written with the next edit of the manifest, at the cost of no sync of its own; a crash before that forgets it.
  virtual Task<void> remember(std::string name, Bytes value) = 0;

  virtual uint64_t written_bytes() const = 0;  // to metadata.db, in this life; from any thread

  // The catalog: the newest snapshot and the commands after it. What was committed, and nothing else.
  struct Catalog {
    std::optional<CatalogRecord> snapshot;
    std::vector<CatalogRecord> commands;
  };
  virtual Task<Result<Catalog>> catalog() = 0;
  virtual Task<Status> snapshot_catalog(CatalogRecord snapshot) = 0;  // and forget the commands it contains
  // The same, and then no file keeps the bytes of earlier commands or snapshots.
  virtual Task<Status> erase_catalog_history(CatalogRecord snapshot) = 0;
  struct RaftLog {
    Bytes raft;  // empty: nothing was ever stored
    std::vector<RaftRecord> entries;
  };
  virtual Task<Result<RaftLog>> raft_log() = 0;
  virtual Task<Status> edit_catalog(CatalogEdit edit) = 0;

 private:
  DiskReserve reserve_;
};

}  // namespace ringlet
