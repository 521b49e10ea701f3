// ringlet snapshot: take one while the node serves, list them, delete one.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/remote_backup.h"
#include "cli/commands/snapshot_watch.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct SnapshotWork {
  AdminOptions admin;
  StoreOptions store;
  const Verb* verb = nullptr;
  std::string action = "add", target, name;
  std::optional<std::string> to;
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
  std::vector<std::string> row = {name, "corrupt", "", "", ""};
  if (!line.contains("damage"))
    row = {name, utc_time(line.at("taken_ms").get<int64_t>()), grouped(line.at("tables").size()),
           grouped(line.at("files").get<uint64_t>()), byte_size(line.at("bytes").get<uint64_t>())};
  if (of_ring) row.push_back(whole_on(line));
  return row;
}

// Which nodes lack it, and why.
bool tell_of_gaps(const Json& line) {
  bool any = line.contains("missing");
  for (const Json& gap : line.value("missing", Json::array()))
    std::fprintf(stderr, "the snapshot %s lacks %s\n", printable(line.at("name").get<std::string>()).c_str(),
                 printable(gap.get<std::string>()).c_str());
  if (!line.contains("nodes")) return any;
  for (const Json& node : line["nodes"]) {
    const std::string state = node.at("state"), address = node.at("address");
    if (state == "whole") continue;
    any = true;
    std::string why = node.value("why", "");
    if (!why.empty()) why = ": " + printable(why);
    if (state == "silent") why = ", which did not respond" + why;
    std::fprintf(stderr, "the snapshot %s %s on %s%s\n", printable(line.at("name").get<std::string>()).c_str(),
                 state == "silent"    ? "may be missing"
                 : state == "damaged" ? "is corrupt"
                                      : "is missing",
                 printable(address).c_str(), why.c_str());
  }
  return any;
}

std::string backups_line(const Json& backups) {
  const bool on = backups.at("on").get<bool>(), linking = backups.at("linking").get<bool>();
  const auto since_ms = backups.at("since_ms").get<int64_t>();
  std::string text = linking ? "complete" : on ? "ON, BUT FAILING" : "off";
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
  if (of_ring) head.emplace_back("complete on");
  std::fputs(text_table(head, rows).c_str(), stdout);
  std::printf("%s\n", backups_line(json.at("backups")).c_str());
  for (const Json& line : snapshots) tell_of_gaps(line);
  for (const Json& line : snapshots)
    if (line.contains("damage"))
      std::fprintf(stderr, "corrupt: %s\n", printable(line["damage"].get<std::string>()).c_str());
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
      std::fprintf(stderr,
                   "corrupt or still healing: %s of %s.%s, also in the snapshot; `ringlet restore --incomplete` "
                   "restores what is readable\n",
                   counted(damaged, "file").c_str(), printable(table.at("keyspace").get<std::string>()).c_str(),
                   printable(table.at("table").get<std::string>()).c_str());
}

int list(const SnapshotWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/snapshots"), work.admin.json,
                      work.names ? print_names : print_list);
}

int remove(const SnapshotWork& work) {
  const std::string name = work.doomed.value_or(work.target);
  const Json body = {{"name", name}};
  const auto answer = ask_admin(work.admin.address, "DELETE", "/api/v1/snapshots", body.dump());
  return print_answer(answer, work.admin.json, [&](const Json& json) {
    std::printf("deleted the snapshot %s\n", printable(name).c_str());
    for (const Json& address : json.value("left_on", Json::array()))
      std::fprintf(stderr, "%s did not respond and still has the snapshot; repeat the command when it is back\n",
                   printable(address.get<std::string>()).c_str());
  });
}

int take(const SnapshotWork& work) {
  const auto request = snapshot_request(work.name, work.target);
  if (!request) return fail_with(request.error());
  const Json& body = *request;
  if (work.to) return call_remote_backups({work.admin, work.store, *work.to}, body, print_remote_outcome);
  auto answer = ask_watched(work.admin, "/api/v1/snapshots", body.dump());
  if (!answer && answer.error().code == Errc::not_found && !work.target.empty())
    answer.error().detail += "; use --name " + work.target + " to take a snapshot of all tables under that name";
  bool has_gaps = false;
  const auto print = [&](const Json& json) {
    print_taken(json);
    has_gaps = tell_of_gaps(json.at("snapshot"));
    if (has_gaps)
      std::fputs("the snapshot is incomplete; when every node is up and healthy, take another one under a new name\n",
                 stderr);
  };
  const int printed = print_answer(answer, work.admin.json, print);
  return has_gaps ? kFailed : printed;
}

