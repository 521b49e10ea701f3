// Walks a copy of the bytes to find where tables begin, and raises the version byte of each.
#include "core/legacy/legacy_catalog.h"

#include "core/catalog/catalog_command.h"

namespace ringlet::migrate {
namespace {

constexpr char kLegacyVersion = 1;  // of tables, schemas and commands alike
constexpr char kTableVersion = 2, kCommandVersion = 3, kCatalogSnapshotVersion = 2;
constexpr size_t kUuidBytes = 16;

enum class Change : uint8_t { put_keyspace = 1, drop_keyspace, put_table, drop_table, put_type, drop_type };

std::unexpected<Error> malformed(const std::string& what) {
  return fail(Errc::corrupt, what + " of release 49c4b78 is malformed");
}

// `in` reads `bytes`, stands at a table, and is left behind it.
Status raise_table(Bytes& bytes, ByteReader& in) {
  if (!in.rest().starts_with(kLegacyVersion)) return malformed("a table");
  bytes[bytes.size() - in.left()] = kTableVersion;
  TRY(const TableRef table, decode_table(in));
  return table->is_compact ? malformed("a table") : Status{};
}

void skip_names(ByteReader& in, uint64_t count) {
  for (; count > 0 && !in.bad(); --count) in.sized_bytes();
}

// Returns the number of keyspaces.
uint64_t skip_schema_head(ByteReader& in) {
  in.u8();
  in.unsigned_vint();
  in.bytes(kUuidBytes);
  return in.unsigned_vint();
}

Status raise_change(Bytes& bytes, ByteReader& in) {
  switch (static_cast<Change>(in.u8())) {
    case Change::put_keyspace:
      skip_names(in, 1);
      skip_names(in, 2 * in.unsigned_vint());  // the replication
      in.u8();
      return {};
    case Change::drop_keyspace:
      skip_names(in, 1);
      return {};
    case Change::put_table:
      return raise_table(bytes, in);
    case Change::drop_table:
    case Change::drop_type:
      skip_names(in, 2);
      return {};
    case Change::put_type:
      skip_names(in, 2);
      TRY_STATUS(decode_type(in));
      return {};
  }
  return malformed("a schema change");
}

}  // namespace

Result<Bytes> convert_table(BytesView table) {
  Bytes bytes(table);
  ByteReader in(bytes);
  TRY_STATUS(raise_table(bytes, in));
  if (!in.done()) return malformed("a table");
  return bytes;
}

Result<Bytes> convert_schema(BytesView schema) {
  if (!schema.starts_with(kLegacyVersion)) return malformed("a schema");
  Bytes bytes(schema);
  ByteReader in(bytes);
  for (uint64_t keyspaces = skip_schema_head(in); keyspaces > 0 && !in.bad(); --keyspaces) {
    TRY_STATUS(decode_keyspace(in));
    for (uint64_t tables = in.unsigned_vint(); tables > 0; --tables) TRY_STATUS(raise_table(bytes, in));
  }
  TRY_STATUS(decode_schema(bytes));
  return bytes;
}

Result<Bytes> convert_command(BytesView command) {
  if (!command.starts_with(kLegacyVersion)) return malformed("a schema change");
  Bytes bytes(command);
  bytes[0] = kCommandVersion;
  ByteReader in(bytes);
  in.u8();
  in.unsigned_vint();  // the version that it was planned against
  for (uint64_t changes = in.unsigned_vint(); changes > 0 && !in.bad(); --changes) TRY_STATUS(raise_change(bytes, in));
  TRY_STATUS(decode_command(bytes));
  return bytes;
}

Result<Bytes> convert_catalog_snapshot(BytesView schema) {
  TRY(const Bytes converted, convert_schema(schema));
  Bytes bytes(1, kCatalogSnapshotVersion);
  ByteWriter out(bytes);
  out.sized_bytes(converted);
  out.sized_bytes({});  // roles
  out.sized_bytes({});  // ring
  return bytes;
}

bool is_legacy_schema(BytesView schema) {
  if (!schema.starts_with(kLegacyVersion)) return false;
  ByteReader in(schema);
  for (uint64_t keyspaces = skip_schema_head(in); keyspaces > 0 && decode_keyspace(in); --keyspaces)
    if (in.unsigned_vint() > 0) return in.rest().starts_with(kLegacyVersion);
  return false;
}

}  // namespace ringlet::migrate
