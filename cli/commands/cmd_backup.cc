// ringlet backup: schedules and backups at a destination, and the incremental backups on the node's own disk.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/remote_backup.h"
#include "cli/commands/rule_flags.h"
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
  std::string action = "status", before, what, name, destination;
  RuleFlags schedule;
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

Result<std::string> ask(const BackupWork& work) { return ask_admin(work.admin.address, "GET", "/api/v1/backups"); }

void print_cleared(const Json& json) {
  std::printf("cleared %s of backups\n", counted(json.at("cleared_runs").get<uint64_t>(), "run").c_str());
}

int clear_increments(const BackupWork& work) {
  const Json body = work.before.empty() ? Json::object() : Json{{"before", work.before}};
  return print_answer(ask_admin(work.admin.address, "DELETE", "/api/v1/backups", body.dump()), work.admin.json,
                      print_cleared);
}

int flush_increments(const BackupWork& work) {
  const auto flushed = ask_admin(work.admin.address, "POST", "/api/v1/flush");
  return print_answer(flushed ? ask(work) : flushed, work.admin.json, print_report);
}

int call(const BackupWork& work, const char* method, const char* route, void (*print)(const Json&),
         Json body = Json::object()) {
  return call_remote_backups({work.admin, work.store, work.destination, method, route}, std::move(body), print);
}

int back_up(const BackupWork& work) {
  const auto body = snapshot_request(work.name, work.what);
  return body ? call(work, "POST", "", print_remote_outcome, *body) : fail_with(body.error());
}

// Without --from, the only schedule supplies the destination, its account and its key.
int read_backups(BackupWork work, const char* route, void (*print)(const Json&), Json body) {
  if (!work.destination.empty()) return call(work, "POST", route, print, std::move(body));
  const auto status = ask_admin(work.admin.address, "GET", "/api/v1/remote-backups");
  if (!status) return fail_with(status.error());
  const Json json = Json::parse(*status, nullptr, false);
  const Json schedules = json.is_object() ? json.value("schedules", Json::array()) : Json::array();
  if (schedules.size() != 1)
    return wrong_usage("backup " + work.action + " requires --from, because the node has " +
                       (schedules.empty() ? "no backup schedule" : "several backup schedules"));
  work.destination = schedules[0].value("destination", "");
  body["scheduled"] = true;
  return call(work, "POST", route, print, std::move(body));
}

int list(const BackupWork& work) { return read_backups(work, "/list", print_remote_list, Json::object()); }
int verify(const BackupWork& work) {
  return read_backups(work, "/verify", print_remote_outcome, {{"name", work.what}});
}
int remove(const BackupWork& work) { return call(work, "DELETE", "", print_remote_outcome, {{"name", work.what}}); }
int cancel(const BackupWork& work) { return call(work, "POST", "/cancel", print_remote_status); }
int unschedule(const BackupWork& work) { return call(work, "DELETE", "/schedule", print_remote_status); }

int schedule(const BackupWork& work) {
  Result<Json> body = work.schedule.body();
  if (body && !body->contains("every_seconds")) {
    if (work.schedule.text("--at").empty())
      return wrong_usage("backup schedule add requires --every, such as 6h, or --at, such as 02:00");
    (*body)["every_seconds"] = 86400;
  }
  if (!body) return wrong_usage(body.error().detail);
  const auto print_added = [&work](const Json& json) {
    const auto address = store_address(work.destination, work.store);
    const std::string url = address ? address->url : "";
    Json added = only_entries(json, "schedules", {{"destination", url}});
    for (const char* job : {"running", "last"})
      if (added.at(job).is_object() && added.at(job).value("destination", "") != url) added[job] = nullptr;
    print_remote_status(added.at("schedules").empty() ? json : added);
  };
  return call_remote_backups({work.admin, work.store, work.destination, "POST", "/schedule"}, *body, print_added);
}

int list_schedules(const BackupWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/remote-backups"), work.admin.json,
                      print_remote_status);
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
  const auto answer =
      ask_admin(work.admin.address, "POST", "/api/v1/backups", Json{{"on", work.action == "on"}}.dump());
  return print_answer(answer, work.admin.json, [&work](const Json& json) {
    print_report(json);
    if (is_in_ring(work))
      print_sentence("this affects only this node: run `ringlet backup " + work.action + "` on every node of the ring");
  });
}

}  // namespace

void add_backup(CommandLine& line) {
  Verb* command = line.add_verb("backup",
                                "take, schedule, list and verify backups in a directory or S3, or manage incremental "
                                "backups on the node's own disk");
  auto work = std::make_shared<BackupWork>();
  command
      ->add_option("name", &work->what,
                   "KEYSPACE.TABLE or KEYSPACE (default: all tables); for verify and remove, NAME is the backup")
      ->type_name("TABLE");
  command->add_option("--name", &work->name, "name of the backup (default: the current time)")->type_name("NAME");
  command->add_option("--to", &work->destination, "a directory on the nodes, or s3://BUCKET/PREFIX")->type_name("DEST");
  command
      ->add_option("--from", &work->destination,
                   "the directory or s3://BUCKET/PREFIX that holds the backups (default for list and verify: that of "
                   "the only schedule)")
      ->type_name("DEST");
  work->schedule.add_to(*command, http::backup_schedule_kind());
  add_store_options(*command, work->store);
  add_key_option(*command, work->store);
  command->add_option("--before", &work->before, "delete only the backups made before this snapshot")
      ->type_name("SNAPSHOT");
  add_admin_options(*command, work->admin);
  const std::string store = std::string(kStoreFlags) + " --key-file";
  command->add_examples(
      {{"ringlet backup now --to /mnt/usb/backups", "back up all tables"},
       {"ringlet backup schedule add --to s3://plant/backups --at 02:00 --time-zone Europe/Berlin --key-file "
        "backup.key",
        "back up every night, encrypted, and keep a week"},
       {"ringlet backup verify monday --from /mnt/usb/backups", "read and check every byte of a backup"}});
  command->add_actions(
      work,
      {{"status", "", "show schedules, the running job and incremental backups", show_both},
       {"now", "--to [TABLE --name " + store + "]", "take a backup, uploading only new files", back_up, "add"},
       {"list", "[--from " + store + "]", "list the backups at a destination", list},
       {"verify", "NAME [--from " + store + "]", "read and check every byte of a backup", verify},
       {"remove", "NAME --from [" + store + "]", "delete a backup", remove, "delete"},
       {"cancel", "", "end the running job, or else the commands that wait for a destination", cancel},
       {"schedule list", "", "list the schedules", list_schedules},
       {"schedule add", "--to [" + work->schedule.names() + " " + store + "]",
        "back up regularly, replacing any schedule of that destination", schedule, "schedule,schedule set"},
       {"schedule remove", "--to [" + store + "]", "remove a schedule, leaving its backups", unschedule, "unschedule"},
       {"on", "", "start incremental backups on the node's own disk", switch_increments},
       {"off", "", "stop incremental backups", switch_increments},
       {"flush", "", "flush memtables, so that incremental backups hold their data too", flush_increments},
       {"clear", "[--before]", "delete incremental backups", clear_increments}});
}

}  // namespace ringlet::cli
