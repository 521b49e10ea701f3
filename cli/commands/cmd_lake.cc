// ringlet lake: tables of snapshots as Parquet or JSON lines, for DuckDB, pandas, Spark and the like. It asks no node.
#include <sched.h>

#include <cstdio>
#include <tuple>

#include "cli/client/descriptor_limit.h"
#include "cli/client/progress.h"
#include "cli/command.h"
#include "cli/sizes.h"
#include "cli/words/table_name.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/features/lake/lake_export.h"
#include "core/legacy/legacy_view.h"
#include "core/os/os_clock.h"
#include "core/os/os_disk.h"
#include "core/os/run_and_wait.h"
#include "core/os/worker_executor.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

struct LakeWork {
  std::string action, out, table, format = "parquet", codec = "lz4", part = "1/1", memory = "64M", rate = "16M";
  std::vector<std::string> snapshots;
  bool full = false, incomplete = false, json = false;
};

Result<LakeOptions> options_of(const LakeWork& work) {
  LakeOptions options{.json = work.format == "json",
                      .codec = work.codec == "none" ? ParquetCodec::none : ParquetCodec::lz4_raw,
                      .full = work.full,
                      .incomplete = work.incomplete};
  if (!work.table.empty()) {
    std::tie(options.keyspace, options.table) = split_name(work.table);
    if (options.keyspace.empty() || options.table.empty())
      return fail(Errc::config, "the table must be given as KEYSPACE.TABLE, not '" + work.table + "'");
  }
  TRY(const PartOf part, parse_part(work.part));
  options.part = part.part;
  options.parts = part.parts;
  TRY(options.memory_bytes, parse_size(work.memory));
  TRY(options.bytes_per_second, parse_rate(work.rate));
  for (const std::string& snapshot : work.snapshots) {
    TRY(std::string path, whole_path(snapshot));
    options.snapshots.push_back(std::move(path));
  }
  return options;
}

std::string told(const LakeReport& report) {
  const LakeRecord& record = report.record;
  const std::string rows = counted(record.counts.rows, "row");
  if (report.was_there) return "these snapshots were already exported: " + report.folder;
  if (!report.finished) return rows + " in this part; the export appears when the last part has finished";
  if (!record.why_full.empty())
    return rows + ", a full export of the given snapshots, because " + record.why_full + ": " + report.folder;
  return rows + " changed since the last export, " + grouped(record.counts.deleted) +
         " of them deleted: " + report.folder;
}

int run(const LakeWork& work) {
  auto options = options_of(work);
  if (!options) return fail_with(options.error());
  raise_descriptor_limit();
  const auto disk = OsDisk::open(work.out);
  if (!disk) return fail_with(disk.error());
  auto out = whole_path(work.out);
  if (!out) return fail_with(out.error());
  options->out = *std::move(out);
  Progress progress("exporting", work.json);
  options->progress = [&progress](const std::string&, const LakeProgress& now) {
    progress.update(now.tasks_done, now.tasks, now.rows);
  };
  options->warn = [](const std::string& text) { std::fprintf(stderr, "warning: %s\n", printable(text).c_str()); };
  const OsClock clock;
  // Nobody waits for an export: a node's thread that wakes gets the processor at once. The worker inherits the policy.
  const sched_param no_priority{};
  (void)sched_setscheduler(0, SCHED_IDLE, &no_priority);
  // Even so Linux's scheduler (EEVDF) now and then lets such a thread run up to the next tick, ahead of one that is ready.
  options->give_way = [] { sched_yield(); };
  WorkerExecutor executor(clock, "lake", ThreadPriority::idle);
  migrate::LegacyView view(**disk, migrate::LegacyView::Scope::all_files);
  const auto reports = run_and_wait(executor, export_to_lake(view, clock, *std::move(options)));
  progress.clear();
  if (!reports) return fail_with(reports.error());
  nlohmann::ordered_json tables = nlohmann::ordered_json::array();
  for (const LakeReport& report : *reports) {
    const LakeRecord& record = report.record;
    tables.push_back({{"table", record.table},
                      {"folder", report.folder},
                      {"finished", report.finished},
                      {"was_there", report.was_there},
                      {"why_full", record.why_full},
                      {"rows", record.counts.rows},
                      {"deleted_rows", record.counts.deleted},
                      {"bytes_read", report.bytes_read}});
    if (!work.json) std::printf("%s: %s\n", record.table.c_str(), told(report).c_str());
  }
  if (work.json) std::printf("%s\n", nlohmann::ordered_json{{"tables", tables}}.dump(2).c_str());
  return kDone;
}

}  // namespace

void add_lake(CommandLine& line) {
  Verb* command = line.add_verb("lake", "export snapshots as files for DuckDB, pandas or Spark; needs no running node");
  auto work = std::make_shared<LakeWork>();
  command
      ->add_option("action", &work->action, "export: write every row the first time, and only the changes after that")
      ->one_of({"export"})
      ->required();
  command
      ->add_option("snapshot...", &work->snapshots,
                   "snapshot directory (DATA/snapshots/NAME or a copy); for a ring, one from each node")
      ->required();
  command->add_option("--out", &work->out, "output directory; each table gets a subdirectory")
      ->type_name("DIR")
      ->required();
  command->add_option("--table", &work->table, "KEYSPACE.TABLE (default: all tables)")->type_name("TABLE");
  command
      ->add_option("--format", &work->format,
                   "output format; json writes JSON lines for programs that cannot read Parquet")
      ->one_of({"parquet", "json"});
  command
      ->add_option("--codec", &work->codec, "compression; use none for readers without LZ4, such as Spark before 3.5")
      ->one_of({"lz4", "none"});
  command
      ->add_option("--part", &work->part,
                   "export only one part; 2/3 is the second of three, and parts can run on different machines")
      ->type_name("I/N");
  command->add_option("--memory", &work->memory, "memory limit")->type_name("SIZE");
  command->add_option("--rate", &work->rate, "limit on the bytes read per second; 0 means no limit")->type_name("SIZE");
  command->add_flag("--incomplete", work->incomplete, "export although the snapshots of some nodes are missing");
  command->add_flag("--full", work->full, "write every row even if an incremental export is possible");
  command->add_flag("--json", work->json, "print the summary as JSON");
  command->add_examples({{"ringlet lake export mydata/snapshots/monday --out lake", "export every table of a snapshot"},
                         {"ringlet lake export mydata/snapshots/tuesday --out lake",
                          "export the changes since monday; that snapshot can then be deleted"},
                         {"ringlet lake export a/monday b/monday c/monday --out lake --table shop.orders",
                          "export one table from three nodes, each row once"}});
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
