// ringlet backup: schedules and backups at a destination, and the incremental backups on the node's own disk.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/remote_backup.h"
#include "cli/commands/snapshot_watch.h"
#include "cli/shell/terminal/terminal.h"
#include "cli/sizes.h"
#include "cli/words/usage.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct BackupWork {
  AdminOptions admin;
  StoreOptions store;
  std::string action = "status", before, name, destination, every;
  uint64_t keep = 7;
};

// What a run is, in a word or two, and what there is to say of it; "": nothing.
std::pair<const char*, std::string> told_of(const Json& run) {
  if (run.contains("damage")) return {"CORRUPT", printable(run["damage"].get<std::string>())};
  if (run.at("kind") == "restore") return {"from a restore", ""};
  const Json& gap = run.at("gap_before");
  if (gap.is_null()) return {"", ""};
  const auto since_ms = gap.at("since_ms").get<int64_t>();
  if (since_ms == 0) return {"first run", ""};
  return {"GAP before it", "data flushed between " + utc_time(since_ms) +
                               " and the start of this run is missing: " + printable(gap.at("why").get<std::string>())};
}

void print_sentence(const std::string& text) { std::printf("%s\n", wrapped(text, terminal_width(), 2, 0).c_str()); }

void print_runs(const Json& runs) {
  std::vector<std::vector<std::string>> rows;
  std::vector<std::string> sentences;
  for (const Json& run : runs) {
    const std::string number = grouped(run.at("run").get<uint64_t>());
    const auto [word, sentence] = told_of(run);
    if (!sentence.empty()) sentences.push_back("run " + number + ": " + sentence);
    if (run.contains("damage"))
      rows.push_back({number, "", "", "", word});
    else
      rows.push_back({number, utc_time(run.at("began_ms").get<int64_t>()), grouped(run.at("files").get<uint64_t>()),
                      byte_size(run.at("bytes").get<uint64_t>()), word});
  }
  if (!rows.empty()) std::fputs(text_table({"run", "started at", "files", "bytes", ""}, rows).c_str(), stdout);
  for (const std::string& sentence : sentences) print_sentence(sentence);
}

void print_report(const Json& json) {
  const bool on = json.at("on").get<bool>(), linking = json.at("linking").get<bool>();
  if (linking)
    print_sentence("incremental backups are on and complete since " + utc_time(json.at("since_ms").get<int64_t>()));
  else if (on)
    print_sentence("incremental backups are ON, BUT FAILING: " + printable(json.at("why").get<std::string>()));
  else
    print_sentence("incremental backups are off");
  print_runs(json.at("runs"));
  if (json.at("files").get<uint64_t>() == 0) return;
  print_sentence(counted(json.at("files").get<uint64_t>(), "file") + ", " +
                 byte_size(json.at("bytes").get<uint64_t>()) + "; of these, " +
                 grouped(json.at("held_files").get<uint64_t>()) + " exist only as backups and use " +
                 byte_size(json.at("held_bytes").get<uint64_t>()) + " of disk space");
}

Result<std::string> ask(const BackupWork& work) {
  const auto& to = work.admin.address;
  if (work.action == "on" || work.action == "off")
    return ask_admin(to, "POST", "/api/v1/backups", Json{{"on", work.action == "on"}}.dump());
  if (work.action == "clear") {
    const Json body = work.before.empty() ? Json::object() : Json{{"before", work.before}};
    return ask_admin(to, "DELETE", "/api/v1/backups", body.dump());
  }
  if (work.action == "flush") {
    TRY(const auto flushed, ask_admin(to, "POST", "/api/v1/flush"));
  }
  return ask_admin(to, "GET", "/api/v1/backups");
}

void print_cleared(const Json& json) {
  std::printf("cleared %s of backups\n", counted(json.at("cleared_runs").get<uint64_t>(), "run").c_str());
}

bool names_backup(const std::string& action) { return action == "verify" || action == "delete"; }
bool needs_destination(const std::string& action) {
  return names_backup(action) || action == "list" || action == "schedule" || action == "unschedule";
}

int run_remote(const BackupWork& work) {
  const std::string& action = work.action;
  RemoteBackupCall call{work.admin, work.store, work.destination, "POST", "/" + action};
  Json body = Json::object();
  if (action == "list") return call_remote_backups(call, body, print_remote_list);
  if (action == "delete" || action == "unschedule") {
    call.method = "DELETE";
    call.route = action == "delete" ? "" : "/schedule";
  }
  if (names_backup(action)) return call_remote_backups(call, {{"name", work.name}}, print_remote_outcome);
  if (action == "schedule") {
    const auto every = parse_seconds(work.every);
    if (!every) return wrong_usage("backup schedule requires --every with a time such as 6h or 1d");
    body = {{"every_seconds", *every}, {"keep", work.keep}};
  }
  return call_remote_backups(call, body, print_remote_status);
}

