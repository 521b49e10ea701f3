// ringlet log: what the node has logged lately, and what it logs from now on.
#include <unistd.h>

#include <cstdio>

#include "cli/client/log_lines.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

struct LogWork {
  AdminOptions admin;
  bool follow = false;
  std::string level = "debug";
  std::optional<uint32_t> lines_max;
};

constexpr unsigned kLookEverySeconds = 1;

LogLine line_of(const Json& json) {
  return {.at = Timestamp{json.at("time_ms").get<int64_t>() * 1000},
          .level = log_level_of(json.at("level").get<std::string>()).value_or(LogLevel::error),
          .component = json.at("component").get<std::string>(),
          .text = json.at("text").get<std::string>()};
}

// A node that restarts meanwhile is waited for; the first question must be answered.
int run(const LogWork& work) {
  uint64_t last = 0;
  const auto print = [&](const Json& json) {
    const Json& lines = json.at("lines");
    const size_t shown = last == 0 ? std::min<size_t>(lines.size(), work.lines_max.value_or(UINT32_MAX)) : lines.size();
    for (size_t i = lines.size() - shown; i < lines.size(); ++i)
      std::fputs((work.admin.json ? json_line : text_line)(line_of(lines[i])).c_str(), stdout);
    last = json.at("last").get<uint64_t>();
    std::fflush(stdout);
  };
  for (bool first = true;; first = false) {
    const std::string path = "/api/v1/log?level=" + work.level + "&after=" + std::to_string(last);
    const auto answer = ask_admin(work.admin.address, "GET", path);
    const int done = answer || first ? print_answer(answer, false, print) : kDone;
    if (done != kDone || !work.follow || std::ferror(stdout) != 0) return done;
    sleep(kLookEverySeconds);
  }
}

}  // namespace

void add_log(CommandLine& line) {
  Verb* command = line.add_verb("log", "print the node's recent log lines");
  auto work = std::make_shared<LogWork>();
  command->add_flag("-f,--follow", work->follow, "keep printing new lines until Ctrl-C");
  command->add_option("-n,--lines", &work->lines_max, "print only the last N lines")->type_name("N");
  command->add_option("--level", &work->level, "lowest level to show")->one_of({"debug", "info", "warning", "error"});
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet log --level warning", "show recent warnings and errors"},
                         {"ringlet log --follow --json", "stream one JSON object per line"}});
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
