// ringlet job: lists the ring's restores, backups and data set loads with their progress, and cancels one.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

struct JobWork {
  AdminOptions admin;
  std::string action = "list", id;
};

std::string text_at(const Json& json, const char* name) { return printable(json.at(name).get<std::string>()); }

void print_jobs(const Json& json) {
  if (json.at("jobs").empty()) std::puts("no job is running");
  for (const Json& job : json.at("jobs")) {
    std::printf("job %s: %s\n", text_at(job, "id").c_str(), text_at(job, "description").c_str());
    for (const Json& node : job.at("nodes")) {
      const std::string problem = text_at(node, "problem");
      std::printf("  %s: %s, %.0f %%%s%s\n", text_at(node, "address").c_str(), text_at(node, "step").c_str(),
                  node.at("percent").get<double>(), problem.empty() ? "" : "; ", problem.c_str());
    }
  }
  for (const Json& job : json.at("ended")) {
    const std::string problem = text_at(job, "problem");
    const char* const finished = job.value("complete", true) ? "finished" : "finished, but is INCOMPLETE";
    std::printf("earlier, %s %s%s\n", text_at(job, "description").c_str(),
                problem.empty() ? finished : "failed: ", problem.c_str());
  }
}

int list(const JobWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/jobs"), work.admin.json, print_jobs);
}

int cancel(const JobWork& work) {
  const std::string body = Json{{"id", work.id}}.dump(-1, ' ', false, Json::error_handler_t::replace);
  return print_answer(
      ask_admin(work.admin.address, "POST", "/api/v1/jobs/cancel", body), work.admin.json,
      [](const Json& json) { std::printf("cancelled %s\n", text_at(json.at("cancelled"), "description").c_str()); });
}

}  // namespace

void add_job(CommandLine& line) {
  Verb* command = line.add_verb("job", "list or cancel the ring's restores, backups and data set loads");
  auto work = std::make_shared<JobWork>();
  command->add_option("id", &work->id, "the job, as `ringlet job list` shows it")->type_name("ID");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet job list", "show what is running"}, {"ringlet job cancel 3fa4c1d09b27", "end that job"}});
  command->add_actions(work, {{"list", "", "show the running jobs and each node's progress", list},
                              {"cancel", "ID", "end a job", cancel}});
}

}  // namespace ringlet::cli