// A node of an older release has no remote backups.
int show_both(const BackupWork& work) {
  const auto local = ask(work);
  const auto remote = local ? ask_admin(work.admin.address, "GET", "/api/v1/remote-backups") : local;
  Json both = Json::parse(local.value_or(""), nullptr, false);
  if (!remote || !both.is_object()) return print_answer(local, work.admin.json, print_report);
  both["remote"] = Json::parse(*remote, nullptr, false);
  return print_answer(both.dump(2) + "\n", work.admin.json, [](const Json& json) {
    print_report(json);
    print_remote_status(json.at("remote"));
  });
}

bool is_in_ring(const BackupWork& work) {
  const Json ring = Json::parse(ask_admin(work.admin.address, "GET", "/api/v1/ring").value_or(""), nullptr, false);
  return ring.is_object() && ring.contains("nodes") && ring.at("nodes").size() > 1;
}

int switch_increments(const BackupWork& work) {
  return print_answer(ask(work), work.admin.json, [&work](const Json& json) {
    print_report(json);
    if (is_in_ring(work))
      print_sentence("this affects only this node: run `ringlet backup " + work.action + "` on every node of the ring");
  });
}

int run(const BackupWork& work) {
  if (needs_destination(work.action) || work.action == "cancel") return run_remote(work);
  if (work.action == "status") return show_both(work);
  if (work.action == "on" || work.action == "off") return switch_increments(work);
  return print_answer(ask(work), work.admin.json, work.action == "clear" ? print_cleared : print_report);
}

}  // namespace

void add_backup(CommandLine& line) {
  Verb* command = line.add_verb(
      "backup",
      "schedule, list and verify backups in a directory or S3, or manage incremental backups on the node's own disk");
  auto work = std::make_shared<BackupWork>();
  command
      ->add_option("action", &work->action,
                   "status: show schedules, the running job and incremental backups; schedule, unschedule: set or "
                   "remove the schedule of a destination; list, verify, delete: backups at a destination; cancel: end "
                   "the running job. For incremental backups: on, off; flush: flush memtables so that their data is "
                   "backed up too; clear: delete them")
      ->preset("status")
      ->one_of(
          {"status", "on", "off", "flush", "clear", "schedule", "unschedule", "list", "verify", "delete", "cancel"});
  command->add_option("name", &work->name, "for verify and delete: name of the backup")->type_name("NAME");
  command
      ->add_option("--to", &work->destination,
                   "for schedule and unschedule: a directory on the nodes, or s3://BUCKET/PREFIX")
      ->type_name("DEST");
  command->add_option("--from", &work->destination, "for list, verify and delete: the same")->type_name("DEST");
  command->add_option("--every", &work->every, "for schedule: time between backups, such as 6h or 1d")
      ->type_name("TIME");
  const Argument* keep = command->add_option("--keep", &work->keep, "for schedule: number of complete backups to keep");
  add_store_options(*command, work->store);
  add_key_option(*command, work->store);
  command->add_option("--before", &work->before, "for clear: delete only the backups made before this snapshot")
      ->type_name("SNAPSHOT");
  add_admin_options(*command, work->admin);
  command->checks([work, keep]() -> Status {
    const std::string action = "backup " + work->action;
    if (needs_destination(work->action) && work->destination.empty())
      return fail(Errc::config, action + " requires " + (action.ends_with("schedule") ? "--to" : "--from") + " DEST");
    if (!needs_destination(work->action) && (!work->destination.empty() || work->store.is_used()))
      return fail(Errc::config, action + " takes no destination; to back up now, use `ringlet snapshot --to DEST`");
    if (names_backup(work->action) == work->name.empty())
      return fail(Errc::config, action + (work->name.empty() ? " requires the name of a backup" : " takes no name"));
    if (work->action != "schedule" && (!work->every.empty() || keep->is_given()))
      return fail(Errc::config, "--every and --keep can only be used with schedule");
    if (!work->before.empty() && work->action != "clear")
      return fail(Errc::config, "--before can only be used with clear");
    return {};
  });
  command->add_examples(
      {{"ringlet backup schedule --to s3://plant/backups --every 1d --keep 7 --key-file backup.key",
        "back up daily, encrypted, and keep a week"},
       {"ringlet backup verify monday --from /mnt/usb/backups", "read and check every byte of a backup"}});
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