int set_hours(const SnapshotWork& work) {
  const Json body = {{"auto_hours", *work.auto_hours}};
  const auto answer = ask_admin(work.admin.address, "POST", "/api/v1/snapshots", body.dump());
  return print_answer(answer, work.admin.json, [&](const Json&) {
    std::printf("automatic snapshots taken by DROP and TRUNCATE are retained for %s\n",
                counted(*work.auto_hours, "hour").c_str());
  });
}

// Without an action, flags say what to do.
int run_by_flags(const SnapshotWork& work) {
  if (work.auto_hours) return set_hours(work);
  if (work.list || work.names) return list(work);
  return work.doomed ? remove(work) : take(work);
}

// `snapshot KEYSPACE` is older than the actions, so a keyspace with the name of an action takes precedence over it.
int run_unless_keyspace(const SnapshotWork& work, int (*action)(const SnapshotWork&)) {
  if (!work.verb->names_action() || (work.list && work.target.empty())) return run_by_flags(work);
  const auto tables = work.target.empty() ? ask_admin(work.admin.address, "GET", "/api/v1/tables").value_or("") : "";
  const Json json = Json::parse(tables, nullptr, false);
  for (const Json& table : json.is_object() ? json.value("tables", Json::array()) : Json::array()) {
    if (table.value("keyspace", "") != work.action) continue;
    if (has_operator())
      std::fprintf(stderr, "warning: '%s' is read as the keyspace of that name; see `ringlet help snapshot --all`\n",
                   work.action.c_str());
    SnapshotWork of_keyspace = work;
    of_keyspace.target = work.action;
    return run_by_flags(of_keyspace);
  }
  const Status valid = work.verb->check_action();
  return valid ? action(work) : fail_with(valid.error());
}

template <int (*Run)(const SnapshotWork&)>
int unless_keyspace(const SnapshotWork& work) {
  return run_unless_keyspace(work, Run);
}

}  // namespace

void add_snapshot(CommandLine& line) {
  Verb* command =
      line.add_verb("snapshot", "take, list or delete snapshots on all nodes of the ring (hard links in snapshots/)");
  auto work = std::make_shared<SnapshotWork>();
  command
      ->add_option("table", &work->target, "KEYSPACE.TABLE or KEYSPACE (default: all tables); for remove, the snapshot")
      ->type_name("TABLE");
  command->add_option("--name", &work->name, "name of the snapshot (default: the current time)");
  auto* list_flag = command->add_flag("--list", work->list, "list the snapshots");
  command->add_flag("--names", work->names, "print only the snapshot names, one per line");
  command->add_option("--delete", &work->doomed, "delete the snapshot with this name")
      ->excludes(list_flag)
      ->type_name("SNAPSHOT");
  command->add_option("--auto-hours", &work->auto_hours,
                      "hours to retain automatic snapshots, such as those of DROP and TRUNCATE, until the node "
                      "restarts; 0 disables them");
  command
      ->add_option("--to", &work->to,
                   "back up to this directory on the nodes or to s3://BUCKET/PREFIX, uploading only new files")
      ->type_name("DEST");
  add_store_options(*command, work->store);
  add_key_option(*command, work->store);
  add_admin_options(*command, work->admin);
  for (const std::string& flag : split_list(std::string("--list --delete --to --key-file ") + kStoreFlags, ' '))
    command->find(flag)->group(kOlderFlags);
  work->verb = command;
  command->allow_ambiguity();
  command->checks([work]() -> Status {
    if (work->to == "") return fail(Errc::config, "--to requires a directory or s3://BUCKET/PREFIX");
    if (work->to && (work->list || work->names || work->doomed || work->auto_hours))
      return fail(Errc::config,
                  "--to only takes a backup: use `ringlet backup list --from DEST` or `ringlet backup remove NAME "
                  "--from DEST`");
    if (!work->to && work->store.is_used())
      return fail(Errc::config, "the flags for a store and --key-file require --to DEST");
    return {};
  });
  command->add_actions(
      work, {{"list", "[--names]", "list the snapshots", unless_keyspace<list>},
             {"add", "[TABLE --name]", "take a snapshot", unless_keyspace<take>},
             {"set", "--auto-hours", "change how long automatic snapshots are retained", unless_keyspace<set_hours>},
             {"remove", "SNAPSHOT", "delete a snapshot", unless_keyspace<remove>}});
}

}  // namespace ringlet::cli
