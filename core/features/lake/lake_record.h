// What an export says of itself, for the next one and for people: `_export.json` beside its files. Readers of a lake pass over names that
// begin so. JSON, version 1:
//   version, table, table_id, format (parquet or json), codec, full, export (the numbers in its folders' names), why_full ("": only what
//   changed since the export before), snapshots [{folder, id, taken_at}], columns {name: CQL type}, layout (a hash of the
//   columns' types with their fields, and of when they were last dropped), tasks, rows, deleted_rows
// `_plan.json` in the folder of an unfinished export is the same without rows, and has `plan`: what is cut how. Who continues it plans the same.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/features/lake/lake_snapshot.h"

namespace ringlet {

struct LakeCounts {
  uint64_t rows = 0, deleted = 0;  // rows: all that are in files, deleted ones too
};

struct LakeRecord {
  struct Snapshot {
    std::string folder, id, taken_at;
    friend bool operator==(const Snapshot&, const Snapshot&) = default;
  };
  std::string table, table_id, format, codec;
  uint64_t full = 0, number = 0;
  std::string why_full;
  std::vector<Snapshot> snapshots;  // by id
  std::vector<std::pair<std::string, std::string>> columns;
  std::string layout;
  uint64_t tasks = 0;
  LakeCounts counts;
  std::string plan;
};

LakeRecord record_of(const Table& table,
                     const std::vector<LakeSnapshot>& snapshots);  // without what the caller decides

std::string encode_record(const LakeRecord& record);
Result<LakeRecord> decode_record(std::string_view text, const std::string& path);

std::string encode_counts(const LakeCounts& counts);
Result<LakeCounts> decode_counts(std::string_view text, const std::string& path);

// Why the table is exported whole after `last`, in words; "": what changed since is enough. Pure.
std::string why_full_after(const LakeRecord& last, const LakeRecord& now);
// Errc::invalid: the snapshots cannot be what follows those of `last`. Pure.
Status check_follows(const LakeRecord& last, const LakeRecord& now);

}  // namespace ringlet
