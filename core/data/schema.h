// Schema: keyspaces, tables, columns and types as one immutable snapshot. A change makes a new snapshot; a request keeps the
// one it was planned with.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/types.h"
#include "core/base/uuid.h"
#include "core/data/type.h"

namespace ringlet {

enum class ColumnKind : uint8_t { partition_key = 0, clustering = 1, static_ = 2, regular = 3 };  // frozen values

struct Column {
  ColumnId id;  // in this table no other column's, not even a dropped one's of another name
  std::string name;
  TypeRef type;
  ColumnKind kind = ColumnKind::regular;
  uint16_t position = 0;    // within the partition key or the clustering
  bool descending = false;  // clustering only
};

// A dropped column hides its cells up to `dropped_at`, for ever. One that is added again under its name has its id, and shows newer ones.
struct DroppedColumn {
  ColumnId id;
  std::string name;
  TypeRef type;
  ColumnKind kind = ColumnKind::regular;
  Timestamp dropped_at;
};

// Options as CQL names them; text forms are kept as given so that DESCRIBE repeats them.
struct TableOptions {
  std::string comment;
  int32_t default_time_to_live = 0;
  int32_t gc_grace_seconds = 864000;
  double bloom_filter_fp_chance = 0.01;
  double crc_check_chance = 1.0;
  int32_t min_index_interval = 128, max_index_interval = 2048;
  int32_t memtable_flush_period_in_ms = 0;
  std::map<std::string, std::string> compaction = {
      {"class", "org.apache.cassandra.db.compaction.SizeTieredCompactionStrategy"},
      {"max_threshold", "32"},
      {"min_threshold", "4"}};
  std::map<std::string, std::string> compression = {{"chunk_length_in_kb", "16"},
                                                    {"class", "org.apache.cassandra.io.compress.LZ4Compressor"}};
  std::map<std::string, std::string> caching = {{"keys", "ALL"}, {"rows_per_partition", "NONE"}};
  std::map<std::string, std::string> tombstone_gc;  // empty: the default of the replication factor
  std::map<std::string, std::string> extensions;
  std::string speculative_retry = "99p", additional_write_policy = "99p", read_repair = "BLOCKING", memtable;
  bool cdc = false, in_memory = false, allow_auto_snapshot = true, incremental_backups = true;
};

// What a secondary index looks at: a whole value, parts of a collection, or the bits of a filter that a client built. `full`: a frozen
// collection as one value.
enum class IndexedPart : uint8_t { value = 0, values = 1, keys = 2, entries = 3, full = 4, bits = 5 };  // frozen values
// Whose rules an index follows: one kind of ours stands behind all of them.
enum class IndexKind : uint8_t { legacy = 0, sai = 1, sasi = 2, blooming = 3 };  // frozen values

struct TableIndex {
  std::string name;  // no other index of the keyspace has it
  std::string column;
  IndexedPart part = IndexedPart::value;
  IndexKind kind = IndexKind::legacy;
  std::string class_name;  // as USING wrote it; none of a legacy one
  std::map<std::string, std::string> options;

  std::string target() const;  // as drivers know it: v, "Vq", values(l)
};

struct Table {
  TableId id;  // a new one at each CREATE
  std::string keyspace, name;
  std::vector<Column> partition_key, clustering;  // by position
  std::vector<Column> statics, regulars;          // by name
  std::vector<DroppedColumn> dropped;
  std::vector<TableIndex> indexes;  // by name
  ColumnId next_column_id{1};
  bool is_counter = false;
  bool is_compact = false;     // COMPACT STORAGE: a row is its cells, INSERT writes no row marker
  bool durable_writes = true;  // the keyspace's
  bool is_virtual = false;     // rows are made, not stored
  SchemaVersion version;       // of the command that last changed it
  TableOptions options;

  const Column* find(std::string_view column_name) const;
  const Column* find(ColumnId id) const;    // statics and regulars: what cells name
  Timestamp dropped_at(ColumnId id) const;  // kNoTimestamp where it was not dropped
  bool has_clustering() const { return !clustering.empty(); }
  bool is_dense() const { return is_compact && has_clustering(); }  // one value at most for each clustering
  std::vector<const Column*> star() const;  // SELECT * order: keys, clustering, statics, regulars
};
using TableRef = std::shared_ptr<const Table>;

// What a keyspace of Cassandra does not have. Anything but the defaults needs format version 3.
struct KeyspaceOptions {
  uint64_t max_bytes = 0, max_age_seconds = 0;  // see keyspace_retention.h; 0: no limit
  std::string database = {};                    // its name for InfluxDB's clients; empty: unchanged or unknown
  std::string policy = {};                      // the name of that database's default policy; empty: autogen
  friend bool operator==(const KeyspaceOptions&, const KeyspaceOptions&) = default;
};

struct Keyspace {
  std::string name;
  std::map<std::string, std::string> replication;  // full class name under 'class'
  bool durable_writes = true;
  bool is_virtual = false;
  std::map<std::string, TableRef> tables;
  std::map<std::string, TypeRef> types;  // user types, not frozen at the outermost layer
  KeyspaceOptions options = {};
};
using KeyspaceRef = std::shared_ptr<const Keyspace>;

struct Access;  // core/catalog/access.h

struct Schema {
  SchemaVersion version;  // index of the last catalog command
  Uuid version_uuid;      // what system.local shows; a function of the schema's content
  std::map<std::string, KeyspaceRef> keyspaces;
  std::shared_ptr<const Access> access;  // roles and what they may do; null: passwords were never switched on

  KeyspaceRef keyspace(std::string_view name) const;  // null where there is none
  TableRef table(std::string_view keyspace, std::string_view name) const;
  TableRef table(const TableId& id) const;
};
using SchemaRef = std::shared_ptr<const Schema>;

bool is_system_keyspace(std::string_view name);  // such a keyspace takes neither DDL nor DML

// One encode, one decode: the catalog's log and sstable dictionaries use these.
void encode_table(const Table& table, ByteWriter& out);
Result<TableRef> decode_table(ByteReader& in);
void encode_keyspace(const Keyspace& keyspace, ByteWriter& out);  // name, replication, types; tables apart
Result<KeyspaceRef> decode_keyspace(ByteReader& in);
void encode_keyspace_options(const KeyspaceOptions& options, ByteWriter& out);  // never the defaults
Result<KeyspaceOptions> decode_keyspace_options(ByteReader& in);

}  // namespace ringlet
