// All files of a table are merged into one sstable.
#include "cli/transfer/sstable_exporter.h"

#include <sys/stat.h>

#include <algorithm>

#include "cli/client/progress.h"
#include "core/base/limits.h"
#include "core/base/utf8.h"
#include "core/env/read_file.h"
#include "core/legacy/legacy_view.h"
#include "core/os/os_disk.h"
#include "core/snapshot/snapshot_gaps.h"
#include "core/snapshot/snapshot_manifest.h"
#include "core/storage/sstable/sstable.h"
#include "core/storage/stream/merge_stream.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

struct TableFiles {
  std::vector<std::shared_ptr<SstableReader>> readers;
  cassandra::Bases bases{.timestamp = INT64_MAX, .local = INT64_MAX};
};

Result<TableFiles> open_files(Disk& snapshot, const SnapshotManifest& manifest, const TableId& table) {
  TableFiles files;
  for (const SnapshotFile& file : manifest.files) {
    if (file.table != table) continue;
    const std::string path = sstable_path(table, file.id).substr(std::string_view("sstables/").size());
    TRY(auto reader, SstableReader::open_at(snapshot, path, file.id));
    files.bases.timestamp = std::min(files.bases.timestamp, reader->statistics().min_timestamp.raw);
    files.bases.local = std::min(files.bases.local, reader->statistics().min_expiry.raw);
    files.readers.push_back(std::move(reader));
  }
  if (files.bases.timestamp == INT64_MAX) files.bases.timestamp = cassandra::kTimestampEpoch;
  if (files.bases.local == INT64_MAX) files.bases.local = cassandra::kSecondsEpoch;
  return files;
}

Result<cassandra::Written> write_table(const TableFiles& files, cassandra::SstableWriter& writer, Progress& progress) {
  const ReadRange everything;
  std::vector<std::unique_ptr<FragmentStream>> streams;
  for (const auto& reader : files.readers)
    streams.push_back(reader->stream(everything, ahead_bytes_of(files.readers.size())));
  const auto merged = streams.size() == 1 ? apply_own_deletions(std::move(streams.front()), false)
                                          : merge_streams(std::move(streams), false);
  uint64_t rows = 0;
  for (Fragment fragment;;) {
    TRY(const Step step, merged->next(fragment));
    if (step == Step::end) return writer.finish();
    if (step == Step::blocked) continue;  // others would get their turn
    TRY_STATUS(writer.add(fragment));
    if (fragment.kind == Fragment::Kind::row && ++rows % 1000 == 0) progress.update(0, 0, rows);
  }
}

Result<ExportedTable> export_table(Disk& snapshot, const SnapshotManifest& manifest, const TableRef& table, Disk& out,
                                   Progress& progress) {
  ExportedTable exported{table->keyspace, table->name, {}, {}};
  if (table->is_compact)
    return fail(Errc::invalid,
                table->keyspace + "." + table->name +
                    " uses COMPACT STORAGE, which sstable export does not support: use ringlet export instead");
  TRY(const TableFiles files, open_files(snapshot, manifest, table->id));
  if (files.readers.empty()) return exported;
  const std::string folder = table->keyspace + "/" + table->name;
  TRY_STATUS(out.make_directory(folder));
  TRY(const auto writer, cassandra::SstableWriter::create(out, folder, table, files.bases));
  TRY(exported.written, write_table(files, *writer, progress));
  // nodetool gives it to a server that runs elsewhere.
  const std::string written = out.place() + "/" + folder;
  if (exported.written.partitions > 0) exported.folder = whole_path(written).value_or(written);
  return exported;
}

}  // namespace

Result<std::vector<ExportedTable>> export_sstables(const SstableExportOptions& options) {
  struct stat about{};
  if (::stat((options.snapshot + "/manifest").c_str(), &about) != 0)
    return fail(Errc::not_found, options.snapshot + " is not a snapshot directory: expected DATA/snapshots/NAME");
  TRY(const auto folder, OsDisk::open(options.snapshot, {.io_threads = 0}));
  migrate::LegacyView snapshot(*folder, migrate::LegacyView::Scope::all_files);
  TRY(const Bytes bytes, read_file_now(snapshot, "manifest", kSnapshotManifestBytesMax));
  TRY(const SnapshotManifest manifest, decode_snapshot(bytes, options.snapshot + "/manifest"));
  const SnapshotSummary part = summary_of(options.snapshot, manifest);
  for (const std::string& gap : gaps_of({&part, 1}, {options.keyspace, options.table}).missing)
    std::fprintf(stderr, "warning: this node's files lack %s: export the other nodes too\n", printable(gap).c_str());
  TRY(const auto out, OsDisk::open(options.out, {.io_threads = 0}));
  Progress progress("export", options.quiet);
  std::vector<ExportedTable> exported;
  for (const auto& [keyspace, tables] : manifest.schema->keyspaces) {
    if (options.keyspace.empty() ? is_system_keyspace(keyspace) : options.keyspace != keyspace) continue;
    for (const auto& [name, table] : tables->tables) {
      if (!options.table.empty() && options.table != name) continue;
      auto done = export_table(snapshot, manifest, table, *out, progress);
      progress.clear();
      if (!done) return fail(done.error());
      exported.push_back(*std::move(done));
    }
  }
  if (exported.empty()) return fail(Errc::not_found, options.snapshot + " does not contain that table");
  return exported;
}

}  // namespace ringlet::cli
