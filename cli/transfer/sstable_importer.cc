// Statements are prepared as they are first met, and then sent many at a time: their order does not matter.
#include "cli/transfer/sstable_importer.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "cli/client/cql_pipeline.h"
#include "cli/client/descriptor_limit.h"
#include "cli/client/progress.h"
#include "cli/client/table_facts.h"
#include "cli/transfer/counter_writer.h"
#include "core/base/numbers.h"
#include "core/data/counter.h"
#include "core/data/horizons.h"
#include "core/data/identifier.h"
#include "core/data/keys.h"
#include "core/data/reconcile.h"
#include "core/data/time_text.h"
#include "core/data/value.h"
#include "core/formats/cassandra/data_stream.h"
#include "core/formats/cassandra/statements.h"
#include "core/os/os_clock.h"
#include "core/os/os_disk.h"
#include "core/storage/stream/merge_stream.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr size_t kStatementsMax = 400;  // prepared; further ones are for single columns
constexpr size_t kTableIdChars = 32;

int64_t now_us() {
  static const OsClock clock;
  return clock.wall().raw;
}

// .../KEYSPACE/TABLE-<32 hex digits>/..., as Cassandra's data directory has it.
std::string table_of_path(const std::string& folder) {
  const std::string whole = whole_path(folder).value_or(folder);
  std::string_view path = whole;
  while (!path.empty()) {
    const size_t slash = path.rfind('/');
    const std::string_view name = slash == path.npos ? path : path.substr(slash + 1);
    path = slash == path.npos ? std::string_view() : path.substr(0, slash);
    Bytes id;
    if (name.size() <= kTableIdChars + 1 || name[name.size() - kTableIdChars - 1] != '-' ||
        !from_hex(name.substr(name.size() - kTableIdChars), id))
      continue;
    return std::string(path.substr(path.rfind('/') + 1)) + "." +
           std::string(name.substr(0, name.size() - kTableIdChars - 1));
  }
  return {};
}

struct TargetColumn {
  std::string name, kind, type;
  int32_t position = 0;
};

class SstableImport {
 public:
  explicit SstableImport(const SstableImportOptions& options) : options_(options), progress_("import", options.quiet) {}

  Result<SstableImportSummary> run() {
    TRY_STATUS(open_files());
    TRY_STATUS(look_at_target());
    if (!options_.incomplete) TRY_STATUS(check_retention());
    const Status sent = table_->is_counter ? send_counters() : send_rows();
    progress_.clear();
    if (!sent)
      return fail(
          sent.error().code,
          sent.error().detail + (sent.error().code == Errc::io ? "; it is safe to run the same command again" : ""));
    summary_.seconds = progress_.seconds();
    return summary_;
  }

 private:
  // --- the files ---------------------------------------------------------------------------------------------------------

  Status open_files() {
    raise_descriptor_limit();  // ScyllaDB has files for each tablet
    for (const std::string& folder : options_.folders) {
      struct stat about{};
      if (::stat(folder.c_str(), &about) != 0)
        return fail(Errc::not_found, "cannot read " + folder + ": " + std::strerror(errno));
      if (!S_ISDIR(about.st_mode))
        return fail(Errc::invalid, folder + " is not a directory: specify the directory that contains it");
      TRY(auto disk, OsDisk::open(folder, {.io_threads = 0}));
      TRY(const auto names, disk->list(""));
      const size_t before = files_.size();
      for (const std::string& name : names) {
        TRY(const auto found, cassandra::sstable_of(name));
        if (!found) continue;
        TRY(auto opened, cassandra::open_sstable(*disk, *found));
        total_bytes_ += opened.data->bytes();
        files_.push_back(std::make_unique<cassandra::OpenSstable>(std::move(opened)));
      }
      if (files_.size() == before)
        return fail(Errc::not_found, folder + " contains no sstables: specify the directory with the Data.db files");
      disks_.push_back(std::move(disk));
    }
    summary_.sstables = files_.size();
    return {};
  }

  // --- the table that they go into ---------------------------------------------------------------------------------------

  Status look_at_target() {
    summary_.table = options_.table.empty() ? table_of_path(options_.folders.front()) : options_.table;
    const auto name = TableName::parse(summary_.table);
    if (!name)
      return fail(Errc::config, "cannot determine the table from the directory path: add --table KEYSPACE.TABLE");
    TRY(client_, CqlClient::connect(options_.target));
    const auto text = [](const std::string& value) { return to_literal(*native_type(TypeKind::text), value); };
    where_ = " WHERE keyspace_name = " + text(name->keyspace) + " AND table_name = " + text(name->table);
    TRY(const std::vector<TargetColumn> columns, target_columns());
    if (columns.empty())
      return fail(Errc::not_found,
                  "there is no table " + summary_.table +
                      ": create it first, for example from the snapshot's schema.cql with ringlet cql -f schema.cql");
    Table like;
    like.keyspace = name->keyspace;
    like.name = name->table;
    TRY(const TableFacts facts, facts_of(client_, *name));
    like.is_compact = facts.is_dense;
    for (const TargetColumn& column : columns) {
      if (column.kind == "partition_key") like.partition_key.push_back({.name = column.name});
      if (column.kind == "clustering") like.clustering.push_back({.name = column.name});
    }
    std::vector<const cassandra::Header*> headers;
    for (const auto& file : files_) headers.push_back(&file->header);
    TRY(table_, cassandra::table_of(headers, like));
    return compare(columns);
  }

