// ringlet backup: incremental backups: are they made, what is there, switch them, flush into them, clear them.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/snapshot_watch.h"
#include "cli/shell/terminal/terminal.h"
#include "cli/words/usage.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

struct BackupWork {
  AdminOptions admin;
  std::string action, before;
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

int run(const BackupWork& work) {
  return print_answer(ask(work), work.admin.json, work.action == "clear" ? print_cleared : print_report);
}

}  // namespace

void add_backup(CommandLine& line) {
  Verb* command = line.add_verb("backup", "manage incremental backups (a hard link in backups/ to every new sstable)");
  auto work = std::make_shared<BackupWork>();
  command
      ->add_option("action", &work->action,
                   "status: list the backups and any gaps; on, off: enable or disable them; flush: flush memtables so "
                   "that their data is backed up too; clear: delete backups")
      ->preset("status")
      ->one_of({"status", "on", "off", "flush", "clear"});
  command->add_option("--before", &work->before, "for clear: delete only the backups made before this snapshot")
      ->type_name("SNAPSHOT");
  add_admin_options(*command, work->admin);
  command->checks([work]() -> Status {
    if (!work->before.empty() && work->action != "clear")
      return fail(Errc::config, "--before can only be used with clear");
    return {};
  });
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
