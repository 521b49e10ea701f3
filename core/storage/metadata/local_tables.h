// What LocalStore's calls do in metadata.db: plain functions over a connection, each one transaction. They block.
#pragma once

#include "core/storage/metadata/local_store.h"
#include "core/storage/metadata/sqlite_database.h"

namespace ringlet::local_tables {

Status check(SqliteDatabase& database);
Result<ManifestState> manifest(SqliteDatabase& database);
Status edit_manifest(SqliteDatabase& database, const ManifestEdit& edit);
Result<bool> took_effect(SqliteDatabase& database, const ManifestEdit& edit);  // after a commit of unknown outcome
Status forget_dead(SqliteDatabase& database, const std::vector<FileId>& unlinked);
Status forget_flushed_before(SqliteDatabase& database, uint64_t segment);

Result<uint64_t> take_ids(SqliteDatabase& database, const std::string& name, uint64_t count);
Result<uint64_t> next_id(SqliteDatabase& database, const std::string& name);
Result<std::optional<Bytes>> setting(SqliteDatabase& database, const std::string& name);
Status set_setting(SqliteDatabase& database, const std::string& name, const Bytes& value);

Result<LocalStore::Catalog> catalog(SqliteDatabase& database);
Result<LocalStore::RaftLog> raft_log(SqliteDatabase& database);
Result<uint64_t> catalog_edits(SqliteDatabase& database);  // the number of the last one
Status edit_catalog(SqliteDatabase& database, const CatalogEdit& edit);
Result<bool> took_effect(SqliteDatabase& database, const CatalogEdit& edit);
Status snapshot_catalog(SqliteDatabase& database, const CatalogRecord& snapshot);

}  // namespace ringlet::local_tables
