// ringlet rollup: tables that hold a row for each window of time of another.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/snapshot_watch.h"
#include "cli/sizes.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct RollupWork {
  AdminOptions admin;
  std::string action = "list", table, every = "60s", keep = "avg,min,max,last", columns, time, time_unit;
};

void print_rollups(const Json& json) {
  std::vector<std::vector<std::string>> rows;
  std::string troubles;
  for (const Json& one : json.at("rollups")) {
    const auto text = [&one](const char* of) { return printable(one.at(of).get<std::string>()); };
    const auto count = [&one](const char* of) { return grouped(one.at(of).get<uint64_t>()); };
    const std::string name = text("keyspace") + "." + text("into");
    rows.push_back({name, text("table"), text("state"), count("written_windows"), count("open_windows")});
    if (one.value("incomplete_windows", uint64_t{0}) != 0)
      troubles += name + ": incomplete windows: " + count("incomplete_windows") + "\n";
    // Not wrapped, so that the commands in them can be copied.
    for (const char* line : {"warning", "columns_warning", "trouble"})
      if (one.contains(line)) troubles += name + ": " + text(line) + "\n";
  }
  const std::string table =
      rows.empty() ? "there are no roll-ups\n"
                   : text_table({"roll-up", "source", "state", "windows written", "windows pending"}, rows);
  std::fputs((table + troubles).c_str(), stdout);
}

int ask(const RollupWork& work, const char* method, const std::string& body) {
  return print_answer(ask_admin(work.admin.address, method, "/api/v1/rollups", body), work.admin.json, print_rollups);
}

Json table_of(const RollupWork& work) {
  const auto [keyspace, table] = split_name(work.table);
  return {{"keyspace", keyspace}, {"table", table}};
}

int list(const RollupWork& work) { return ask(work, "GET", ""); }
int remove(const RollupWork& work) { return ask(work, "DELETE", table_of(work).dump()); }

int add(const RollupWork& work) {
  Json body = table_of(work);
  body["every_seconds"] = parse_seconds(work.every).value_or(0);
  body["keep"] = split_list(work.keep);
  body["columns"] = split_list(work.columns);
  if (!work.time.empty()) body["time"] = work.time;
  if (!work.time_unit.empty()) body["time_unit"] = work.time_unit;
  return ask(work, "POST", body.dump());
}

Status check(const RollupWork& work) {
  const auto [keyspace, table] = split_name(work.table);
  if (work.action != "list" && (keyspace.empty() || table.empty()))
    return fail(Errc::config, "a table is required: specify it as KEYSPACE.TABLE");
  if (const auto every = parse_seconds(work.every); !every)
    return fail(Errc::config, "--every: " + every.error().detail);
  return {};
}

}  // namespace

void add_rollup(CommandLine& line) {
  Verb* command = line.add_verb("rollup", "maintain tables that aggregate another table by time window");
  auto work = std::make_shared<RollupWork>();
  command->add_option("table", &work->table, "for add, the source table; for remove, the roll-up table")
      ->type_name("KEYSPACE.TABLE");
  command->add_option("--every", &work->every, "window length, from 1s to 1d")->type_name("TIME")->preset("60s");
  command->add_option("--keep", &work->keep, "comma-separated aggregates out of avg, sum, min, max and last")
      ->type_name("WHAT")
      ->preset("avg,min,max,last");
  command
      ->add_option("--columns", &work->columns,
                   "comma-separated columns to aggregate and tags to carry (default: all, including later ones)")
      ->type_name("COLUMN");
  command
      ->add_option("--time", &work->time,
                   "the time column (default: that of the table's readings, or its only bigint clustering column)")
      ->type_name("COLUMN");
  command->add_option("--time-unit", &work->time_unit, "what a bigint time column counts since 1970 (default: ms)")
      ->type_name("UNIT")
      ->one_of({"s", "ms", "us", "ns"});
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet rollup add telemetry.readings --every 60s --keep avg,min,max,last",
                          "write one row per minute to telemetry.readings_60s, for example for an uplink to send"},
                         {"ringlet rollup list", "list the roll-ups and their progress"}});
  command->checks([work] { return check(*work); });
  command->add_actions(work, {{"list", "", "list the roll-ups and their progress", list},
                              {"add", "KEYSPACE.TABLE [--every --keep --columns --time --time-unit]",
                               "fill a table such as TABLE_60s from TABLE, enabling TABLE's change log", add},
                              {"remove", "KEYSPACE.TABLE",
                               "stop filling a roll-up table, leaving the table and the change log in place", remove}});
  command->tolerate(kEveryArgument);
}

}  // namespace ringlet::cli
