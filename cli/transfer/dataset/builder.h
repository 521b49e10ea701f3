// Builds a data set, or one part of several of it, from CSV, JSON and Parquet: on any machine, without a node, in
// bounded memory.
//
//   input_rows.h -> RowMaker -> RowSorter -> DataSetWriter -> part-1-of-3.json -> (all parts) seal -> manifest.json
// Always holds
//   - the same input and definition give the same bytes, however many parts they are made in: a part is a range of whole buckets
//   - a part's list is written last: what has none was interrupted, and is made again
//   - of several rows with one key the last one counts, whole
#pragma once

#include <string>
#include <vector>

#include "cli/transfer/import_source.h"
#include "core/catalog/format_version.h"
#include "core/env/disk.h"
#include "core/features/dataset/data_set_manifest.h"

namespace ringlet::cli {

struct BuildOptions {
  std::string table, schema_file, out;
  std::string from;  // a file, several with commas between them, or a folder of them
  std::string temp;  // for what memory does not hold; empty: in `out`
  FileOptions file;  // `path` is each file's
  size_t memory_bytes = 256u << 20;
  uint64_t file_bytes = 64u << 20;  // of the input, for each file that is made
  uint32_t part = 1, parts = 1;
  Timestamp written{0};                         // of all cells
  uint64_t errors_max = 0;                      // rows that may be refused
  uint32_t format_version = kNewestFormat.raw;  // the oldest one whose releases must read the files
  bool quiet = false;
};

struct BuildSummary {
  DataSetManifest manifest;  // of this part
  uint64_t replaced = 0, refused = 0;
  double seconds = 0;
};
Result<BuildSummary> build_data_set(const BuildOptions& options);

struct SealedDataSet {
  DataSetManifest manifest;
  std::string sha256;  // of manifest.json

  TableId id() const;
};
// Errc::invalid: parts are missing, or were not made of the same input.
Result<SealedDataSet> seal_data_set(const std::string& folder);
Result<SealedDataSet> read_data_set(Disk& folder);

}  // namespace ringlet::cli