  Result<std::vector<TargetColumn>> target_columns() {
    TRY(const CqlRows rows,
        rows_of(client_.query("SELECT column_name, kind, type, position FROM system_schema.columns" + where_)));
    std::vector<TargetColumn> columns;
    for (const auto& row : rows.rows)
      columns.push_back({row[0].value_or(""), row[1].value_or(""), row[2].value_or(""),
                         row[3] && row[3]->size() == 4 ? load_big<int32_t>(row[3]->data()) : 0});
    std::ranges::sort(columns, {}, &TargetColumn::position);
    return columns;
  }

  Status compare(const std::vector<TargetColumn>& columns) {
    TRY(const CqlRows dropped, rows_of(client_.query("SELECT column_name, dropped_time FROM "
                                                     "system_schema.dropped_columns" +
                                                     where_)));
    for (const Column* column : table_->star()) {
      const std::string type = to_cql(*column->type);
      const auto drop = std::ranges::find_if(dropped.rows, [&](const auto& row) { return row[0] == column->name; });
      const auto target = std::ranges::find(columns, column->name, &TargetColumn::name);
      if (drop != dropped.rows.end() && (*drop)[1] && (*drop)[1]->size() == 8) {
        const int64_t us = target == columns.end() ? INT64_MAX : load_big<int64_t>((*drop)[1]->data()) * 1000 + 999;
        hidden_.push_back({column->id, Timestamp{us}});
      } else if (target == columns.end()) {
        return fail(Errc::invalid, summary_.table + " has no column " + column->name +
                                       ", but the files do: run ALTER TABLE " + summary_.table + " ADD " +
                                       quote_if_needed(column->name) + " " + type +
                                       (column->kind == ColumnKind::static_ ? " static" : "") +
                                       "; then DROP it again if it was dropped in the source cluster");
      }
      if (target != columns.end() && target->type != type)
        return fail(Errc::invalid, "column " + column->name + " is " + type + " in the files, but " + target->type +
                                       " in " + summary_.table);
    }
    return {};
  }

  // --- what is in them ---------------------------------------------------------------------------------------------------

  // Calls `take` with every fragment, merged.
  template <class Take>
  Status each_fragment(Take take) {
    std::vector<std::unique_ptr<FragmentStream>> streams;
    for (const auto& file : files_) {
      TRY(auto stream, cassandra::stream_of(*file, table_));
      streams.push_back(std::move(stream));
    }
    const auto merged = streams.size() == 1 ? apply_own_deletions(std::move(streams.front()), false)
                                            : merge_streams(std::move(streams), false);
    for (Fragment fragment;;) {
      TRY(const Step step, merged->next(fragment));
      if (step == Step::end) return {};
      if (step == Step::blocked) continue;  // others would get their turn
      summary_.partitions += fragment.kind == Fragment::Kind::partition ? 1 : 0;
      const bool is_row = fragment.kind == Fragment::Kind::row || fragment.kind == Fragment::Kind::static_row;
      Bytes shown;
      if (is_row && hide_columns(fragment.row, hidden_, shown)) fragment.row = shown;
      if (is_row && fragment.row.empty()) continue;
      TRY_STATUS(take(fragment));
      if (fragment.kind == Fragment::Kind::row && ++summary_.rows % 256 == 0) show_progress();
    }
  }

  // Reads the files once more, but only for a table with retention.
  Status check_retention() {
    const auto horizon = retention_horizon_of(client_, {table_->keyspace, table_->name});
    if (!horizon || *horizon == kNoTimestamp) return {};
    uint64_t below = 0;
    const Status read = each_fragment([&](const Fragment& fragment) -> Status {
      below += fragment.kind == Fragment::Kind::row && is_below_horizon(fragment.row, *horizon) ? 1 : 0;
      return {};
    });
    progress_.clear();
    summary_.partitions = summary_.rows = 0;
    TRY_STATUS(read);
    if (below == 0) {
      files_.clear();
      disks_.clear();
      total_bytes_ = 0;
      return open_files();
    }
    return fail(Errc::invalid, "the retention of " + summary_.table + " would remove " + counted(below, "row") +
                                   " of the files, written before " + timestamp_text(horizon->raw / 1000) +
                                   ". Nothing was imported: use --incomplete to import only the newer rows, or import "
                                   "into a table without retention");
  }

  void show_progress() {
    uint64_t read = 0;
    for (const auto& file : files_) read += file->data->bytes_read();
    progress_.update(read, total_bytes_, summary_.rows);
  }

