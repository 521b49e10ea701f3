// ringlet export: a table into a CSV file; what import reads back as the same data.
#include <algorithm>
#include <cstdio>

#include "cli/client/table_facts.h"
#include "cli/client/transfer_level.h"
#include "cli/command.h"
#include "cli/commands/cql_options.h"
#include "cli/transfer/csv.h"
#include "cli/transfer/exporter.h"
#include "core/base/numbers.h"
#include "core/data/json.h"

namespace ringlet::cli {
namespace {

struct ExportCommand {
  ExportOptions options;
  std::string delimiter = ",", consistency;
  CqlFlags flags;
  bool json = false;
};

int run_export(ExportCommand command) {
  ExportOptions& options = command.options;
  const auto delimiter = delimiter_named(command.delimiter);
  if (!delimiter)
    return wrong_usage("--delimiter must be one character or the word tab, not '" + command.delimiter + "'");
  if (!TableName::parse(options.table))
    return wrong_usage("the table must be given as KEYSPACE.TABLE, not '" + options.table + "'");
  const auto level = chosen_consistency(command.consistency);
  if (!level) return wrong_usage(level.error().detail);
  options.consistency = *level;
  auto target = target_of(command.flags);
  if (!target) return fail_with(target.error());
  options.target = *std::move(target);
  options.format.delimiter = *delimiter;
  options.quiet = command.json;
  const auto done = export_table(options);
  if (!done) return fail_with(done.error());
  // With an explicit level above ONE, a possible gap is an error.
  if (options.consistency.value_or(TransferLevel::kOne) != TransferLevel::kOne && !done->may_lack.empty())
    return fail_with({Errc::unavailable,
                      "the file has " + counted(done->rows, "row") + ", but may be missing " + done->may_lack,
                      {}});
  std::FILE* out = options.path == "-" ? stderr : stdout;  // the summary stays out of the data
  if (command.json) {
    std::fprintf(out, "{\"rows\": %llu, \"seconds\": %.3f, \"may_lack\": %s}\n",
                 static_cast<unsigned long long>(done->rows), done->seconds,
                 done->may_lack.empty() ? "null" : json_quoted(done->may_lack).c_str());
    return kDone;
  }
  const double rate = static_cast<double>(done->rows) / std::max(0.001, done->seconds);
  std::fprintf(out, "exported %s of %s in %s (%s rows/s)\n", counted(done->rows, "row").c_str(), options.table.c_str(),
               time_span(done->seconds).c_str(), grouped(static_cast<uint64_t>(rate)).c_str());
  if (!done->may_lack.empty()) std::fprintf(out, "WARNING: the file may be missing %s\n", done->may_lack.c_str());
  return kDone;
}

}  // namespace

void add_export(CommandLine& line) {
  Verb* command = line.add_verb("export", "write a table to a CSV file that import can read");
  auto work = std::make_shared<ExportCommand>();
  command->add_option("table", &work->options.table, "KEYSPACE.TABLE")->required()->type_name("TABLE");
  command->add_option("file", &work->options.path, "CSV file, or - for stdout")->required()->type_name("FILE");
  command->add_option("--delimiter", &work->delimiter, "field delimiter: one character or the word tab");
  command->add_flag(
      "--escape-formulas", work->options.escapes_formulas,
      "put an apostrophe before text that a spreadsheet would run as a formula; import does not remove it");
  command->add_flag("--json", work->json, "print the summary as JSON");
  add_consistency_flag(*command, work->consistency);
  add_cql_flags(*command, work->flags);
  command->add_examples({{"ringlet export shop.orders orders.csv", "export all rows with a header"},
                         {"ringlet export shop.orders - | gzip > orders.csv.gz", "compress while exporting"}});
  command->runs([work] { return run_export(*work); });
}

}  // namespace ringlet::cli
