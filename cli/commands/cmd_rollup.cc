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

Result<std::string> ask(const RollupWork& work) {
  constexpr const char* kPath = "/api/v1/rollups";
  if (work.action == "list") return ask_admin(work.admin.address, "GET", kPath);
  const auto [keyspace, table] = split_name(work.table);
  Json body = {{"keyspace", keyspace}, {"table", table}};
  if (work.action == "remove") return ask_admin(work.admin.address, "DELETE", kPath, body.dump());
  TRY(body["every_seconds"], parse_seconds(work.every));
  body["keep"] = split_list(work.keep);
  body["columns"] = split_list(work.columns);
  if (!work.time.empty()) body["time"] = work.time;
  if (!work.time_unit.empty()) body["time_unit"] = work.time_unit;
  return ask_admin(work.admin.address, "POST", kPath, body.dump());
}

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
  command
      ->add_option("action", &work->action,
                   "list: list the roll-ups; add: fill a table such as TABLE_60s from TABLE, enabling TABLE's change "
                   "log; remove: stop filling a roll-up table, leaving the table and the change log in place")
      ->preset("list")
      ->one_of({"list", "add", "remove"});
  command->add_option("table", &work->table, "for add, the source table; for remove, the roll-up table")
      ->type_name("KEYSPACE.TABLE");
  command->add_option("--every", &work->every, "for add: window length, from 1s to 1d")
      ->type_name("TIME")
      ->preset("60s");
  command->add_option("--keep", &work->keep, "for add: comma-separated aggregates out of avg, sum, min, max and last")
      ->type_name("WHAT")
      ->preset("avg,min,max,last");
  command
      ->add_option(
          "--columns", &work->columns,
          "for add: comma-separated columns to aggregate and tags to carry (default: all, including later ones)")
      ->type_name("COLUMN");
  command
      ->add_option("--time", &work->time,
                   "for add: the time column (default: the first timestamp or timeuuid clustering column, or the only "
                   "bigint one)")
      ->type_name("COLUMN");
  command
      ->add_option("--time-unit", &work->time_unit,
                   "for add: what a bigint time column counts since 1970 (default: ms)")
      ->type_name("UNIT")
      ->one_of({"s", "ms", "us", "ns"});
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet rollup add telemetry.readings --every 60s --keep avg,min,max,last",
                          "write one row per minute to telemetry.readings_60s, for example for an uplink to send"},
                         {"ringlet rollup", "list the roll-ups and their progress"}});
  command->checks([work] { return check(*work); });
  command->runs([work] { return print_answer(ask(*work), work->admin.json, print_rollups); });
}

}  // namespace ringlet::cli
