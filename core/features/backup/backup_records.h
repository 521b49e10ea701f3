// The records at a backup destination: a manifest for each backup, and a part for each of its nodes. Both have a head that is readable
// without the key, for listing and pruning, and a sealed body (sealed_object.h) whose context includes the head.
//
// Either, version 1: 8 bytes magic, u32 version, sized head, u64 hash64 of all before it, then the body. Numbers are vints.
//   manifest   magic "RINGBACK"
//     head     16 bytes ID, sized name, signed taken at, sized schedule, sequence, sized key ID, u8 whole, missing nodes, corrupt files,
//              files, bytes, count of nodes, 16 bytes for each
//     body     sized encode_access() (empty: no roles), encode_entries()
//   part       magic "RINGPART"
//     head     16 bytes backup, 16 bytes node, u8 sound, count of objects, 16 bytes for each
//     body     encode_snapshot(). Each of its files, in order, has one object per kBackupObjectBytes
#pragma once

#include <vector>

#include "core/catalog/access.h"
#include "core/catalog/catalog_entries.h"
#include "core/env/net.h"
#include "core/snapshot/snapshot_manifest.h"

namespace ringlet {

inline constexpr uint64_t kBackupObjectBytes = uint64_t{8} << 20;  // the most that an interrupted upload repeats
inline constexpr size_t kBackupRecordBytesMax = size_t{4} << 20;

using ObjectId = Uuid;  // 16 bytes of a hash

struct BackupHead {
  Uuid id;
  std::string name;
  Timestamp taken_at{0};
  std::string schedule;   // empty: a person asked for it
  uint64_t sequence = 0;  // in that schedule
  Bytes key_id;           // empty: it is not encrypted
  bool whole = false;     // it has every table, and so roles and uplinks
  uint64_t missing_nodes = 0, corrupt_files = 0, files = 0, bytes = 0;
  std::vector<NodeId> nodes;  // that have a part

  bool is_complete() const { return missing_nodes == 0 && corrupt_files == 0; }
};

struct BackupManifest {
  BackupHead head;
  AccessRef access;  // null: no roles
  CatalogEntries entries;
};

struct BackupPart {
  Uuid backup;
  NodeId node;
  bool is_sound = true;  // all of its files passed their check on the node
  std::vector<ObjectId> objects;
  SnapshotManifest snapshot;
};

uint64_t objects_of(const SnapshotFile& file);

// Errors are Errc::corrupt, or Errc::invalid for a newer version or the wrong key.
Bytes encode_backup_manifest(const BackupManifest& manifest, BytesView key, BytesView random);
Result<BackupHead> decode_backup_head(BytesView bytes);
Result<BackupManifest> decode_backup_manifest(BytesView bytes, BytesView key);

Bytes encode_backup_part(const BackupPart& part, BytesView key, BytesView random);
Result<BackupPart> decode_part_head(BytesView bytes);  // without `snapshot`
Result<BackupPart> decode_backup_part(BytesView bytes, BytesView key);

// Shared with backup_job.cc. A count is checked against the bytes that are left before anything is allocated.
Uuid read_uuid(ByteReader& in);
void write_uuids(const std::vector<Uuid>& ids, ByteWriter& out);
std::vector<Uuid> read_uuids(ByteReader& in);

}  // namespace ringlet
