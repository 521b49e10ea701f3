// ringlet sstable: Cassandra's own files into a table, and a table into such files.
#include <cstdio>

#include "cli/client/admin_client.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/cql_options.h"
#include "cli/transfer/sstable_exporter.h"
#include "cli/transfer/sstable_importer.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/os/os_clock.h"
#include "core/snapshot/snapshot_folder.h"

namespace ringlet::cli {
namespace {

struct SstableWork {
  std::string action, table, out, data;
  std::vector<std::string> sources;
  uint32_t connections = 4;
  uint16_t http_port = 8080;
  CqlFlags flags;
  bool json = false, incomplete = false;
};

int import_files(const SstableWork& work) {
  SstableImportOptions options;
  options.folders = work.sources;
  options.table = work.table;
  options.connections = work.connections;
  options.quiet = work.json;
  options.incomplete = work.incomplete;
  auto target = target_of(work.flags);
  if (!target) return fail_with(target.error());
  options.target = *std::move(target);
  const auto done = import_sstables(options);
  if (!done) return fail_with(done.error());
  if (work.json) {
    const Json summary = {{"table", done->table}, {"sstables", done->sstables},     {"partitions", done->partitions},
                          {"rows", done->rows},   {"statements", done->statements}, {"seconds", done->seconds}};
    std::printf("%s\n", summary.dump().c_str());
    return kDone;
  }
  std::printf("imported %s of %s from %s into %s in %s\n", counted(done->rows, "row").c_str(),
              counted(done->partitions, "partition").c_str(), counted(done->sstables, "sstable").c_str(),
              done->table.c_str(), time_span(done->seconds).c_str());
  return kDone;
}

void print_exported(const ExportedTable& table) {
  const std::string name = table.keyspace + "." + table.table;
  if (table.folder.empty()) {
    std::printf("%s is empty\n", name.c_str());
    return;
  }
  std::printf("exported %s of %s of %s, %s: nodetool import %s %s %s\n", counted(table.written.rows, "row").c_str(),
              counted(table.written.partitions, "partition").c_str(), name.c_str(),
              byte_size(table.written.bytes).c_str(), table.keyspace.c_str(), table.table.c_str(),
              table.folder.c_str());
  if (table.written.capped > 0)
    std::printf(
        "  %s due to expire after 2038-01-19 will expire on that date, the latest that the file format supports\n",
        counted(table.written.capped, "value").c_str());
}

int export_snapshot(const SstableWork& work, const std::string& snapshot, const std::string& table) {
  SstableExportOptions options;
  options.snapshot = snapshot;
  options.out = work.out;
  options.quiet = work.json;
  std::tie(options.keyspace, options.table) = split_name(table);
  const auto done = export_sstables(options);
  if (!done) return fail_with(done.error());
  Json tables = Json::array();
  for (const ExportedTable& table_done : *done) {
    if (!work.json) print_exported(table_done);
    tables.push_back({{"keyspace", table_done.keyspace},
                      {"table", table_done.table},
                      {"folder", table_done.folder},
                      {"partitions", table_done.written.partitions},
                      {"rows", table_done.written.rows},
                      {"bytes", table_done.written.bytes},
                      {"expiries_capped", table_done.written.capped}});
  }
  if (work.json) std::printf("%s\n", Json{{"tables", tables}}.dump().c_str());
  return kDone;
}

// A node's table as it is now: by way of a snapshot, which goes again.
int export_live(const SstableWork& work, const std::string& table) {
  if (work.data.empty()) return wrong_usage("exporting a table requires --data DIR, the node's data directory");
  const auto target = target_of(work.flags);
  if (!target) return fail_with(target.error());
  const AdminAddress node{target->host, work.http_port, target->tls, target->user, target->password};
  const auto [keyspace, name] = split_name(table);
  constexpr int64_t kMicrosPerMinute = 60'000'000;
  const Timestamp now = OsClock().wall();
  const std::string snapshot_name =
      auto_snapshot_name(kExportSnapshot, now, std::to_string(now.raw % kMicrosPerMinute), 1);
  const auto taken = ask_admin(node, "POST", "/api/v1/snapshots",
                               Json{{"name", snapshot_name}, {"keyspace", keyspace}, {"table", name}}.dump());
  if (!taken) return fail_with(taken.error());
  const int exit_code = export_snapshot(work, work.data + "/snapshots/" + snapshot_name, table);
  const auto gone = ask_admin(node, "DELETE", "/api/v1/snapshots", Json{{"name", snapshot_name}}.dump());
  return gone || exit_code != kDone ? exit_code : fail_with(gone.error());
}

int export_files(const SstableWork& work) {
  if (work.sources.size() != 1) return wrong_usage("sstable export takes one snapshot or table");
  const std::string& source = work.sources.front();
  const bool is_table = !source.contains('/') && source.contains('.');
  return is_table ? export_live(work, source) : export_snapshot(work, source, work.table);
}

}  // namespace

void add_sstable(CommandLine& line) {
  Verb* command = line.add_verb("sstable", "import or export sstables in the format of Cassandra and ScyllaDB");
  auto work = std::make_shared<SstableWork>();
  command
      ->add_option("source...", &work->sources,
                   "for import, directories with the Data.db files of one table, from one or more nodes; for export, "
                   "DATA/snapshots/NAME or KEYSPACE.TABLE")
      ->required();
  command
      ->add_option("--table", &work->table,
                   "KEYSPACE.TABLE, if the directory path does not identify it, or to export one table of a snapshot")
      ->type_name("TABLE");
  command->add_option("--out", &work->out, "output directory; files go into KEYSPACE/TABLE below it")->type_name("DIR");
  command->add_option("--data", &work->data, "for export of KEYSPACE.TABLE: the node's data directory")
      ->type_name("DIR");
  command->add_option("--http-port", &work->http_port, "for export of KEYSPACE.TABLE: the node's HTTP port")
      ->type_name("PORT");
  command->add_flag("--incomplete", work->incomplete,
                    "go ahead although the table's retention removes the oldest rows");
  command->add_option("--connections", &work->connections, "number of connections to the node")->between(1, 64);
  command->add_flag("--json", work->json, "print the summary as JSON");
  add_cql_flags(*command, work->flags);
  command->add_examples(
      {{"ringlet sstable import data/shop/orders-5a1c.../snapshots/monday", "import into the table shop.orders"},
       {"ringlet sstable export mydata/snapshots/monday --out files", "export every table of a snapshot"},
       {"ringlet sstable export shop.orders --data mydata --out files", "export a table's current contents"}});
  command->add_actions(
      work, {{"import", "SOURCE... [--table --incomplete --connections]",
              "load a table's snapshot files into an existing table, preserving timestamps, TTLs and tombstones",
              import_files},
             {"export", "SOURCE --out [--table --data --http-port]",
              "write a snapshot or a table as files for nodetool import", export_files}});
  command->tolerate(kEveryArgument);
}

}  // namespace ringlet::cli
