// ringlet status: the node as a whole. Exit code 0: it is healthy; 1: it is not, could not be asked, or a peer's fault endangers rows.
#include <cstdio>

#include "cli/client/node_connection.h"
#include "cli/client/task_lines.h"
#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/commands/ring_finalize.h"
#include "cli/commands/ring_health.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

void line(const char* name, const std::string& value) { std::printf("%-12s %s\n", name, printable(value).c_str()); }

uint64_t number(const Json& json, const char* name) { return json.value(name, uint64_t{0}); }

// What it writes to flash for what users wrote, and how that stands to the daily budget.
void print_flash(const Json& flash) {
  const Json &each = flash.at("per_user_byte"), &day = flash.at("last_day");
  const uint64_t budget = number(flash, "write_budget"), held = number(flash, "compactions_held");
  std::string text = byte_size(number(day, "total")) + " written in the last day";
  if (budget > 0) {
    text += " of " + byte_size(budget);
    if (flash.at("over_budget").get<bool>()) text += ": over budget";
    if (held > 0) text += ", compaction postponed for " + counted(held, "table");
  }
  line("flash", text);
  if (number(flash, "user_bytes") < 1u << 20) return;  // a share of next to nothing says nothing
  text.clear();
  for (const auto& [cause, value] : each.items()) {
    char share[32];
    std::snprintf(share, sizeof share, " %.2f", value.get<double>());
    text += (text.empty() ? "" : ", ") + cause + share;
  }
  line("  per byte", text + " (bytes written to disk per byte written by clients)");
}

void print_storage(const Json& status) {
  const Json& memory = status.at("memory");
  line("memory", byte_size(number(memory, "resident_bytes")) + " of " + byte_size(number(memory, "limit_bytes")) +
                     " (memtables " + byte_size(number(memory, "memtable_bytes")) + ", block cache " +
                     byte_size(number(memory, "cache_bytes")) + ")");
  const Json& log = status.at("log");
  line("commit log", byte_size(number(log, "live_bytes")) + " in " + counted(number(log, "segments"), "segment") +
                         ", " + counted(number(log, "records"), "record") + ", " +
                         counted(number(log, "syncs"), "sync"));
  const Json& engine = status.at("engine");
  line("engine", counted(number(engine, "writes"), "write") + ", " + counted(number(engine, "reads"), "read") + ", " +
                     grouped(number(engine, "flushes")) + " flushed, " +
                     counted(number(engine, "compactions"), "compaction") + " (" +
                     grouped(number(engine, "pending_compactions")) + " pending)");
  print_flash(status.at("flash"));
  const Json& disk = status.at("disk");
  line("disk", disk.contains("error")
                   ? disk.at("error").get<std::string>()
                   : byte_size(number(disk, "free_bytes")) + " free of " + byte_size(number(disk, "total_bytes")));
}

// The verdict first: it is what most people ask for.
void print_health(const Json& health, const Json& status) {
  const Json& findings = health.at("findings");
  const auto text = [](const Json& finding, const char* name) {
    return printable(finding.at(name).get<std::string>());
  };
  const std::string worst = findings.empty() ? "note" : text(findings.front(), "level");
  std::puts(worst == "bad"                ? "The node is unhealthy."
            : has_endangered_rows(status) ? "The ring is unhealthy."
            : worst == "warn"             ? "The node is healthy, but needs attention."
            : has_troubled_peer(status)   ? "The node is healthy, but another node needs attention."
                                          : "The node is healthy.");
  for (const Json& finding : findings) {
    std::printf("%s\n  %s\n  %s\n", text(finding, "title").c_str(), text(finding, "means").c_str(),
                text(finding, "todo").c_str());
    if (!finding.contains("manual")) continue;  // from an older node
    std::string topic = text(finding, "manual");
    if (const size_t at = topic.find(".md#"); at != std::string::npos) topic.replace(at, 4, " ");
    std::printf("  See `ringlet manual %s`.\n", topic.c_str());
  }
  std::printf("\n");
}

