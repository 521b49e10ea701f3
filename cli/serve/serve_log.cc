// Without --log-format, lines are made for systemd's journal where standard error goes there, and for people everywhere else.
#include "cli/serve/serve_log.h"

#include <sys/stat.h>
#include <sys/time.h>

#include <cstdio>
#include <cstdlib>

#include "cli/client/log_lines.h"
#include "cli/command.h"

namespace ringlet::cli {
namespace {

// systemd says "DEVICE:INODE" of the journal's stream; a program that was started from a service may write elsewhere.
bool writes_to_journal() {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat about{};
  if (stream == nullptr || fstat(STDERR_FILENO, &about) != 0) return false;
  return stream == std::to_string(about.st_dev) + ":" + std::to_string(about.st_ino);
}

}  // namespace

OsLog::Options log_options(const ServeConfig& config) {
  OsLog::Options options;
  options.least = log_level_of(config.log_level).value_or(LogLevel::info);
  if (config.log_format == "json")
    options.format = json_line;
  else if (config.log_format == "journal" || (config.log_format.empty() && writes_to_journal()))
    options.format = journal_line;
  else
    options.format = text_line;
  return options;
}

int fail_to_serve(const Error& error, OsLog::Format format) {
  if (format == text_line) return fail_with(error);
  timeval now{};
  gettimeofday(&now, nullptr);
  const LogLine line{.at = Timestamp{int64_t{now.tv_sec} * 1000000 + now.tv_usec},
                     .level = LogLevel::error,
                     .component = "node",
                     .text = error.detail};
  std::fputs(format(line).c_str(), stderr);
  return error.code == Errc::config ? kWrongUsage : kFailed;
}

}  // namespace ringlet::cli
