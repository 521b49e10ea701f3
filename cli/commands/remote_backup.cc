// Names and problems come from the store, so they pass through printable().
#include "cli/commands/remote_backup.h"

#include <unistd.h>

#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/snapshot_watch.h"
#include "core/base/json.h"
#include "core/base/numbers.h"

namespace ringlet::cli {
namespace {

constexpr const char* kRemoteBackupsPath = "/api/v1/remote-backups";

std::string shown_text(const Json& json, const char* name) { return printable(json.at(name).get<std::string>()); }
uint64_t count_in(const Json& json, const char* name) { return json.at(name).get<uint64_t>(); }
std::string span_in(const Json& json, const char* name) { return rough_span(json.at(name).get<double>()); }

std::string job_words(const Json& job) {
  return shown_text(job, "kind") + " " + shown_text(job, "name") + " at " + shown_text(job, "destination");
}

void print_schedule(const Json& schedule) {
  std::string every = span_in(schedule, "every_seconds");
  if (schedule.contains("at"))
    every += " at " + shown_text(schedule, "at") + " " + printable(schedule.value("time_zone", "UTC"));
  std::printf("schedule %s: every %s, keeping %s, %s\n", shown_text(schedule, "destination").c_str(), every.c_str(),
              grouped(count_in(schedule, "keep")).c_str(),
              schedule.at("encrypted") == true ? "encrypted" : "not encrypted");
  const std::string last = shown_text(schedule, "last_backup"), problem = shown_text(schedule, "problem");
  const std::string age =
      (schedule.value("may_be_older", false) ? "at least " : "") + span_in(schedule, "seconds_since_success");
  const std::string done = last.empty() ? "no backup yet" : "last backup " + last + ", " + age + " ago";
  const std::string next =
      count_in(schedule, "seconds_until_due") == 0 ? "now" : "in " + span_in(schedule, "seconds_until_due");
  std::printf("  %s%s; the next is due %s\n", schedule.at("overdue") == true ? "OVERDUE: " : "", done.c_str(),
              next.c_str());
  if (!problem.empty()) std::printf("  FAILING: %s\n", problem.c_str());
}

}  // namespace

int call_remote_backups(const RemoteBackupCall& call, Json body, const std::function<void(const Json&)>& print) {
  if (!call.destination.empty())
    if (const Status added = add_store(body, "destination", call.destination, call.store); !added)
      return wrong_usage(added.error().detail);
  if (call.route == "/cancel") body.clear();  // the ring has one job, whatever its destination
  const auto ask = [&] {
    const SnapshotWatch watch(call.admin.address,
                              isatty(STDERR_FILENO) == 1 && !call.admin.json && body.contains("name"),
                              kRemoteBackupsPath);
    return ask_admin(call.admin.address, call.method, kRemoteBackupsPath + call.route,
                     body.dump(-1, ' ', false, Json::error_handler_t::replace));
  };
  return print_answer(ask(), call.admin.json, print);
}

Result<Json> snapshot_request(const std::string& name, const std::string& target) {
  TRY_STATUS(whole_name(target));
  const auto [keyspace, table] = split_name(target);
  Json body = {{"name", name}, {"keyspace", keyspace}};
  if (!table.empty()) body["table"] = table;
  return body;
}

void print_remote_notes(const Json& outcome) {
  for (const Json& note : outcome.value("notes", Json::array()))
    std::printf("%s\n", printable(note.get<std::string>()).c_str());
}

void print_remote_outcome(const Json& outcome) {
  const std::string name = shown_text(outcome, "name"), where = shown_text(outcome, "destination");
  const std::string size = counted(count_in(outcome, "files"), "file") + ", " + byte_size(count_in(outcome, "bytes"));
  if (outcome.at("kind") == "backup")
    std::printf("backup %s at %s: %s, of which %s were uploaded and read back\n", name.c_str(), where.c_str(),
                size.c_str(), byte_size(count_in(outcome, "transferred_bytes")).c_str());
  else if (outcome.at("kind") == "verify")
    std::printf("the backup %s is intact: %s\n", name.c_str(), size.c_str());
  else
    std::printf("deleted the backup %s at %s\n", name.c_str(), where.c_str());
  print_remote_notes(outcome);
}

void print_remote_list(const Json& response) {
  std::vector<std::vector<std::string>> rows;
  for (const Json& backup : response.at("backups")) {
    if (const std::string problem = shown_text(backup, "problem"); !problem.empty()) {
      rows.push_back({shown_text(backup, "name"), "", "", "", "", "UNREADABLE"});
      std::fprintf(stderr, "%s\n", problem.c_str());
      continue;
    }
    const std::string kind = std::string(backup.at("full") == true ? "full" : "some tables") +
                             (backup.at("encrypted") == true ? ", encrypted" : "") +
                             (backup.at("complete") == true ? "" : ", INCOMPLETE");
    rows.push_back({shown_text(backup, "name"), utc_time(backup.at("taken_ms").get<int64_t>()),
                    grouped(count_in(backup, "nodes")), grouped(count_in(backup, "files")),
                    byte_size(count_in(backup, "bytes")), kind});
  }
  std::fputs(text_table({"backup", "taken at", "nodes", "files", "bytes", "content"}, rows).c_str(), stdout);
  for (const Json& name : response.value("unfinished", Json::array()))
    std::printf("the backup %s did not finish: the next one reuses its files, and `ringlet backup remove` frees them\n",
                printable(name.get<std::string>()).c_str());
}

void print_remote_status(const Json& status) {
  for (const Json& schedule : status.at("schedules")) print_schedule(schedule);
  if (status.at("schedules").empty()) std::puts("no backups to another disk or store are scheduled");
  if (const Json& running = status.at("running"); running.is_object()) {
    std::printf("running: %s; step %s, %d %% on this node\n", job_words(running).c_str(),
                shown_text(running, "step").c_str(), static_cast<int>(running.at("percent").get<double>()));
    for (const Json& node : running.at("nodes"))
      std::printf("  %s: %s %s\n", shown_text(node, "address").c_str(), shown_text(node, "state").c_str(),
                  shown_text(node, "problem").c_str());
  }
  if (const Json& last = status.at("last"); last.is_object()) {
    const std::string problem = shown_text(last, "problem");
    const bool lacks_rows = problem.empty() && !last.value("complete", true);
    const std::string state = problem.empty() ? "done" : "FAILED: " + problem;
    std::printf("last job: %s: %s%s\n", job_words(last).c_str(), state.c_str(), lacks_rows ? ", but INCOMPLETE" : "");
    if (lacks_rows) {
      for (const Json& part : last.at("missing"))
        std::printf("MISSING: %s\n", printable(part.get<std::string>()).c_str());
      print_remote_notes(last);
    }
  }
  print_remote_notes(status);
}

}  // namespace ringlet::cli
