// The manifest's tables: live and dead sstables, and how far each shard's records are flushed. One edit is one
// transaction.
#include "core/base/error_payload.h"
#include "core/storage/metadata/local_tables.h"

namespace ringlet::local_tables {
namespace {

Status add_file(SqliteDatabase& database, const ManifestFile& file) {
  TRY(auto insert, database.query("INSERT INTO sstables(file, table_id, level, bytes, shard, shard_count, "
                                  "first_token, last_token) VALUES(?, ?, ?, ?, ?, ?, ?, ?)"));
  insert.number(file.id.raw).blob(file.table.bytes()).number(file.level).number(file.bytes);
  insert.number(file.shard).number(file.shard_count);
  return insert.integer(file.first_token.raw).integer(file.last_token.raw).run();
}

Status remove_file(SqliteDatabase& database, FileId id) {
  TRY(auto insert, database.query("INSERT OR IGNORE INTO dead_sstables(file) VALUES(?)"));
  TRY_STATUS(insert.number(id.raw).run());
  TRY(auto remove, database.query("DELETE FROM sstables WHERE file = ?"));
  return remove.number(id.raw).run();
}

Status drop_table(SqliteDatabase& database, const TableId& table) {
  TRY(auto insert,
      database.query("INSERT OR IGNORE INTO dead_sstables(file) SELECT file FROM sstables WHERE table_id = ?"));
  TRY_STATUS(insert.blob(table.bytes()).run());
  TRY(auto remove, database.query("DELETE FROM sstables WHERE table_id = ?"));
  TRY_STATUS(remove.blob(table.bytes()).run());
  TRY(auto unset, database.query("DELETE FROM settings WHERE name = ?"));
  TRY_STATUS(unset.text(arrivals_setting(table)).run());
  TRY(auto forget, database.query("DELETE FROM flushed WHERE table_id = ?"));
  return forget.blob(table.bytes()).run();
}

Status note_flushed(SqliteDatabase& database, const FlushedThrough& flushed) {
  TRY(auto upsert,
      database.query("INSERT INTO flushed(table_id, shard, shard_count, segment, position) VALUES(?, ?, ?, ?, ?) "
                     "ON CONFLICT DO UPDATE SET segment = excluded.segment, position = excluded.position "
                     "WHERE (excluded.segment, excluded.position) > (segment, position)"));
  upsert.blob(flushed.table.bytes()).number(flushed.shard).number(flushed.shard_count);
  return upsert.number(flushed.segment).number(flushed.offset).run();
}

Status note_arrival(SqliteDatabase& database, const Arrival& arrival) {
  const std::string name = arrivals_setting(arrival.table);
  TRY(const auto stored, setting(database, name));
  Arrivals arrivals = decode_arrivals(stored.value_or(Bytes()));
  add_arrival(arrivals, arrival);
  const Bytes bytes = encode_arrivals(arrivals);
  return bytes == stored ? Status{} : set_setting(database, name, bytes);
}

}  // namespace

Result<ManifestState> manifest(SqliteDatabase& database) {
  ManifestState state;
  TRY(auto identity, database.query("SELECT manifest, edits FROM identity"));
  TRY(const bool known, identity.step());
  if (!known || identity.bytes_at(0).size() != 16)
    return fail(with_advice(Errc::corrupt, "metadata.db has no manifest ID",
                            ": the next start rebuilds it from the other files"));
  state.id = uuid_from_bytes(identity.bytes_at(0));
  state.edits = identity.number_at(1);
  TRY(auto live, database.query("SELECT file, table_id, level, bytes, shard, shard_count, first_token, last_token "
                                "FROM sstables ORDER BY file"));
  for (;;) {
    TRY(const bool row, live.step());
    if (!row) break;
    state.live.push_back({FileId{live.number_at(0)}, uuid_from_bytes(live.bytes_at(1)),
                          static_cast<uint32_t>(live.integer_at(2)), live.number_at(3),
                          static_cast<uint16_t>(live.integer_at(4)), static_cast<uint16_t>(live.integer_at(5)),
                          Token{live.integer_at(6)}, Token{live.integer_at(7)}});
  }
  TRY(auto dead, database.query("SELECT file FROM dead_sstables ORDER BY file"));
  for (;;) {
    TRY(const bool row, dead.step());
    if (!row) break;
    state.dead.push_back(FileId{dead.number_at(0)});
  }
  TRY(auto flushed, database.query("SELECT table_id, shard, shard_count, segment, position FROM flushed "
                                   "ORDER BY table_id, shard_count, shard"));
  for (;;) {
    TRY(const bool row, flushed.step());
    if (!row) break;
    state.flushed.push_back({uuid_from_bytes(flushed.bytes_at(0)), static_cast<uint16_t>(flushed.integer_at(1)),
                             static_cast<uint16_t>(flushed.integer_at(2)), flushed.number_at(3), flushed.number_at(4)});
  }
  return state;
}

Status edit_manifest(SqliteDatabase& database, const ManifestEdit& edit) {
  return database.transaction([&]() -> Status {
    for (const ManifestFile& file : edit.added) TRY_STATUS(add_file(database, file));
    for (const FileId file : edit.removed) TRY_STATUS(remove_file(database, file));
    for (const FlushedThrough& flushed : edit.flushed) TRY_STATUS(note_flushed(database, flushed));
    for (const Arrival& arrival : edit.arrivals) TRY_STATUS(note_arrival(database, arrival));
    for (const TableId& table : edit.dropped_tables) TRY_STATUS(drop_table(database, table));
    for (const auto& [name, value] : edit.settings) TRY_STATUS(set_setting(database, name, value));
    TRY(auto number, database.query("UPDATE identity SET edits = ? WHERE edits < ?"));
    return number.number(edit.number).number(edit.number).run();
  });
}

Result<bool> took_effect(SqliteDatabase& database, const ManifestEdit& edit) {
  TRY(auto newest, database.query("SELECT edits FROM identity"));
  TRY(const bool row, newest.step());
  return row && newest.number_at(0) >= edit.number;
}

Status forget_dead(SqliteDatabase& database, const std::vector<FileId>& unlinked) {
  return database.transaction([&]() -> Status {
    for (const FileId file : unlinked) {
      TRY(auto remove, database.query("DELETE FROM dead_sstables WHERE file = ?"));
      TRY_STATUS(remove.number(file.raw).run());
    }
    return {};
  });
}

Status forget_flushed_before(SqliteDatabase& database, uint64_t segment) {
  TRY(auto remove, database.query("DELETE FROM flushed WHERE segment < ?"));
  return remove.number(segment).run();
}

}  // namespace ringlet::local_tables
