// ringlet snapshot: take one while the node serves, list them, delete one.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/snapshot_watch.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct SnapshotWork {
  AdminOptions admin;
  std::string target, name;
  std::optional<std::string> doomed;
  bool list = false, names = false;
  std::optional<uint32_t> auto_hours;
};

// In a ring, on how many of its nodes it is whole.
std::string whole_on(const Json& line) {
  if (!line.contains("nodes")) return "";
  size_t whole = 0;
  for (const Json& node : line["nodes"]) whole += node.at("state") == "whole" ? 1 : 0;
  return std::to_string(whole) + " of " + std::to_string(line["nodes"].size());
}

std::vector<std::string> row_of(const Json& line, bool of_ring) {
  const std::string name = printable(line.at("name").get<std::string>());
  std::vector<std::string> row = {name, "damaged", "", "", ""};
  if (!line.contains("damage"))
    row = {name, utc_time(line.at("taken_ms").get<int64_t>()), grouped(line.at("tables").size()),
           grouped(line.at("files").get<uint64_t>()), byte_size(line.at("bytes").get<uint64_t>())};
  if (of_ring) row.push_back(whole_on(line));
  return row;
}

// Which nodes lack it, and why.
bool tell_of_gaps(const Json& line) {
  bool any = false;
  if (!line.contains("nodes")) return any;
  for (const Json& node : line["nodes"]) {
    const std::string state = node.at("state"), address = node.at("address");
    if (state == "whole") continue;
    any = true;
    std::string why = node.value("why", "");
    if (!why.empty()) why = ": " + printable(why);
    std::fprintf(stderr, "%s is %s on %s%s\n", printable(line.at("name").get<std::string>()).c_str(),
                 state == "silent" ? "not known of" : state.c_str(), printable(address).c_str(), why.c_str());
  }
  return any;
}

std::string backups_line(const Json& backups) {
  const bool on = backups.at("on").get<bool>(), linking = backups.at("linking").get<bool>();
  const auto since_ms = backups.at("since_ms").get<int64_t>();
  std::string text = linking ? "whole" : on ? "ON, BUT NOT MADE" : "off";
  if (on && since_ms > 0) text += " since " + utc_time(since_ms);
  if (on && !linking) text += " (" + printable(backups.at("why").get<std::string>()) + ")";
  return "incremental backups: " + text + "; " + counted(backups.at("files").get<uint64_t>(), "file") + ", " +
         byte_size(backups.at("bytes").get<uint64_t>());
}

void print_list(const Json& json) {
  std::vector<std::vector<std::string>> rows;
  const Json& snapshots = json.at("snapshots");
  const bool of_ring = !snapshots.empty() && snapshots.front().contains("nodes");
  for (const Json& line : snapshots) rows.push_back(row_of(line, of_ring));
  std::vector<std::string> head = {"snapshot", "taken at", "tables", "files", "bytes"};
  if (of_ring) head.emplace_back("whole on");
  std::fputs(text_table(head, rows).c_str(), stdout);
  std::printf("%s\n", backups_line(json.at("backups")).c_str());
  for (const Json& line : snapshots) tell_of_gaps(line);
  for (const Json& line : snapshots)
    if (line.contains("damage"))
      std::fprintf(stderr, "damaged: %s\n", printable(line["damage"].get<std::string>()).c_str());
}

void print_names(const Json& json) {
  for (const Json& line : json.at("snapshots"))
    std::printf("%s\n", printable(line.at("name").get<std::string>()).c_str());
}

void print_taken(const Json& json) {
  const Json& taken = json.at("snapshot");
  std::printf("snapshot %s: %s, %s, %s\n", printable(taken.at("name").get<std::string>()).c_str(),
              counted(taken.at("tables").size(), "table").c_str(),
              counted(taken.at("files").get<uint64_t>(), "file").c_str(),
              byte_size(taken.at("bytes").get<uint64_t>()).c_str());
  for (const Json& table : taken.at("tables"))
    if (const uint64_t damaged = table.value("damaged_files", uint64_t{0}); damaged > 0)
      std::fprintf(stderr, "damaged: %s of %s.%s, and so of the snapshot: a restore brings what can be read\n",
                   counted(damaged, "file").c_str(), printable(table.at("keyspace").get<std::string>()).c_str(),
                   printable(table.at("table").get<std::string>()).c_str());
}

int list(const SnapshotWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/snapshots"), work.admin.json,
                      work.names ? print_names : print_list);
}

int remove(const SnapshotWork& work) {
  const Json body = {{"name", *work.doomed}};
  const auto answer = ask_admin(work.admin.address, "DELETE", "/api/v1/snapshots", body.dump());
  return print_answer(answer, work.admin.json, [&](const Json& json) {
    std::printf("deleted the snapshot %s\n", printable(*work.doomed).c_str());
    for (const Json& address : json.value("left_on", Json::array()))
      std::fprintf(stderr, "%s does not answer, and still has it\n", printable(address.get<std::string>()).c_str());
  });
}

int take(const SnapshotWork& work) {
  if (work.target == "list") return wrong_usage("write `ringlet snapshot --list`");
  if (const Status whole = whole_name(work.target); !whole) return fail_with(whole.error());
  const auto [keyspace, table] = split_name(work.target);
  Json body = {{"name", work.name}, {"keyspace", keyspace}};
  if (!table.empty()) body["table"] = table;
  auto answer = ask_watched(work.admin, "/api/v1/snapshots", body.dump());
  if (!answer && answer.error().code == Errc::not_found && !work.target.empty())
    answer.error().detail += "; --name " + work.target + " gives a snapshot of everything this name";
  bool has_gaps = false;
  const auto print = [&](const Json& json) {
    print_taken(json);
    has_gaps = tell_of_gaps(json.at("snapshot"));
  };
  const int printed = print_answer(answer, work.admin.json, print);
  return has_gaps ? kFailed : printed;
}

int set_hours(const SnapshotWork& work) {
  const Json body = {{"auto_hours", *work.auto_hours}};
  const auto answer = ask_admin(work.admin.address, "POST", "/api/v1/snapshots", body.dump());
  return print_answer(answer, work.admin.json, [&](const Json&) {
    std::printf("what DROP and TRUNCATE take away is kept for %s\n", counted(*work.auto_hours, "hour").c_str());
  });
}

int run(const SnapshotWork& work) {
  if (work.auto_hours) return set_hours(work);
  if (work.list || work.names) return list(work);
  return work.doomed ? remove(work) : take(work);
}

}  // namespace

void add_snapshot(CommandLine& line) {
  Verb* command = line.add_verb(
      "snapshot", "keep what tables hold now, on all nodes of the ring, under a name, by hard links in snapshots/");
  auto work = std::make_shared<SnapshotWork>();
  command->add_option("table", &work->target, "KEYSPACE.TABLE or KEYSPACE; everything when left out")
      ->type_name("TABLE");
  command->add_option("--name", &work->name, "what it is called; the time when left out");
  auto* list_flag = command->add_flag("--list", work->list, "show what snapshots there are");
  command->add_flag("--names", work->names, "the names of those that there are, one a line");
  command->add_option("--delete", &work->doomed, "remove the snapshot of this name")
      ->excludes(list_flag)
      ->type_name("SNAPSHOT");
  command->add_option(
      "--auto-hours", &work->auto_hours,
      "how long snapshots are kept that DROP and TRUNCATE take, until the node starts again; 0: none is taken");
  add_admin_options(*command, work->admin);
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
