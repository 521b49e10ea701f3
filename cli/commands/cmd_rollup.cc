// ringlet rollup: tables that hold a row for each window of time of another.
#include <algorithm>
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/rule_flags.h"
#include "cli/commands/snapshot_watch.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct RollupWork {
  AdminOptions admin;
  std::string action = "list", table, from, to;
  RuleFlags flags;
  std::vector<std::string> series;
  bool discards_history = false, is_dry_run = false;
};

std::string left_windows_text(const std::string& name, const Json& spans) {
  constexpr size_t kSpansShownMax = 20;
  if (spans.empty()) return "";
  std::vector<std::vector<std::string>> rows;
  for (const Json& span : spans) {
    if (rows.size() == kSpansShownMax) break;
    const auto text = [&span](const char* of) { return printable(span.at(of).get<std::string>()); };
    std::string series;
    for (const Json& value : span.at("series"))
      series += (series.empty() ? "" : " ") + printable(value.get<std::string>());
    rows.push_back({series.empty() ? "(several)" : series, text("from"), text("to"), text("explanation")});
  }
  const size_t more = spans.size() - rows.size();
  return "\n" + name + " left these windows as they were:\n" + text_table({"series", "from", "to", "because"}, rows) +
         (more == 0 ? "" : "and " + grouped(more) + " more, which --json lists\n") +
         "To compute them from the readings that are left: ringlet rollup recompute " + name +
         " --series SERIES --from FROM --to TO\n";
}

void print_rollups(const Json& json) {
  std::vector<std::vector<std::string>> rows;
  std::string troubles, left;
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
    if (one.contains("left_windows")) left += left_windows_text(name, one.at("left_windows"));
  }
  const std::string table =
      rows.empty() ? "there are no roll-ups\n"
                   : text_table({"roll-up", "source", "state", "windows written", "windows pending"}, rows);
  std::fputs((table + troubles + left).c_str(), stdout);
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
  body.update(work.flags.body().value_or(Json::object()));  // check() has seen it
  Json added = Json::object();
  for (const char* name : {"keyspace", "table", "every_seconds"})
    if (body.contains(name) && body[name] != "") added[name] = body[name];
  return print_answer(ask_admin(work.admin.address, "POST", "/api/v1/rollups", body.dump()), work.admin.json,
                      [&added](const Json& json) { print_rollups(only_entries(json, "rollups", added)); });
}

void print_recomputed(const Json& json, bool is_dry_run) {
  const auto count = [&json](const char* of) { return json.at(of).get<uint64_t>(); };
  std::string text = (is_dry_run ? "would recompute " : "recomputed ") + counted(count("recomputed"), "window");
  if (count("removed") > 0) text += (is_dry_run ? " and remove " : " and removed ") + grouped(count("removed"));
  if (count("dropped_samples") > 0)
    text += ", dropping " + counted(count("dropped_samples"), "sample") + " that the source no longer has";
  text += "; " + grouped(count("unchanged")) + " already matched the source\n";
  if (count("kept") > 0)
    text += (is_dry_run ? "would keep " : "kept ") + counted(count("kept"), "window") +
            " whose readings have expired or are all gone. To give up that history too, add --discard-history\n";
  if (count("recomputed") + count("removed") + count("unchanged") + count("kept") == 0)
    text = "no window matches: check --series, --from and --to against the rows of the roll-up's table\n";
  std::fputs(text.c_str(), stdout);
}

// The node works for a few seconds at a time. What it has done is printed even if a later request fails.
int recompute(const RollupWork& work) {
  Json body = table_of(work);
  body["series"] = work.series;
  if (!work.from.empty()) body["from"] = work.from;
  if (!work.to.empty()) body["to"] = work.to;
  body["discard_history"] = work.discards_history;
  body["dry_run"] = work.is_dry_run;
  Json sums = Json::object();
  int code = 0;
  const auto add_up = [&](const Json& part) {
    for (const char* name : {"recomputed", "removed", "unchanged", "kept", "dropped_samples"})
      sums[name] = sums.value(name, uint64_t{0}) + part.at(name).get<uint64_t>();
    body["next"] = part.value("next", "");
  };
  do {
    code = print_answer(ask_admin(work.admin.address, "POST", "/api/v1/rollups/recompute", body.dump()), false, add_up);
  } while (code == 0 && !body.value("next", "").empty());
  if (sums.empty()) return code;
  const auto print = [&work](const Json& json) { print_recomputed(json, work.is_dry_run); };
  return std::max(code, print_answer(sums.dump(), work.admin.json, print));
}

Status check(const RollupWork& work) {
  const auto [keyspace, table] = split_name(work.table);
  if (work.action != "list" && (keyspace.empty() || table.empty()))
    return fail(Errc::config, "a table is required: specify it as KEYSPACE.TABLE");
  if (const Result<Json> body = work.flags.body(); !body) return fail(Errc::config, body.error().detail);
  return {};
}

}  // namespace

void add_rollup(CommandLine& line) {
  Verb* command = line.add_verb("rollup", "maintain tables that aggregate another table by time window");
  auto work = std::make_shared<RollupWork>();
  command->add_option("table", &work->table, "for add, the source table; otherwise, the roll-up table")
      ->type_name("KEYSPACE.TABLE");
  work->flags.add_to(*command, http::rollup_kind());
  command
      ->add_option("--series", &work->series,
                   "only series with this value of a key column; repeat it for several columns")
      ->type_name("COLUMN=VALUE");
  command
      ->add_option("--from", &work->from, "only windows that end after this time, which is UTC unless it has an offset")
      ->type_name("TIME");
  command->add_option("--to", &work->to, "only windows that begin before this time")->type_name("TIME");
  command->add_flag("--discard-history", work->discards_history,
                    "also recompute windows whose readings have partly expired, and remove those without readings");
  command->add_flag("--dry-run", work->is_dry_run, "only say what would change");
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet rollup add telemetry.readings --every 60s --keep avg,min,max,last",
                          "write one row per minute to telemetry.readings_60s, for example for an uplink to send"},
                         {"ringlet rollup list", "list the roll-ups and their progress"}});
  command->checks([work] { return check(*work); });
  command->add_actions(work, {{"list", "", "list the roll-ups and their progress", list},
                              {"add", "KEYSPACE.TABLE [" + work->flags.names() + "]",
                               "fill a table such as TABLE_60s from TABLE, enabling TABLE's change log", add},
                              {"recompute", "KEYSPACE.TABLE [--series --from --to --discard-history --dry-run]",
                               "compute a roll-up's windows again from the readings that are left", recompute},
                              {"remove", "KEYSPACE.TABLE",
                               "stop filling a roll-up table, leaving the table and the change log in place", remove}});
  command->tolerate("KEYSPACE.TABLE --every --keep --columns --time --time-unit");
}

}  // namespace ringlet::cli
