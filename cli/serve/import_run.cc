// Each flag is one word with its value, so that no value can pass for another flag.
#include "cli/serve/import_run.h"

#include <algorithm>
#include <utility>

#include "cli/transfer/import_columns.h"
#include "net/client/from_loopback.h"

namespace ringlet::cli {
namespace {

constexpr std::string_view kFlags[] = {
    "--key=",       "--type=",           "--set=",       "--columns=",      "--skip-header", "--skip-lines=",
    "--skip-rows=", "--skip-columns=",   "--delimiter=", "--quote=",        "--null=",       "--cqlsh",
    "--encoding=",  "--date-format=",    "--thousands=", "--decimal-comma", "--booleans=",   "--max-errors=",
    "--precision=", "--default-policy=", "--restart",    "--overwrite",     "--time-zone=",  "--short-rows",
    "--join-time=", "--points="};
constexpr size_t kMessagesMax = 100, kMessageBytesMax = 2048, kLineBytesMax = 512u << 10;
constexpr uint32_t kImportSecondsMax = 24 * 3600;

std::string reachable(const std::string& host) { return host == "0.0.0.0" ? "127.0.0.1" : host == "::" ? "::1" : host; }

}  // namespace

Result<ChildCommand> import_command(const ImportWish& wish, const OwnPorts& ports) {
  if (wish.into.empty() || wish.into.contains('\0'))
    return fail(Errc::invalid, "\"into\" must be KEYSPACE.TABLE, or KEYSPACE for line protocol");
  ChildCommand command{
      .arguments = {"/proc/self/exe", "import", "--create", "--errors-file", kRejectedFile},
      .environment = {"RINGLET_CLI_HOST=" + reachable(wish.into.contains('.') ? ports.cql_host : ports.http_host),
                      "RINGLET_CLI_PORT=" + std::to_string(ports.cql),
                      "RINGLET_CLI_HTTP_PORT=" + std::to_string(ports.http), "RINGLET_CLI_USER=upload",
                      "RINGLET_PROFILE=", "TMPDIR=.", std::string(kFromLoopbackVariable) + "=1"},
      .timeout_s = kImportSecondsMax,
      .inherits_environment = false};
  std::vector<std::string>& words = command.arguments;
  for (const std::string& flag : wish.flags) {
    const auto allows = [&](std::string_view known) {
      return known.ends_with('=') ? flag.starts_with(known) : flag == known;
    };
    if (std::ranges::none_of(kFlags, allows) || flag.contains('\0'))
      return fail(Errc::invalid,
                  "an upload takes only flags that describe the file or the table, as --NAME=VALUE, not " +
                      quoted_excerpt(flag));
    words.push_back(flag);
  }
  if (wish.is_dry_run) words.insert(words.end(), {"--dry-run", "--json"});
  words.insert(words.end(), {"--", wish.into, kUploadedFile});
  return command;
}

void ImportOutput::feed(std::string_view text) {
  constexpr std::string_view kMessage = "import: ", kError = "ringlet: ";
  for (const char c : text) {
    if (c != '\n') {
      if (unfinished_line.size() < kLineBytesMax) unfinished_line += c;
      continue;
    }
    std::string line = std::exchange(unfinished_line, {});
    const size_t after_digits = line.find_first_not_of("0123456789", kMessage.size());
    if (line.starts_with(kError))
      error = line.substr(kError.size(), kMessageBytesMax);
    else if (line.starts_with("WARNING: ") && messages.size() <= kMessagesMax)
      messages.push_back(line.substr(0, kMessageBytesMax));
    else if (!line.starts_with(kMessage))
      result = std::move(line);
    else if (after_digits != line.npos && line[after_digits] == '%')
      progress = line.substr(kMessage.size());
    else if (messages.size() < kMessagesMax)
      messages.push_back(line.substr(kMessage.size(), kMessageBytesMax));
  }
}

}  // namespace ringlet::cli
