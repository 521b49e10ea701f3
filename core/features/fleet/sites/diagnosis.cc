// A value may itself contain quotes, so everything between a message's first and last quote goes.
#include "core/features/fleet/sites/diagnosis.h"

#include <algorithm>
#include <cctype>

#include "core/base/numbers.h"
#include "core/catalog/catalog.h"
#include "core/data/time_text.h"
#include "core/features/fleet/sites/records.h"
#include "core/features/health/health_monitor.h"
#include "core/features/setup/applier.h"
#include "core/replication/rules/node_info.h"

namespace ringlet::fleet {
namespace {

constexpr size_t kHealthSectionBytes = 10 << 10, kSettingsSectionBytes = 3 << 10, kSetupSectionBytes = 20 << 10,
                 kCrashSectionBytes = 5 << 10, kLogSectionBytes = 24 << 10, kNodeSectionBytes = 1 << 10,
                 kShownLineBytes = 1000;
static_assert(kNodeSectionBytes + kHealthSectionBytes + kSettingsSectionBytes + kSetupSectionBytes +
                  kCrashSectionBytes + kLogSectionBytes + 512 <=
              kDiagnosisBytesMax);
constexpr std::string_view kCrashLineStart = "the previous run crashed: ";

bool follows_word(std::string_view text, size_t at) {
  return at > 0 && std::isalnum(static_cast<unsigned char>(text[at - 1])) != 0;
}

void drop_quoted(std::string& text) {
  size_t first = text.find_first_of("'\"");
  while (first != std::string::npos && text[first] == '\'' && follows_word(text, first))
    first = text.find_first_of("'\"", first + 1);
  if (first == std::string::npos) return;
  const size_t last = text.find_last_of("'\"");
  // A quote before a letter closes nothing, so the message was cut inside a value.
  const bool is_closed = last > first && (last + 1 == text.size() || !follows_word(text, last + 2));
  text.replace(first, is_closed ? last + 1 - first : std::string::npos, "[...]");
}

void shorten_urls(std::string& text) {
  for (size_t at = text.find("://"); at != std::string::npos; at = text.find("://", at)) {
    at += 3;
    const std::string rest = text.substr(at, std::min(text.find(' ', at), text.size()) - at);
    const size_t path = std::min(rest.find_first_of("/?#"), rest.size()), login = rest.rfind('@');
    const size_t host = login == std::string::npos ? 0 : login + 1;
    text.replace(at, rest.size(),
                 host > path ? "[...]" : rest.substr(host, path - host) + (path + 1 < rest.size() ? "/[...]" : ""));
  }
}

void drop_blobs(std::string& text) {
  for (size_t at = text.find("0x"); at != std::string::npos; at = text.find("0x", at + 1))
    if (!follows_word(text, at))
      text.replace(at, std::min(text.find_first_not_of("0123456789abcdefABCDEF", at + 2), text.size()) - at, "[...]");
}

std::string diagnosis_section(const char* heading, std::string_view body, size_t bytes_max) {
  const std::string shown = limited_lines(body.empty() ? "none" : body, bytes_max);
  return std::string("== ") + heading + " ==\n" + shown +
         (shown.size() >= bytes_max ? "[the rest is left out]\n\n" : "\n");
}

// A slow statement follows the first colon, and so does what an uplink's target says about a row.
std::string shown_log_text(const LogLine& line) {
  const size_t quoting =
      line.component == "query" && line.text.starts_with("took ") ? 0 : line.text.find("rejected a row");
  return without_values(std::string_view(line.text).substr(0, line.text.find(": ", quoting)));
}

std::string diagnosis_of_health(const Verdict& verdict) {
  std::string text;
  for (const HealthCheck& check : verdict.checks) text += std::string(check.about) + ": " + check.text + "\n";
  for (const Finding& finding : verdict.findings) {
    text += std::string(name_of(finding.level)) + " " + finding.code + ", since " +
            timestamp_text(finding.since.raw / 1000) + ": " + finding.title + "\n";
    text += "  " +
            limited_text(finding.code == "crashed" ? finding.means : without_values(finding.means), kShownLineBytes) +
            "\n";
  }
  return text;
}

}  // namespace

std::string without_values(std::string_view message) {
  std::string text(message);
  drop_quoted(text);
  shorten_urls(text);
  drop_blobs(text);
  return text;
}

std::string diagnosis_of_log(std::span<const LogLine> lines, std::string_view crash) {
  std::string crashes = crash.empty() ? "" : std::string(crash) + "\n", log;
  for (size_t i = lines.size(); i-- > 0;) {
    const LogLine& line = lines[i];
    const std::string time = timestamp_text(line.at.raw / 1000) + " ";
    if (line.component == "node" && line.text.starts_with(kCrashLineStart))
      crashes += time + line.text + "\n";
    else if (line.component != "audit" && line.level != LogLevel::debug &&
             log.size() + kShownLineBytes + 1 < kLogSectionBytes)
      log.insert(
          0, limited_text(time + std::string(name_of(line.level)) + " " + line.component + " " + shown_log_text(line),
                          kShownLineBytes) +
                 "\n");
  }
  return diagnosis_section("Crashes", crashes, kCrashSectionBytes) + diagnosis_section("Log", log, kLogSectionBytes);
}

std::string Diagnosis::text() const {
  const NodeInfo& info = node_.info();
  const auto& monitor = node_.service<HealthMonitor>();
  std::string about = "name: " + info.name + "\naddress: " + info.address + "\nversion: " + info.version + ", format " +
                      to_string(node_.catalog().format()) +
                      "\nclock: " + timestamp_text(node_.env().clock.wall().raw / 1000) +
                      "\nstarted: " + timestamp_text(info.started.raw / 1000) +
                      "\nmemory limit: " + byte_size(info.memory_bytes) + "\n";
  if (const auto& disk = monitor.disk_space())
    about += "disk: " + byte_size(disk->free_bytes) + " of " + byte_size(disk->total_bytes) + " free\n";
  const auto* const applier = node_.find_service<setup::Applier>();
  return diagnosis_section("Node", about, kNodeSectionBytes) +
         diagnosis_section("Health", diagnosis_of_health(monitor.latest()), kHealthSectionBytes) +
         diagnosis_section("Settings", settings_, kSettingsSectionBytes) +
         diagnosis_section("Setup", applier != nullptr ? applier->exported() : "", kSetupSectionBytes) +
         diagnosis_of_log(node_.env().log.lines_after(0), "");
}

}  // namespace ringlet::fleet
