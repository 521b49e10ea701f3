// ringlet import: a CSV file, or what another program writes, into a table.
#include <cstdio>

#include "cli/command.h"
#include "cli/commands/cql_options.h"
#include "cli/commands/file_options.h"
#include "cli/transfer/copy_request.h"
#include "cli/transfer/importer.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct ImportCommand {
  ImportOptions options;
  CqlFlags flags;
  std::vector<std::string> constants;
  std::string key;
  bool json = false;
};

void print_json(const ImportSummary& summary) {
  std::printf("{\"rows\": %llu, \"refused\": %llu, \"resumed_at_row\": %llu, \"seconds\": %.3f}\n",
              static_cast<unsigned long long>(summary.rows), static_cast<unsigned long long>(summary.refused),
              static_cast<unsigned long long>(summary.resumed_at_row), summary.seconds);
}

int run_import(ImportCommand command) {
  ImportOptions& options = command.options;
  options.quiet = command.json;
  if (!TableName::parse(options.table))
    return wrong_usage("the table must be given as KEYSPACE.TABLE, not '" + options.table + "'");
  options.proposes_table = options.file.reads_annotations = true;
  options.key = names_in(command.key);
  for (const std::string& constant : command.constants) {
    const size_t equals = constant.find('=');
    if (equals == 0 || equals == constant.npos)
      return wrong_usage("--set must be COLUMN=VALUE, not '" + constant + "'");
    options.constants.push_back({constant.substr(0, equals), constant.substr(equals + 1)});
  }
  auto target = target_of(command.flags);
  if (!target) return fail_with(target.error());
  options.target = *std::move(target);
  const auto summary = Importer::run(options);
  if (!summary) return fail_with(summary.error());
  if (command.json) {
    print_json(*summary);
    return kDone;
  }
  const double rate = static_cast<double>(summary->rows) / std::max(0.001, summary->seconds);
  std::printf("imported %s into %s in %s (%s rows/s)", counted(summary->rows, "row").c_str(), options.table.c_str(),
              time_span(summary->seconds).c_str(), grouped(static_cast<uint64_t>(rate)).c_str());
  if (summary->resumed_at_row > 0)
    std::printf(", after %s in an earlier run", counted(summary->resumed_at_row, "row").c_str());
  if (summary->refused > 0)
    std::printf("; %s %s rejected", counted(summary->refused, "row").c_str(), summary->refused == 1 ? "was" : "were");
  std::printf("\n");
  return kDone;
}

}  // namespace

void add_import(CommandLine& line) {
  Verb* command = line.add_verb("import", "load a CSV file into a table; an interrupted import resumes when run again");
  auto import = std::make_shared<ImportCommand>();
  command->add_option("table", &import->options.table, "KEYSPACE.TABLE")->required()->type_name("TABLE");
  command
      ->add_option("file", &import->options.file.path,
                   "CSV file, which may be gzipped, or - for stdin; an empty field is null and \"\" is an empty string")
      ->required()
      ->type_name("FILE");
  command->add_flag("--create", import->options.creates_table,
                    "if the table is missing, create it and its keyspace, with types and a key that fit the file");
  command
      ->add_option("--key", &import->key,
                   "comma-separated primary key of that table; the last of several columns sorts the rows")
      ->type_name("COLUMN");
  command
      ->add_option("--set", &import->constants,
                   "give a column that the file lacks this value in every row; can be repeated")
      ->type_name("COLUMN=VALUE");
  add_file_flags(*command, import->options.file);
  command->add_option("--ttl", &import->options.ttl_seconds,
                      "time to live of the rows in seconds (default: the table's default_time_to_live)");
  command->add_option("--max-errors", &import->options.errors_max,
                      "number of rejected rows to tolerate before stopping");
  command
      ->add_option("--errors-file", &import->options.errors_file,
                   "write rejected rows to this file, to correct and import later")
      ->type_name("FILE");
  command->add_option("--connections", &import->options.connections, "number of connections to the node")
      ->between(1, 64);
  command->add_option("--in-flight", &import->options.window, "rows in flight per connection")->between(1, 1000);
  command->add_flag("--restart", import->options.restart, "start from the first row instead of resuming");
  command->add_flag("--json", import->json, "print the summary as JSON");
  add_cql_flags(*command, import->flags);
  command->add_examples(
      {{"ringlet import shop.orders orders.csv", "import a file whose header names the columns"},
       {"ringlet import plant.readings readings.csv --create", "create the table from the file first"},
       {"ringlet import shop.orders sales.csv --columns id,total --skip-header",
        "import a file whose header has other names"},
       {"ringlet import shop.orders - --columns id,total < rows.csv", "import a stream that has no header"}});
  command->runs([import] { return run_import(*import); });
}

}  // namespace ringlet::cli
