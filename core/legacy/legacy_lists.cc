// A log is converted record by record. The torn end of an append is carried over, because a restore draws conclusions from it.
#include "core/legacy/legacy_lists.h"

#include "core/base/checksum.h"
#include "core/legacy/legacy_catalog.h"
#include "core/storage/metadata/record_log.h"

namespace ringlet::migrate {
namespace {

constexpr BytesView kManifestMagic = "RINGSNAP";
constexpr uint32_t kManifestVersion = 2;
constexpr RecordLogFormat kBackupLog{"RINGBACK", 1}, kLegacySchemaLog{"RINGSCHM", 2}, kSchemaLog{"RINGSCHM", 3};
constexpr uint32_t kBackupSchema = 2, kBackupFile = 3;     // kinds of records in a backup log
constexpr uint32_t kLoggedSchema = 1, kLoggedCommand = 2;  // and in schema.log

using Converted = Result<std::optional<Bytes>>;
using ConvertPayload = std::function<Result<Bytes>(const LoggedRecord& record)>;

uint64_t manifest_hash(BytesView body) { return hash64(body, ByteReader(kManifestMagic).little<uint64_t>()); }

Converted convert_manifest(BytesView old, const std::string& path, const Relist& relist) {
  if (old.size() < kMagicBytes + sizeof(uint64_t)) return std::nullopt;
  const BytesView body = old.substr(0, old.size() - sizeof(uint64_t));
  ByteReader in(body.substr(kMagicBytes));
  if (in.little<uint32_t>() != kManifestVersion) return std::nullopt;
  in.signed_vint();    // when it was taken
  in.unsigned_vint();  // shards
  in.unsigned_vint();  // scope
  decode_backup_place(in);
  const BytesView old_schema = in.sized_bytes();
  if (!is_legacy_schema(old_schema) || load_little<uint64_t>(old.data() + body.size()) != manifest_hash(body))
    return std::nullopt;

  const auto schema = convert_schema(old_schema);
  if (!schema) return fail(Errc::corrupt, path + ": " + schema.error().detail);
  Bytes bytes(body);
  bytes.replace(body.size() - in.left() - old_schema.size(), old_schema.size(), *schema);
  ByteWriter(bytes).little(manifest_hash(bytes));
  TRY(SnapshotManifest manifest, decode_snapshot(bytes, path));
  for (SnapshotFile& file : manifest.files) TRY_STATUS(relist(file));
  bytes.clear();
  encode_snapshot(manifest, bytes);
  return bytes;
}

Converted convert_log(BytesView old, const std::string& path, const RecordLogFormat& from, const RecordLogFormat& to,
                      const ConvertPayload& convert) {
  TRY(auto reader, RecordLogReader::open(from, old, path));
  Bytes bytes = encode_record_log_header(to);
  for (;;) {
    TRY(const auto record, reader.next());
    if (!record) break;
    const auto payload = convert(*record);
    if (!payload) return payload.error().code == Errc::corrupt ? reader.damaged() : fail(payload.error());
    encode_logged_record({record->kind, record->number, *payload}, bytes.size(), bytes);
  }
  bytes += old.substr(old.size() - reader.torn_bytes());
  return bytes;
}

bool is_legacy_backup_log(BytesView bytes) {
  auto reader = RecordLogReader::open(kBackupLog, bytes, {});
  while (reader) {
    const auto record = reader->next().value_or(std::nullopt);
    if (!record) break;
    if (record->kind == kBackupSchema && is_legacy_schema(record->payload)) return true;
  }
  return false;
}

Result<Bytes> convert_backup_record(const LoggedRecord& record, const Relist& relist) {
  if (record.kind == kBackupSchema) return convert_schema(record.payload);
  if (record.kind != kBackupFile) return Bytes(record.payload);
  ByteReader in(record.payload);
  SnapshotFile file = decode_snapshot_file(in);
  if (in.bad() || !in.done()) return fail(Errc::corrupt, "the record of a file is malformed");
  TRY_STATUS(relist(file));
  Bytes bytes;
  ByteWriter out(bytes);
  encode_snapshot_file(file, out);
  return bytes;
}

Result<Bytes> convert_schema_record(const LoggedRecord& record) {
  if (record.kind == kLoggedSchema) return convert_catalog_snapshot(record.payload);
  if (record.kind == kLoggedCommand) return convert_command(record.payload);
  return Bytes(record.payload);
}

}  // namespace

bool has_list_magic(BytesView bytes) {
  return bytes.starts_with(kManifestMagic) || bytes.starts_with(kBackupLog.magic) ||
         bytes.starts_with(kSchemaLog.magic);
}

bool is_legacy_schema_log(BytesView bytes) { return RecordLogReader::open(kLegacySchemaLog, bytes, {}).has_value(); }

Converted convert_list(BytesView bytes, const std::string& path, const Relist& relist) {
  if (bytes.starts_with(kManifestMagic)) return convert_manifest(bytes, path, relist);
  if (is_legacy_schema_log(bytes)) return convert_log(bytes, path, kLegacySchemaLog, kSchemaLog, convert_schema_record);
  if (!is_legacy_backup_log(bytes)) return std::nullopt;
  return convert_log(bytes, path, kBackupLog, kBackupLog,
                     [&relist](const LoggedRecord& record) { return convert_backup_record(record, relist); });
}

}  // namespace ringlet::migrate