// Release 49c4b78 has no health check, so its problems are read from the statistics.
void print_problems_without_health(const Json& status) {
  std::puts("The node runs a release without health checks.");
  if (status.at("disk").value("full", false)) std::puts("Its disk is full, so it rejects writes.");
  if (number(status.at("engine"), "damaged_sstables") > 0) std::puts("It has corrupt sstables: run `ringlet scrub`.");
  if (!status.at("log").at("replay").at("holes").empty()) std::puts("Its commit log was corrupt at the last start.");
  if (const Json& backups = status.at("backups"); backups.value("on", false) && !backups.value("linking", false))
    std::puts("Its incremental backups are failing: see `ringlet backup`.");
  std::puts("");
}

void print_work(const Json& work) {
  if (work.is_null()) return;
  line("running", printable(work.at("what").get<std::string>()) + ", " + grouped(number(work, "tables_done")) + " of " +
                      grouped(number(work, "tables")) + " tables done");
}

void print_compaction(const CompactionView& view) {
  const uint64_t rate = view.bytes_per_second;
  line("compaction", rate == 0 ? "no rate limit" : "at most " + byte_size(rate) + " per second");
  for (const std::string& task : view.tasks) line("  now", task);
}

void print_status(const Json& status) {
  if (status.contains("health"))
    print_health(status.at("health"), status);
  else
    print_problems_without_health(status);
  print_peer_findings(status);
  if (status.contains("format") && status.at("format").at("pending") == true) {
    print_format(status);
    std::printf("\n");
  }
  const Json& node = status.at("node");
  line("node", node.at("name").get<std::string>() + " (" + node.at("host_id").get<std::string>() + ")");
  line("cluster", node.at("cluster").get<std::string>() + ", " + node.at("data_center").get<std::string>() + "/" +
                      node.at("rack").get<std::string>());
  const std::string format =
      status.contains("format") ? ", format version " + status.at("format").at("active").dump() : "";
  line("version", status.at("version").get<std::string>() + format);
  line("up", time_span(static_cast<double>(number(status, "uptime_seconds"))));
  line("shards", grouped(number(status, "shards")));
  line("tables", grouped(number(status, "tables")));
  line("clients", grouped(number(status.at("clients"), "connections")) + " connected, " +
                      grouped(number(status.at("clients"), "requests")) + " requests");
  print_storage(status);
  for (const Json& check : status.value("health", Json::object()).value("checks", Json::array()))
    if (check.at(0) == "Verification") line("verification", check.at(1).get<std::string>());
  print_work(status.at("work"));
}

// What was asked for was told, and yet the command fails where the node is not healthy: so that scripts need no more than this.
int judged(const Result<std::string>& status, int told) {
  const Json json = told == kDone ? Json::parse(*status, nullptr, false) : Json();
  const bool sick = json.is_object() && json.contains("health") && !json["health"].value("healthy", true);
  return sick || has_endangered_rows(json) ? kFailed : told;
}

int run_status(const AdminOptions& options) {
  AdminAddress address = options.address;
  address.timeout_s = kGreetingSecondsMax;
  const auto status = with_ring_health(ask_admin(address, "GET", "/api/v1/status"), address);
  if (!status || options.json) return judged(status, print_answer(status, options.json, print_status));
  const auto compaction = ask_admin(options.address, "GET", "/api/v1/compaction");
  if (!compaction) return fail_with(compaction.error());
  const int told = print_answer(status, false, [&](const Json& json) {
    print_status(json);
    if (const auto view = read_compaction(*compaction)) print_compaction(*view);
  });
  return judged(status, told);
}

}  // namespace

void add_status(CommandLine& line) {
  Verb* command = line.add_verb("status", "show a node's health and statistics; exit with 1 if it is unhealthy");
  auto options = std::make_shared<AdminOptions>();
  command->add_option("node", &options->address.host, "node to query (same as --host)")->type_name("HOST");
  add_admin_options(*command, *options);
  auto dismissed = std::make_shared<std::string>();
  command->add_option("--dismiss", dismissed.get(), "dismiss a finding that asks for it, such as restore_unfinished")
      ->type_name("CODE");
  command->runs([options, dismissed] {
    if (dismissed->empty()) return run_status(*options);
    const std::string body = Json{{"code", printable(*dismissed)}}.dump();
    return print_answer(ask_admin(options->address, "POST", "/api/v1/health/dismiss", body), options->json,
                        [](const Json& health) { print_health(health, Json::object()); });
  });
}

}  // namespace ringlet::cli
