// ringlet import: a CSV file, or what another program writes, into a table; or line protocol into a keyspace.
#include <cstdio>

#include "cli/command.h"
#include "cli/commands/cql_options.h"
#include "cli/commands/file_options.h"
#include "cli/transfer/copy_request.h"
#include "cli/transfer/import_plan.h"
#include "cli/transfer/importer.h"
#include "cli/transfer/line_importer.h"
#include "core/base/numbers.h"
#include "core/data/time_text.h"
#include "core/features/ingest/line_protocol.h"

namespace ringlet::cli {
namespace {

constexpr int kResponseSecondsMax = 300;  // for one request of line protocol

struct ImportCommand {
  ImportOptions options;
  CqlFlags flags;
  std::vector<std::string> constants, types;
  std::string key, joined_time, precision, default_policy, consistency;
  std::optional<uint32_t> http_port;
  bool json = false, is_dry_run = false;
};

void print_json(const ImportSummary& summary) {
  const auto time = [&](int64_t ms) { return summary.times.any() ? '"' + timestamp_text(ms, 'T') + '"' : "null"; };
  std::printf(
      "{\"rows\": %llu, \"refused\": %llu, \"resumed_at_row\": %llu, \"seconds\": %.3f, \"replaced\": %llu, "
      "\"edited\": %llu, \"deleted\": %llu, \"below_quorum\": %s, \"first_time\": %s, \"last_time\": %s}\n",
      static_cast<unsigned long long>(summary.rows), static_cast<unsigned long long>(summary.refused),
      static_cast<unsigned long long>(summary.resumed_at_row), summary.seconds,
      static_cast<unsigned long long>(summary.conflicts.replaced),
      static_cast<unsigned long long>(summary.conflicts.edited),
      static_cast<unsigned long long>(summary.conflicts.deleted), summary.is_below_quorum ? "true" : "false",
      time(summary.times.first_ms).c_str(), time(summary.times.last_ms).c_str());
}

std::string range_text(const ImportedTimes& times) {
  const auto text = [](int64_t ms) {
    const std::string time = timestamp_text(ms);
    return time.substr(0, time.rfind('.'));
  };
  if (!times.any()) return {};
  const std::string first = text(times.first_ms), last = text(times.last_ms);
  return ", dated " + first + (first == last ? "" : " to " + last) + " UTC";
}

int report(const ImportSummary& summary, const char* unit, const std::string& into, bool json) {
  if (json) {
    print_json(summary);
    return kDone;
  }
  const double rate = static_cast<double>(summary.rows) / std::max(0.001, summary.seconds);
  std::printf("imported %s into %s in %s (%s %ss/s)", counted(summary.rows, unit).c_str(), into.c_str(),
              time_span(summary.seconds).c_str(), grouped(static_cast<uint64_t>(rate)).c_str(), unit);
  std::fputs(range_text(summary.times).c_str(), stdout);
  if (summary.resumed_at_row > 0)
    std::printf(", after %s in an earlier run", counted(summary.resumed_at_row, unit).c_str());
  if (summary.refused > 0)
    std::printf("; %s %s rejected", counted(summary.refused, unit).c_str(), summary.refused == 1 ? "was" : "were");
  const auto [replaced, edited, deleted] = summary.conflicts;
  if (replaced > 0) std::printf("; %s replaced stored values", counted(replaced, unit).c_str());
  if (edited > 0) std::printf("; %s lost to later edits", counted(edited, unit).c_str());
  if (deleted > 0) std::printf("; %s lost to deletions", counted(deleted, unit).c_str());
  std::puts(edited + deleted > 0 ? " (--overwrite makes the file win)" : "");
  if (summary.is_below_quorum) std::printf("WARNING: %s\n", kImportedToOneReplica);
  return kDone;
}

bool has_csv_flags(const ImportCommand& command) {
  const ImportOptions& options = command.options;
  const FileOptions plain{.encoding = options.file.encoding, .lines_skipped = options.file.lines_skipped};
  return options.file.as_text() != plain.as_text() || !command.key.empty() || !command.constants.empty() ||
         !command.types.empty() || options.ttl_seconds;
}

bool is_plain_csv(const FileOptions& file) {
  if (!file.path.ends_with(".csv")) return false;
  const auto input = TextInput::open(file.path, file.encoding, {}, true);
  return !input || (*input)->bytes() == 0 || !(*input)->skip_lines(file.lines_skipped) ||
         !is_annotated((*input)->peek(1).value_or(""));
}

int run_line_import(const ImportCommand& command) {
  const ImportOptions& options = command.options;
  if (has_csv_flags(command))
    return wrong_usage(
        "--key, --set, --ttl, --time-zone and the flags that describe CSV need a table, given as KEYSPACE.TABLE");
  if (is_plain_csv(options.file))
    return wrong_usage("the table must be given as KEYSPACE.TABLE, not '" + options.table + "'");
  if (const Status named = ingest::check_name(options.table, "keyspace"); !named)
    return wrong_usage(named.error().detail);
  const auto target = target_of(command.flags);
  if (!target) return fail_with(target.error());
  AdminAddress node{
      .host = join_host_port(target->host, static_cast<uint16_t>(command.http_port.value_or(AdminAddress{}.port))),
      .tls = target->tls,
      .user = target->user,
      .password = target->password,
      .timeout_s = kResponseSecondsMax};
  // The default HTTP port could be that of another node.
  if (!command.http_port && target->port != CqlFlags{}.port)
    return wrong_usage(
        "for line protocol or annotated CSV, add --http-port; for other CSV, give the table as KEYSPACE.TABLE, not '" +
        options.table + "'");
  const auto summary =
      import_lines({std::move(node), options.table, command.default_policy, command.precision, options.file,
                    options.errors_max, options.errors_file, command.json, options.consistency, options.overwrites});
  if (!summary) return fail_with(summary.error());
  return report(summary->points, "point", summary->keyspaces.empty() ? options.table : summary->keyspaces,
                command.json);
}

Result<std::pair<std::string, TypeKind>> chosen_type(const std::string& text) {
  const size_t equals = text.rfind('=');
  for (const TypeKind kind :
       {TypeKind::text, TypeKind::bigint, TypeKind::double_, TypeKind::boolean, TypeKind::timestamp, TypeKind::uuid})
    if (equals != text.npos && text.substr(equals + 1) == to_cql(*native_type(kind)))
      return std::pair(text.substr(0, equals), kind);
  return fail(Errc::config,
              "--type must be COLUMN=TYPE with text, bigint, double, boolean, timestamp or uuid, not '" + text + "'");
}

int print_plan(const ImportCommand& command) {
  const auto plan = import_plan(command.options, command.precision, command.default_policy, command.json);
  if (!plan) return fail_with(plan.error());
  std::puts(plan->c_str());
  return kDone;
}

int run_import(ImportCommand command) {
  ImportOptions& options = command.options;
  options.quiet = command.json;
  const auto level = chosen_consistency(command.consistency);
  if (!level) return wrong_usage(level.error().detail);
  options.consistency = *level;
  if (const std::string& zone = options.file.zone_name; !zone.empty()) {
    options.file.zone = FileZone::named(zone);
    if (!options.file.zone)
      return wrong_usage("--time-zone must be a name such as Europe/Berlin or an offset such as UTC-07:00, not '" +
                         zone + "'");
  }
  const std::vector<std::string>& joined = options.file.joined_time = names_in(command.joined_time);
  if (!command.joined_time.empty() && (joined.size() < 2 || joined.size() > SplitTime::kFieldsMax))
    return wrong_usage("--join-time must name fields such as date,time or year,month,day,hour, not '" +
                       command.joined_time + "'");
  if (!command.is_dry_run) {
    if (!options.table.contains('.')) return run_line_import(command);
    if (!command.precision.empty() || !command.default_policy.empty())
      return wrong_usage(
          "--precision and --default-policy are for line protocol, which takes a KEYSPACE without a table");
    if (!TableName::parse(options.table))
      return wrong_usage("the table must be given as KEYSPACE.TABLE, not '" + options.table + "'");
  }
  for (const std::string& text : command.types) {
    const auto type = chosen_type(text);
    if (!type) return fail_with(type.error());
    options.types.push_back(*type);
  }
  options.proposes_table = options.file.reads_annotations = options.file.reads_json = true;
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
  if (command.is_dry_run) return print_plan(command);
  const auto summary = Importer::run(options);
  if (!summary) return fail_with(summary.error());
  return report(*summary, "row", options.table, command.json);
}

}  // namespace

void add_import(CommandLine& line) {
  Verb* command = line.add_verb(
      "import",
      "load CSV or JSON into a table, or line protocol into a keyspace; an interrupted import can be run again");
  auto import = std::make_shared<ImportCommand>();
  command
      ->add_option("table", &import->options.table,
                   "KEYSPACE.TABLE, or only KEYSPACE for line protocol and annotated CSV")
      ->required()
      ->type_name("TABLE");
  command
      ->add_option("file", &import->options.file.path,
                   "the file, which may be gzipped or alone in a zip archive, or - for stdin; in CSV, an empty field "
                   "is null and \"\" is an empty string")
      ->required()
      ->type_name("FILE");
  command->add_flag("--create", import->options.creates_table,
                    "if the table is missing, create it and its keyspace, with types and a key that fit the file");
  command
      ->add_option("--key", &import->key,
                   "comma-separated primary key of that table; the last of several columns sorts the rows")
      ->type_name("COLUMN");
  command->add_option("--type", &import->types, "give a column of that table this type; can be repeated")
      ->type_name("COLUMN=TYPE");
  command->add_flag("--dry-run", import->is_dry_run,
                    "only print the file's format, and the table or keyspaces that it would go to");
  command
      ->add_option("--set", &import->constants,
                   "give a column that the file lacks this value in every row; can be repeated")
      ->type_name("COLUMN=VALUE");
  add_file_flags(*command, import->options.file);
  command
      ->add_option("--time-zone", &import->options.file.zone_name,
                   "zone of the times that state none, such as Europe/Berlin or UTC-07:00 (default: UTC)")
      ->type_name("ZONE");
  command
      ->add_option("--join-time", &import->joined_time,
                   "join the fields of a date and a time of day into one time; or of a year, month, day, hour, minute "
                   "and second")
      ->type_name("DATE,TIME");
  command
      ->add_option("--points", &import->options.file.points,
                   "for JSON: import each object of this array as a row, with the members around it")
      ->type_name("MEMBER");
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
  command->add_flag("--overwrite", import->options.overwrites,
                    "for line protocol and annotated CSV: also win over deletions, and over values written more than "
                    "an hour after their time");
  add_consistency_flag(*command, import->consistency);
  command->add_flag("--restart", import->options.restart, "start from the first row instead of resuming");
  command->add_flag("--json", import->json, "print the summary as JSON");
  command->add_option("--precision", &import->precision, "unit of the times in line protocol (default: ns)")
      ->one_of({"ns", "us", "ms", "s", "m", "h"});
  command
      ->add_option("--default-policy", &import->default_policy,
                   "retention policy of an InfluxDB export that gets the database's keyspace (default: the only one, "
                   "or autogen)")
      ->type_name("NAME");
  command->add_option("--http-port", &import->http_port, "HTTP port of the node, for line protocol (default: 8080)")
      ->between(1, 65535)
      ->type_name("PORT");
  add_cql_flags(*command, import->flags);
  command->add_examples(
      {{"ringlet import shop.orders orders.csv", "import a file whose header names the columns"},
       {"ringlet import plant.readings readings.csv --create", "create the table from the file first"},
       {"ringlet import shop.orders sales.csv --columns id,total --skip-header",
        "import a file whose header has other names"},
       {"ringlet import shop.orders - --columns id,total < rows.csv", "import a stream that has no header"},
       {"ringlet import plant.readings logger.csv --time-zone Europe/Berlin", "import a logger's local times"},
       {"ringlet import home export.lp.gz", "import line protocol, or an export of InfluxDB"}});
  command->runs([import] { return run_import(*import); });
}

}  // namespace ringlet::cli
