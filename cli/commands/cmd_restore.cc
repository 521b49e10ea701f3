// ringlet restore: bring back what a snapshot holds.
#include <unistd.h>

#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/answer.h"
#include "cli/commands/remote_backup.h"
#include "cli/commands/snapshot_watch.h"
#include "cli/shell/terminal/terminal.h"
#include "cli/words/usage.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/snapshot/restore_until.h"

namespace ringlet::cli {
namespace {

struct RestoreWork {
  AdminOptions admin;
  StoreOptions store;
  std::string name, target, as;
  std::optional<std::string> from, until;
  bool without_roles = false, without_uplinks = false, accepts_loss = false, takes_over = false;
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
  std::printf(
      "  newer tombstones hide %s of the snapshot; use --replace to reset the table to the snapshot's contents\n",
      counted(hidden, "row").c_str());
}

void print_restored(const Json& json) {
  for (const Json& t : json.at("restored")) print_table(t);
  if (json.contains("kept")) {
    const Json& kept = json.at("kept");
    std::printf("the previous contents are retained for %s; to undo: ringlet restore --replace %s\n",
                counted(kept.at("hours").get<uint64_t>(), "hour").c_str(),
                printable(kept.at("snapshot").get<std::string>()).c_str());
  }
  if (json.contains("waits_for"))
    for (const Json& address : json["waits_for"])
      std::printf("%s is down; it will restore its part automatically when it is back\n",
                  printable(address.get<std::string>()).c_str());
  print_notes(json, "left_out", "skipped: ");
  print_notes(json, "missing", "MISSING: ");
  if (json.contains("through_ms"))
    std::printf("with backups up to %s\n", utc_time(json.at("through_ms").get<int64_t>()).c_str());
  print_remote_notes(json);
  std::printf("done in %s\n", time_span(json.at("seconds").get<double>()).c_str());
}

// What to type instead of a path such as usb/monday.
std::string advice_for_path(const std::string& given) {
  const std::string path = given.substr(0, given.find_last_not_of('/') + 1);
  const size_t slash = path.rfind('/');
  const std::string name = path.substr(slash + 1);
  std::string parent = slash == std::string::npos ? "." : path.substr(0, std::max<size_t>(slash, 1));
  if (access((path + "/manifest").c_str(), F_OK) == 0)
    return "copy the snapshot's directory into snapshots/ in the node's data directory, then run `ringlet restore " +
           name + "`";
  if (parent.ends_with("/backups") && access((parent + "/../nodes").c_str(), F_OK) == 0)
    parent.erase(parent.rfind('/'));
  return "for a backup made with `snapshot --to`, run `ringlet restore " + name + " --from " + parent +
         "`; for a copied snapshot, copy the snapshot's directory into snapshots/ in the node's data directory, then "
         "restore it by name";
}

int run(const RestoreWork& work) {
  if (work.name.contains('/')) {
    const std::string path = without_secrets(work.name);
    return fail_with({Errc::invalid,
                      "'" + path + "' is a path, but restore takes the name of a snapshot: " + advice_for_path(path),
                      {}});
  }
  for (const std::string& name : {work.target, work.as})
    if (const Status whole = whole_name(name); !whole) return fail_with(whole.error());
  Json body = names_json(work.target);
  body["name"] = work.name;
  if (!work.as.empty()) body["as"] = names_json(work.as);
  if (work.backups) body["backups"] = true;
  if (work.incomplete) body["incomplete"] = true;
  if (work.undo_losses) body["undo_losses"] = true;
  if (work.replace) body["replace"] = true;
  if (work.accepts_loss) body["accept_data_loss"] = true;
  if (work.takes_over) body["take_over"] = true;
  if (work.until) body["until"] = *work.until;
  if (work.without_roles) body["roles"] = false;
  if (work.without_uplinks) body["uplinks"] = false;
  if (work.from)
    return call_remote_backups({work.admin, work.store, *work.from, "POST", "/restore"}, body, print_restored);
  return print_answer(ask_watched(work.admin, "/api/v1/restore", body.dump()), work.admin.json, print_restored);
}

}  // namespace

void add_restore(CommandLine& line) {
  Verb* command =
      line.add_verb("restore", "restore a snapshot on all nodes of the ring, merging it with the current data");
  auto work = std::make_shared<RestoreWork>();
  command->add_option("snapshot", &work->name, "name of the snapshot")->required()->type_name("SNAPSHOT");
  command->add_option("table", &work->target, "KEYSPACE.TABLE or KEYSPACE (default: everything in the snapshot)")
      ->type_name("TABLE");
  command->add_option("--as", &work->as, "restore the named table into this KEYSPACE.TABLE");
  command->add_flag("--replace", work->replace,
                    "replace the current data instead of merging, so that newer tombstones hide nothing; the current "
                    "data is saved in a snapshot first");
  command
      ->add_option("--until", &work->until,
                   "with --as or --replace: ignore writes and deletions after this time, such as '2026-01-05 14:30' in "
                   "UTC; the snapshot must be older")
      ->type_name("TIME");
  auto* backups = command->add_flag("--with-backups", work->backups,
                                    "also restore the incremental backups made after the snapshot");
  command->add_flag("--incomplete", work->incomplete,
                    "restore what is readable even if files are corrupt, backups are missing, or the table's retention "
                    "removes the oldest rows");
  command
      ->add_flag("--undo-losses", work->undo_losses,
                 "with --with-backups: also restore data that TRUNCATE or DROP removed after the snapshot")
      ->needs(backups);
  auto* from = command
                   ->add_option("--from", &work->from,
                                "restore a backup from this directory on the nodes or from s3://BUCKET/PREFIX")
                   ->type_name("DEST")
                   ->excludes(backups);
  command->add_flag("--accept-data-loss", work->accepts_loss,
                    "with --replace: go ahead although the part of a node is missing");
  command
      ->add_flag(
          "--take-over", work->takes_over,
          "with --from: replace the dead box that wrote the backup, with its MQTT port, alerts, backup schedule and CA")
      ->needs(from);
  command->add_flag("--without-roles", work->without_roles, "with --from: restore no roles or grants")->needs(from);
  command->add_flag("--without-uplinks", work->without_uplinks, "with --from: restore no uplinks")->needs(from);
  add_store_options(*command, work->store);
  add_key_option(*command, work->store);
  add_admin_options(*command, work->admin);
  command->checks([work]() -> Status {
    if (work->from == "") return fail(Errc::config, "--from requires a directory or s3://BUCKET/PREFIX");
    if (!work->from && work->store.is_used())
      return fail(Errc::config, "the flags for a store and --key-file require --from DEST");
    if (!work->until) return {};
    if (const auto until = parse_until(*work->until); !until) return fail(Errc::config, until.error().detail);
    if (work->as.empty() && !work->replace)
      return fail(
          Errc::config,
          "--until requires --as or --replace: in a merge, the table's later writes and deletions would still win");
    return {};
  });
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
