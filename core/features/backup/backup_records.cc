// Anyone who can write to the destination can forge a head, so nothing in one becomes a path without a check.
#include "core/features/backup/backup_records.h"

#include <set>

#include "core/base/checksum.h"
#include "core/base/ring_limits.h"
#include "core/features/backup/sealed_object.h"
#include "core/snapshot/snapshot_folder.h"

namespace ringlet {
namespace {

constexpr BytesView kManifestMagic = "RINGBACK", kPartMagic = "RINGPART";
constexpr uint32_t kVersion = 1;

struct Record {
  BytesView head, context, sealed;
};

std::unexpected<Error> malformed() { return fail(Errc::corrupt, "it is malformed"); }

Bytes encode_record(BytesView magic, BytesView head, BytesView body, BytesView key, BytesView random) {
  Bytes bytes(magic);
  ByteWriter out(bytes);
  out.little(kVersion);
  out.sized_bytes(head);
  out.little(hash64(bytes));
  return bytes + seal_whole(key, bytes, body, random);
}

Result<Record> decode_record(BytesView magic, BytesView bytes) {
  ByteReader in(bytes);
  if (in.bytes(magic.size()) != magic) return fail(Errc::corrupt, "it is not a record of a Ringlet backup");
  const auto version = in.little<uint32_t>();
  const BytesView head = in.sized_bytes();
  const uint64_t hash = hash64(bytes.substr(0, bytes.size() - in.left()));
  if (in.little<uint64_t>() != hash || in.bad()) return fail(Errc::corrupt, "checksum mismatch");
  if (version != kVersion)
    return fail(Errc::invalid, "it has format version " + std::to_string(version) +
                                   ", and this release reads version " + std::to_string(kVersion) +
                                   ": use the release that wrote it");
  return Record{head, bytes.substr(0, bytes.size() - in.left()), in.rest()};
}

Status check_key(const BackupHead& head, BytesView key) {
  if (head.key_id == backup_key_id(key)) return {};
  if (key.empty()) return fail(Errc::invalid, "it is encrypted: specify its key with --key-file");
  if (head.key_id.empty())
    return fail(Errc::invalid,
                "it is not encrypted, so the key cannot authenticate it: if you expect that, omit --key-file");
  return fail(Errc::invalid, "it is encrypted with another key than the one in --key-file");
}

}  // namespace

Uuid read_uuid(ByteReader& in) {
  const BytesView bytes = in.bytes(16);
  return in.bad() ? Uuid{} : uuid_from_bytes(bytes);
}

void write_uuids(const std::vector<Uuid>& ids, ByteWriter& out) {
  out.unsigned_vint(ids.size());
  for (const Uuid& id : ids) out.bytes(id.bytes());
}

std::vector<Uuid> read_uuids(ByteReader& in) {
  std::vector<Uuid> ids;
  for (uint64_t n = in.unsigned_vint(); n > 0 && !in.bad(); --n) ids.push_back(read_uuid(in));
  return ids;
}

uint64_t objects_of(const SnapshotFile& file) {
  return file.bytes / kBackupObjectBytes + (file.bytes % kBackupObjectBytes == 0 ? 0 : 1);
}

Bytes encode_backup_manifest(const BackupManifest& manifest, BytesView key, BytesView random) {
  const BackupHead& h = manifest.head;
  Bytes head, body, access;
  ByteWriter out(head), body_out(body), access_out(access);
  out.bytes(h.id.bytes());
  out.sized_bytes(h.name);
  out.signed_vint(h.taken_at.raw);
  out.sized_bytes(h.schedule);
  out.unsigned_vint(h.sequence);
  out.sized_bytes(backup_key_id(key));
  out.u8(h.whole ? 1 : 0);
  for (const uint64_t number : {h.missing_nodes, h.corrupt_files, h.files, h.bytes}) out.unsigned_vint(number);
  write_uuids(h.nodes, out);
  if (manifest.access) encode_access(*manifest.access, access_out);
  body_out.sized_bytes(access);
  encode_entries(manifest.entries, body_out);
  return encode_record(kManifestMagic, head, body, key, random);
}

Result<BackupHead> decode_backup_head(BytesView bytes) {
  TRY(const Record record, decode_record(kManifestMagic, bytes));
  ByteReader in(record.head);
  BackupHead h;
  h.id = read_uuid(in);
  h.name = in.sized_bytes();
  h.taken_at = Timestamp{in.signed_vint()};
  h.schedule = in.sized_bytes();
  h.sequence = in.unsigned_vint();
  h.key_id = in.sized_bytes();
  h.whole = in.u8() == 1;
  for (uint64_t* number : {&h.missing_nodes, &h.corrupt_files, &h.files, &h.bytes}) *number = in.unsigned_vint();
  h.nodes = read_uuids(in);
  if (in.bad() || !in.done() || h.nodes.empty() || h.nodes.size() > kRingNodesMax || h.key_id.size() > 8 ||
      std::set<NodeId>(h.nodes.begin(), h.nodes.end()).size() != h.nodes.size() || !check_snapshot_name(h.name) ||
      (!h.schedule.empty() && !check_snapshot_name(h.schedule)))
    return malformed();
  return h;
}

Result<BackupManifest> decode_backup_manifest(BytesView bytes, BytesView key) {
  BackupManifest manifest;
  TRY(manifest.head, decode_backup_head(bytes));
  TRY_STATUS(check_key(manifest.head, key));
  TRY(const Record record, decode_record(kManifestMagic, bytes));
  TRY(const Bytes body, open_whole(key, record.context, record.sealed));
  ByteReader in(body);
  if (const BytesView access = in.sized_bytes(); !access.empty()) {
    TRY(manifest.access, decode_access(access));
  }
  TRY(const CatalogEntriesRef entries, decode_entries(in));
  if (in.bad() || !in.done()) return malformed();
  manifest.entries = *entries;
  return manifest;
}

Bytes encode_backup_part(const BackupPart& part, BytesView key, BytesView random) {
  Bytes head, body;
  ByteWriter out(head);
  out.bytes(part.backup.bytes());
  out.bytes(part.node.bytes());
  out.u8(part.is_sound ? 1 : 0);
  write_uuids(part.objects, out);
  encode_snapshot(part.snapshot, body);
  return encode_record(kPartMagic, head, body, key, random);
}

Result<BackupPart> decode_part_head(BytesView bytes) {
  TRY(const Record record, decode_record(kPartMagic, bytes));
  ByteReader in(record.head);
  BackupPart part;
  part.backup = read_uuid(in);
  part.node = read_uuid(in);
  part.is_sound = in.u8() == 1;
  part.objects = read_uuids(in);
  if (in.bad() || !in.done()) return malformed();
  return part;
}

Result<BackupPart> decode_backup_part(BytesView bytes, BytesView key) {
  TRY(BackupPart part, decode_part_head(bytes));
  TRY(const Record record, decode_record(kPartMagic, bytes));
  TRY(const Bytes body, open_whole(key, record.context, record.sealed));
  TRY(part.snapshot, decode_snapshot(body, "its list of files"));
  uint64_t objects = 0;
  for (const SnapshotFile& file : part.snapshot.files) {
    objects += objects_of(file);
    if (objects > part.objects.size()) return malformed();
  }
  if (objects != part.objects.size()) return malformed();
  return part;
}

}  // namespace ringlet
