// ringlet restore: bring back what a snapshot holds.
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

struct RestoreWork {
  AdminOptions admin;
  std::string name, target, as;
  bool backups = false, incomplete = false, undo_losses = false, replace = false;
};

void print_notes(const Json& json, const char* name, const char* before) {
  if (!json.contains(name)) return;
  for (const Json& note : json.at(name))
    std::printf("%s\n", wrapped(before + printable(note.get<std::string>()), terminal_width(), 2, 0).c_str());
}

Json names_json(const std::string& full) {
  const auto [keyspace, table] = split_name(full);
  Json json = {{"keyspace", keyspace}};
  if (!table.empty()) json["table"] = table;
  return json;
}

void print_table(const Json& t) {
  const std::string name =
      printable(t.at("keyspace").get<std::string>()) + "." + printable(t.at("table").get<std::string>());
  std::printf("restored %s: %s, %s\n", name.c_str(), counted(t.at("files").get<uint64_t>(), "file").c_str(),
              byte_size(t.at("bytes").get<uint64_t>()).c_str());
  const uint64_t hidden = t.value("hidden_rows", uint64_t{0});
  if (hidden == 0) return;
  std::printf("  newer deletions hide %s of them: --replace makes the table what the snapshot held\n",
              counted(hidden, "row").c_str());
}

void print_restored(const Json& json) {
  for (const Json& t : json.at("restored")) print_table(t);
  if (json.contains("kept")) {
    const Json& kept = json.at("kept");
    std::printf("what was there before is kept for %s: ringlet restore --replace %s\n",
                counted(kept.at("hours").get<uint64_t>(), "hour").c_str(),
                printable(kept.at("snapshot").get<std::string>()).c_str());
  }
  if (json.contains("waits_for"))
    for (const Json& address : json["waits_for"])
      std::printf("%s is away: its part follows by itself when it is back\n",
                  printable(address.get<std::string>()).c_str());
  print_notes(json, "left_out", "left out: ");
  print_notes(json, "missing", "MISSING: ");
  if (json.contains("through_ms"))
    std::printf("with backups up to %s\n", utc_time(json.at("through_ms").get<int64_t>()).c_str());
  std::printf("done in %s\n", time_span(json.at("seconds").get<double>()).c_str());
}

int run(const RestoreWork& work) {
  for (const std::string& name : {work.target, work.as})
    if (const Status whole = whole_name(name); !whole) return fail_with(whole.error());
  Json body = names_json(work.target);
  body["name"] = work.name;
  if (!work.as.empty()) body["as"] = names_json(work.as);
  if (work.backups) body["backups"] = true;
  if (work.incomplete) body["incomplete"] = true;
  if (work.undo_losses) body["undo_losses"] = true;
  if (work.replace) body["replace"] = true;
  return print_answer(ask_watched(work.admin, "/api/v1/restore", body.dump()), work.admin.json, print_restored);
}

}  // namespace

void add_restore(CommandLine& line) {
  Verb* command =
      line.add_verb("restore", "bring back what a snapshot holds, on all nodes of the ring, beside what is there");
  auto work = std::make_shared<RestoreWork>();
  command->add_option("snapshot", &work->name, "its name")->required()->type_name("SNAPSHOT");
  command->add_option("table", &work->target, "KEYSPACE.TABLE or KEYSPACE; everything in it when left out")
      ->type_name("TABLE");
  command->add_option("--as", &work->as, "KEYSPACE.TABLE: the table that the one named goes into");
  command->add_flag(
      "--replace", work->replace,
      "instead of what the tables hold, which goes to a snapshot first: newer deletions hide nothing then");
  auto* backups = command->add_flag("--with-backups", work->backups, "with the incremental backups made since it");
  command->add_flag("--incomplete", work->incomplete,
                    "all that can be read, though files are damaged or some of those backups are missing");
  command->add_flag("--undo-losses", work->undo_losses, "with what TRUNCATE and DROP took away since")->needs(backups);
  add_admin_options(*command, work->admin);
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
