// ringlet compare: do two clusters hold the same rows of a table?
#include <cstdio>

#include "cli/client/table_facts.h"
#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/cql_options.h"
#include "cli/transfer/table_comparison.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct CompareCommand {
  std::string table, columns, site;
  CqlFlags here, there = {.host = "", .login = {}, .tls = {}};
  std::string name_there;
  uint32_t timeout_seconds = 30;
  bool json = false, ignores_timestamps = false;
};

void print_found(const std::string& table, const Comparison& found) {
  if (found.is_equal()) {
    std::printf("%s of %s, identical in both clusters (%s)\n", counted(found.rows, "row").c_str(), table.c_str(),
                time_span(found.seconds).c_str());
    return;
  }
  std::printf("%s of %s identical in both clusters; %s only here, %s only there, %s different:\n",
              counted(found.rows, "row").c_str(), table.c_str(), grouped(found.only_here).c_str(),
              grouped(found.only_there).c_str(), grouped(found.different).c_str());
  for (size_t i = 0; i < found.examples.size(); ++i)
    std::printf("  %s: %s\n", printable(found.examples[i]).c_str(), printable(found.differences[i]).c_str());
  if (found.only_timestamps > 0)
    std::printf("%s of the different rows %s the same values and other timestamps, which --ignore-timestamps accepts\n",
                grouped(found.only_timestamps).c_str(), found.only_timestamps == 1 ? "has" : "have");
}

int run_compare(const CompareCommand& command) {
  ComparisonOptions options;
  options.here.name = command.table;
  options.there.name = command.name_there.empty() ? command.table : command.name_there;
  for (const std::string& name : {options.here.name, options.there.name})
    if (!TableName::parse(name)) return wrong_usage("the table must be given as KEYSPACE.TABLE, not '" + name + "'");
  options.columns = split_list(command.columns);
  options.site = command.site;
  options.quiet = command.json;
  options.ignores_timestamps = command.ignores_timestamps;
  options.silent_seconds_max = static_cast<int>(std::min<uint32_t>(command.timeout_seconds, INT32_MAX));
  auto here = target_of(command.here), there = target_of(command.there);
  if (!here || !there) return fail_with(here ? there.error() : here.error());
  options.here.target = *std::move(here);
  options.there.target = *std::move(there);
  const auto found = compare_tables(options);
  if (!found) return fail_with(found.error());
  if (command.json)
    std::printf("%s\n", Json{{"rows", found->rows},
                             {"only_here", found->only_here},
                             {"only_there", found->only_there},
                             {"different", found->different},
                             {"only_timestamps", found->only_timestamps},
                             {"examples", found->examples},
                             {"differences", found->differences}}
                            .dump(-1, ' ', false, Json::error_handler_t::replace)
                            .c_str());
  else
    print_found(command.table, *found);
  return found->is_equal() ? kDone : kFailed;
}

}  // namespace

void add_compare(CommandLine& line) {
  Verb* command = line.add_verb("compare", "check whether two clusters have the same rows in a table");
  auto work = std::make_shared<CompareCommand>();
  command->add_option("table", &work->table, "KEYSPACE.TABLE")->required()->type_name("TABLE");
  command->add_option("--with", &work->there.host, "a node of the other cluster: Ringlet, Cassandra or ScyllaDB")
      ->required()
      ->type_name("HOST:PORT");
  command->add_option("--as", &work->name_there, "name of the table in the other cluster, if different")
      ->type_name("TABLE");
  command
      ->add_option("--columns", &work->columns,
                   "comma-separated columns to compare in addition to the primary key (default: all)")
      ->type_name("COLUMN");
  command
      ->add_option(
          "--site", &work->site,
          "compare with the rows that an uplink with this --site has sent; ignores the timestamps of static columns")
      ->type_name("NAME");
  command->add_flag("--ignore-timestamps", work->ignores_timestamps,
                    "compare only the values, for example after conditional writes to both clusters");
  command->add_option("--with-user", &work->there.login.user, "role for the other cluster")->type_name("NAME");
  command->add_option("--with-password-file", &work->there.login.password_file, "file containing that role's password")
      ->type_name("FILE");
  command->add_flag("--with-tls", work->there.tls.wanted, "use TLS for the other cluster");
  command
      ->add_option("--with-ca", &work->there.tls.ca_file,
                   "use TLS for the other cluster and trust the CA certificate in this PEM file")
      ->type_name("FILE");
  command
      ->add_option("--timeout", &work->timeout_seconds,
                   "fail if a node does not respond for this long; 0 means no limit")
      ->type_name("SECONDS")
      ->preset("30");
  command->add_flag("--json", work->json, "print the result as JSON");
  add_cql_flags(*command, work->here);
  command->add_examples({{"ringlet compare telemetry.readings --with db.example.com",
                          "verify an uplink or a migration; if rows differ, list them and exit with 1"}});
  command->runs([work] { return run_compare(*work); });
}

}  // namespace ringlet::cli
