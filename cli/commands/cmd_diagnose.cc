// ringlet diagnose: prints a node's diagnosis. For a node that does not run, it reads the log and the crash report, and changes no file.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/serve/data_directory.h"
#include "core/base/json.h"
#include "core/features/fleet/sites/diagnosis.h"
#include "core/features/fleet/sites/records.h"
#include "core/os/crash_report.h"
#include "core/os/log_file.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

struct DiagnoseWork {
  AdminOptions admin;
  std::string data;
};

Result<std::string> diagnose_directory(const std::string& data) {
  TRY(const std::string log, read_whole_file(data + "/system.log"));
  std::vector<LogLine> lines;
  for (std::string_view rest = log; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    if (auto decoded = decode_log_line(line)) lines.push_back(*std::move(decoded));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
  }
  return Json{{"report", fleet::diagnosis_of_log(lines, stored_crash(crash_file_in(data)))}}.dump() + "\n";
}

int print_diagnosis(const DiagnoseWork& work) {
  const auto answer =
      work.data.empty() ? ask_admin(work.admin.address, "GET", "/api/v1/diagnosis") : diagnose_directory(work.data);
  return print_answer(answer, work.admin.json, [](const Json& json) {
    std::fputs(fleet::limited_lines(json.at("report").get<std::string>(), fleet::kDiagnosisBytesMax).c_str(), stdout);
  });
}

}  // namespace

void add_diagnose(CommandLine& line) {
  Verb* command = line.add_verb("diagnose", "print one report of a node's health, settings, crashes and log");
  auto work = std::make_shared<DiagnoseWork>();
  command->add_option("--data", &work->data, "read the crashes and the log of a node that does not run")
      ->type_name("DIR");
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet diagnose", "print a report without secrets or rows"}});
  command->runs([work] { return print_diagnosis(*work); });
}

}  // namespace ringlet::cli
