// The catalog's commands and its newest snapshot, and beside them what Raft keeps, as rows of metadata.db. Versions follow one
// another without a gap (asserted).
#include <algorithm>

#include "core/base/must.h"
#include "core/storage/metadata/local_tables.h"

namespace ringlet::local_tables {
namespace {

// The newest version there is; 0 before the first.
Result<uint64_t> newest_version(SqliteDatabase& database) {
  TRY(auto newest, database.query("SELECT max(version) FROM (SELECT version FROM catalog_commands "
                                  "UNION ALL SELECT version FROM catalog_snapshot)"));
  TRY(const bool row, newest.step());
  return row ? newest.number_at(0) : 0;
}

Status append(SqliteDatabase& database, const CatalogRecord& record) {
  TRY(const uint64_t newest, newest_version(database));
  MUST(record.index.raw == newest + 1);
  TRY(auto insert, database.query("INSERT INTO catalog_commands(version, command) VALUES(?, ?)"));
  return insert.number(record.index.raw).blob(record.command).run();
}

// And forgets the commands up to there.
Status put_snapshot(SqliteDatabase& database, const CatalogRecord& snapshot) {
  TRY(auto upsert, database.query("INSERT OR REPLACE INTO catalog_snapshot(only, version, command) VALUES(1, ?, ?)"));
  TRY_STATUS(upsert.number(snapshot.index.raw).blob(snapshot.command).run());
  TRY(auto forget, database.query("DELETE FROM catalog_commands WHERE version <= ?"));
  return forget.number(snapshot.index.raw).run();
}

Status replace_entries(SqliteDatabase& database, const CatalogEdit& edit) {
  TRY(auto forget, database.query("DELETE FROM raft_entries WHERE position <= ?"));
  TRY_STATUS(forget.number(edit.applied).run());
  TRY(auto replace, database.query("DELETE FROM raft_entries WHERE position >= ?"));
  TRY_STATUS(replace.number(std::min<uint64_t>(edit.replaced, INT64_MAX)).run());
  for (const RaftRecord& record : edit.entries) {
    TRY(auto insert, database.query("INSERT INTO raft_entries(position, entry) VALUES(?, ?)"));
    TRY_STATUS(insert.number(record.index).blob(record.entry).run());
  }
  return {};
}

}  // namespace

Result<LocalStore::Catalog> catalog(SqliteDatabase& database) {
  LocalStore::Catalog found;
  TRY(auto snapshot, database.query("SELECT version, command FROM catalog_snapshot"));
  TRY(const bool any, snapshot.step());
  if (any) found.snapshot = CatalogRecord{SchemaVersion{snapshot.number_at(0)}, snapshot.bytes_at(1)};
  TRY(auto commands, database.query("SELECT version, command FROM catalog_commands ORDER BY version"));
  for (;;) {
    TRY(const bool row, commands.step());
    if (!row) return found;
    found.commands.push_back({SchemaVersion{commands.number_at(0)}, commands.bytes_at(1)});
  }
}

Status snapshot_catalog(SqliteDatabase& database, const CatalogRecord& snapshot) {
  return database.transaction([&] { return put_snapshot(database, snapshot); });
}

Result<LocalStore::RaftLog> raft_log(SqliteDatabase& database) {
  LocalStore::RaftLog found;
  TRY(auto state, database.query("SELECT state FROM raft_state"));
  TRY(const bool any, state.step());
  if (any) found.raft = state.bytes_at(0);
  TRY(auto entries, database.query("SELECT position, entry FROM raft_entries ORDER BY position"));
  for (;;) {
    TRY(const bool row, entries.step());
    if (!row) return found;
    found.entries.push_back({entries.number_at(0), entries.bytes_at(1)});
  }
}

Result<uint64_t> catalog_edits(SqliteDatabase& database) {
  TRY(auto last, database.query("SELECT edits FROM raft_state"));
  TRY(const bool any, last.step());
  return any ? last.number_at(0) : 0;
}

Status edit_catalog(SqliteDatabase& database, const CatalogEdit& edit) {
  return database.transaction([&]() -> Status {
    if (edit.snapshot) {
      TRY(auto forget, database.query("DELETE FROM catalog_commands"));
      TRY_STATUS(forget.run());
      TRY_STATUS(put_snapshot(database, *edit.snapshot));
    }
    for (const CatalogRecord& command : edit.commands) TRY_STATUS(append(database, command));
    TRY_STATUS(replace_entries(database, edit));
    TRY(auto upsert, database.query("INSERT OR REPLACE INTO raft_state(only, edits, state) VALUES(1, ?, ?)"));
    return upsert.number(edit.number).blob(edit.raft).run();
  });
}

Result<bool> took_effect(SqliteDatabase& database, const CatalogEdit& edit) {
  TRY(const uint64_t last, catalog_edits(database));
  return last >= edit.number;
}

}  // namespace ringlet::local_tables