  Status send_rows() {
    const auto done = [this](const CqlPipeline::Row& /*row*/, const CqlError* error) {
      if (level_.has_fallen_back() && !std::exchange(has_warned_, true))
        std::fprintf(stderr, "warning: %s\n", kImportedToOneReplica);
      if (error != nullptr && refusal_.empty()) refusal_ = error->message;
    };
    TRY(pipeline_, CqlPipeline::open(options_.target, options_.connections, options_.window, done));
    cassandra::Statements statements(table_);
    std::vector<cassandra::Statement> made;
    TRY_STATUS(each_fragment([&](const Fragment& fragment) -> Status {
      made.clear();
      TRY_STATUS(statements.add(fragment, Seconds{now_us() / 1000000}, made));
      for (cassandra::Statement& statement : made) TRY_STATUS(send(std::move(statement)));
      if (ids_.size() >= kStatementsMax) statements.separate();
      return {};
    }));
    while (pipeline_->in_flight() > 0) TRY_STATUS(pipeline_->turn(100));
    return check_refusal();
  }

  Status check_refusal() const {
    if (refusal_.empty()) return {};
    return fail(Errc::invalid, "the node rejected a row of " + summary_.table + ": " + refusal_);
  }

  Status send(cassandra::Statement statement) {
    const auto [known, is_new] = prepared_.try_emplace(statement.text, ids_.size());
    if (is_new) {
      TRY(CqlPrepared prepared, client_.prepare(statement.text));
      ids_.push_back(std::move(prepared.id));
      pipeline_->use(ids_, level_);
    }
    const uint64_t lane = summary_.statements;
    while (!pipeline_->has_room(lane)) TRY_STATUS(pipeline_->turn(100));
    pipeline_->push({summary_.statements++, known->second, std::move(statement.values), now_us(), lane});
    if (summary_.statements % 32 == 0) TRY_STATUS(pipeline_->turn(0));
    return check_refusal();
  }

  // CQL counts up alone: each counter is brought to its value. What was deleted is not there, and is not deleted again.
  Status send_counters() {
    std::vector<TableColumn> columns;
    const auto add = [&columns](const std::vector<Column>& some, ColumnRole role, bool are_counters) {
      for (const Column& column : some) columns.push_back({column.name, role, are_counters, false, column.position});
    };
    add(table_->partition_key, ColumnRole::partition_key, false);
    add(table_->clustering, ColumnRole::clustering, false);
    add(table_->statics, ColumnRole::static_column, true);
    add(table_->regulars, ColumnRole::regular, true);
    const std::vector<RecordPart> parts = parts_of(columns, table_->is_dense());
    TRY(CounterWriter writer,
        CounterWriter::prepare(std::move(client_), *TableName::parse(summary_.table), columns, parts, level_));
    CqlValues partition;
    return each_fragment([&](const Fragment& fragment) -> Status {
      if (fragment.kind == Fragment::Kind::partition) {
        TRY(const PartitionPrefix prefix, read_partition_prefix(fragment.prefix));
        partition.clear();
        for (const BytesView value : split_partition_key(*table_, prefix.partition_key)) partition.emplace_back(value);
      }
      if (fragment.kind != Fragment::Kind::row && fragment.kind != Fragment::Kind::static_row) return {};
      TRY(const CqlValues values, counters_of(fragment, partition));
      TRY(const size_t part, part_of(values, columns, parts));
      ++summary_.statements;
      return writer.write(values, part);
    });
  }

  Result<CqlValues> counters_of(const Fragment& fragment, CqlValues values) const {
    RowReader row(fragment.row);
    const size_t keys = table_->partition_key.size() + table_->clustering.size();
    if (fragment.kind == Fragment::Kind::row) {
      TRY(const auto clustering, split_position(*table_, fragment.position, row.clustering_as_written()));
      values.insert(values.end(), clustering.begin(), clustering.end());
    }
    values.resize(keys + table_->statics.size() + table_->regulars.size());
    for (CellView cell; row.next(cell);) {  // ids rise from 1 on, statics first
      if (cell.kind != CellKind::counter) continue;
      ByteWriter(values[keys + cell.column.raw - 1].emplace()).big(counter_sum(cell.value));
    }
    return values;
  }

  const SstableImportOptions& options_;
  SstableImportSummary summary_;
  std::vector<std::unique_ptr<OsDisk>> disks_;
  std::vector<std::unique_ptr<cassandra::OpenSstable>> files_;
  uint64_t total_bytes_ = 0;
  TableRef table_;  // of the files
  std::string where_;
  std::vector<HiddenColumn> hidden_;  // of columns that were dropped
  CqlClient client_;
  TransferLevel level_{std::nullopt};
  bool has_warned_ = false;
  std::unique_ptr<CqlPipeline> pipeline_;
  std::map<std::string, size_t> prepared_;
  std::vector<Bytes> ids_;
  std::string refusal_;
  Progress progress_;
};

}  // namespace

Result<SstableImportSummary> import_sstables(const SstableImportOptions& options) {
  return SstableImport(options).run();
}

}  // namespace ringlet::cli
