// The ringlet command: finds the verb and runs it. What cannot be understood is told in one line that names what may have been meant.
#include <algorithm>
#include <cstdio>

#include "cli/command.h"
#include "cli/serve/self_restart.h"
#include "cli/shell/terminal/terminal.h"
#include "cli/version.h"
#include "cli/words/foreign_words.h"
#include "cli/words/nearest.h"
#include "core/base/error_payload.h"
#include "core/os/crash_report.h"

namespace ringlet::cli {
namespace {

struct Group {
  const char* name;
  std::vector<void (*)(CommandLine&)> verbs;
};

// The order in which help lists them.
const Group kGroups[] = {
    {"Run a node", {add_serve, add_setup, add_invite, add_decommission}},
    {"Work with data",
     {add_cql, add_import, add_export, add_report, add_mqtt, add_dataset, add_sstable, add_lake, add_uplink, add_rollup,
      add_retention, add_tile, add_compare}},
    {"Monitor a node",
     {add_status, add_alert, add_ring, add_log, add_diagnose, add_tables, add_clock, add_cert, add_inspect}},
    {"Back up and restore", {add_snapshot, add_restore, add_backup, add_job}},
    {"Manage access", {add_role, add_grant, add_token, add_display}},
    {"Maintain data files", {add_flush, add_compact, add_verify, add_scrub, add_cleanup, add_upgrade, add_repair}},
    {"Manage a gateway", {add_firmware, add_gateway}},
    {"Manage a fleet", {add_site, add_hub, add_rollout}},
    {"Help and configuration", {add_manual, add_words}},
};

void add_verbs(CommandLine& line) {
  for (const Group& group : kGroups) {
    const size_t before = line.verbs().size();
    for (const auto add : group.verbs) add(line);
    for (const auto& verb : line.verbs().subspan(before)) verb->group(group.name);
  }
}

std::string one_line(std::string text) {  // whatever a node answered
  for (char& c : text)
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7F) c = ' ';
  return text;
}

int run(const std::vector<std::string_view>& words) {
  CommandLine line;
  add_verbs(line);
  if (words.empty()) {
    std::fputs(short_help(usage_of(line), help_width()).c_str(), stderr);
    return kWrongUsage;
  }
  std::string name(words.front());
  if (name == "-h" || name == "--help") name = "help";
  if (name == "-v" || name == "-V" || name == "--version") name = "version";
  Verb* verb = line.find(name);
  if (verb == nullptr) return no_such_command(line, name);
  if (const Status parsed = verb->parse(std::span(words).subspan(1)); !parsed)
    return wrong_usage(parsed.error().detail + (parsed.error().payload.get<Advice>() != nullptr
                                                    ? ""
                                                    : "; see `ringlet help " + verb->topic() + "`"));
  for (const std::string& warning : verb->warnings()) std::fprintf(stderr, "warning: %s\n", warning.c_str());
  if (!verb->wants_help()) return verb->run();
  std::fputs(short_help(verb->topic_usage(), help_width()).c_str(), stdout);
  return kDone;
}

}  // namespace

Usage usage_of(const CommandLine& line) {
  Usage usage{"Ringlet is a Cassandra-compatible store for sensor readings on small machines.",
              "ringlet " + std::string(build_info().version),
              {},
              {{"ringlet serve --data mydata", "start a node that accepts connections from this machine"},
               {"ringlet cql", "open a CQL shell on that node"}}};
  usage.everyday = {{"serve", "run a node, as in `ringlet serve --data mydata`"},
                    {"cql", "open a CQL shell, or run statements"},
                    {"import", "load CSV or line protocol"},
                    {"export", "write a table to a CSV file"},
                    {"report", "print a period as CSV, with a column for each series"},
                    {"mqtt", "map MQTT topics to tables"},
                    {"alert", "send messages about readings, silent sensors and health"},
                    {"rollup", "aggregate a table by time window"},
                    {"uplink", "forward writes to another database or to a URL"},
                    {"status", "show a node's health"},
                    {"log", "print a node's recent log lines"},
                    {"ring", "list, restart or rebalance the ring's nodes"},
                    {"backup", "back up to a directory or S3, now or on a schedule"},
                    {"restore", "restore a backup or a snapshot"},
                    {"role", "manage logins"},
                    {"token", "manage API tokens for devices and scripts"},
                    {"setup", "export or apply the schema, rules and roles as one file"},
                    {"manual", "read or search the manual"}};
  for (const auto& verb : line.verbs()) usage.verbs.push_back(verb->usage());
  return usage;
}

size_t help_width() { return std::min<size_t>(terminal_width(), 110); }

int fail_with(const Error& error) {
  std::fprintf(stderr, "ringlet: %s\n", one_line(error.detail).c_str());
  return error.code == Errc::config ? kWrongUsage : kFailed;
}

int wrong_usage(const std::string& what) {
  std::fprintf(stderr, "ringlet: %s\n", one_line(what).c_str());
  return kWrongUsage;
}

int no_such_command(const CommandLine& line, const std::string& name) {
  if (const std::string_view advice = advice_for_command(name); !advice.empty())
    return wrong_usage("unknown command '" + name + "': " + std::string(advice));
  std::vector<std::string> names;
  for (const auto& verb : line.verbs()) names.push_back(verb->name());
  const std::string meant = did_you_mean(name, names);
  return wrong_usage("unknown command '" + name + "'" +
                     (meant.empty() ? "; `ringlet help --all` lists the commands" : meant));
}

}  // namespace ringlet::cli

int main(int argc, char** argv) {
  const ringlet::SignalStack signal_stack;
  ringlet::report_crashes(ringlet::cli::running_program());
  return ringlet::cli::run(ringlet::cli::own_words({argv, argv + argc}));
}
