// Sizes are counted in bytes after escaping, which is never less than what a service counts.
#include "core/features/alerts/message_text.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "core/base/checksum.h"
#include "core/base/numbers.h"
#include "core/base/utf8.h"
#include "core/data/time_text.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kLineBytesMax = 750, kSummaryBytesMax = 1100, kTitleBytesMax = 160;

struct TextLimits {
  size_t lines, bytes;  // without the last line, which counts the omitted ones
};

TextLimits limits_of(Format format) {
  if (format == Format::email) return {200, 50'000};
  return {15, format == Format::discord ? 1950U : 3900U};
}

std::string utc_text(int64_t ms) {
  const std::string text = timestamp_text(ms);
  return text.substr(0, text.rfind('.')) + " UTC";
}

// The rule is at the beginning of a line and the value at its end, so a long one loses its middle.
std::string without_middle(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return std::string(text);
  std::string_view end = text.substr(text.size() - bytes_max / 2);
  while (!end.empty() && (end[0] & 0xc0) == 0x80) end.remove_prefix(1);
  return std::string(text.substr(0, valid_utf8_prefix(text.substr(0, bytes_max / 2)))).append("...").append(end);
}

// A finding says first what is wrong, and then what still works.
std::string headline_of(const Change& change) {
  const std::string_view text = change.text;
  if (text.size() <= kTitleBytesMax || !tags_of(change.series).contains("finding"))
    return without_middle(text, kTitleBytesMax);
  return std::string(text.substr(0, valid_utf8_prefix(text.substr(0, kTitleBytesMax)))) + "...";
}

std::string line_of(const Change& change, const Message& message, Format format) {
  const std::string suffix = " (" + message.origin.sender + ", " + utc_text(change.time_ms) + ")\n";
  for (size_t bytes = 600;; bytes = bytes * 3 / 4) {
    std::string line = without_markup(without_middle(change.text, bytes) + suffix, format);
    if (line.size() <= kLineBytesMax || bytes == 0) return line;
  }
}

std::string summary_of(const Message& message, Format format) {
  std::map<std::string, uint64_t> own, others = message.firing_by_rule;
  for (const ChangeRef& change : message.changes) own[change->rule] = others[change->rule];
  uint64_t total = 0;
  for (const auto& [rule, count] : others) total += count;
  std::erase_if(others, [&own](const auto& one) { return own.contains(one.first); });
  std::string text = "Summary of " + counted(message.changes.size(), "change") + " since " +
                     utc_text(message.changes.front()->time_ms) + ". ";
  if (message.dropped > 0) text += "Earlier changes dropped: " + grouped(message.dropped) + ". ";
  text += "Firing now: " + grouped(total);
  const char* separator = " (";
  for (const auto* rules : {&own, &others})
    for (const auto& [rule, count] : *rules) {
      const std::string item = std::exchange(separator, "; ") + without_markup(rule, format) + ": " + grouped(count);
      if (text.size() + item.size() > kSummaryBytesMax) return text + "; ...).\n";
      text += item;
    }
  return text + ").\n";
}

// Lower comes first. A lesser finding, or a rule that cannot be evaluated, must not hide an alarm.
int urgency_rank(const Change& change) {
  Tags tags = tags_of(change.series);
  const bool is_lesser_finding = tags.contains("finding") && (tags["severity"] == "warn" || tags["severity"] == "note");
  const int kind = change.series == kFailureSeries ? 2 : is_lesser_finding ? 1 : 0;
  return change.state == State::firing ? kind : 3 + kind;
}

// The newest change of each alert. Rules take turns, and each has its most urgent alerts first.
std::vector<ChangeRef> by_importance(const Message& message) {
  std::vector<ChangeRef> newest(message.changes.rbegin(), message.changes.rend());
  newest.insert(newest.end(), message.firing.begin(), message.firing.end());
  std::set<uint64_t> seen;
  std::erase_if(newest, [&seen](const ChangeRef& change) { return !seen.insert(alert_hash(*change)).second; });
  std::map<std::string, uint64_t> turns;
  std::multimap<uint64_t, ChangeRef> ordered;
  std::multimap<int, ChangeRef> ranked;
  for (const ChangeRef& change : newest) ranked.emplace(urgency_rank(*change), change);
  for (const auto& [rank, change] : ranked) ordered.emplace(turns[change->rule]++, change);
  newest.clear();
  for (const auto& [turn, change] : ordered) newest.push_back(change);
  return newest;
}

// Returns how many did not fit.
size_t append_lines(std::string& text, const std::vector<ChangeRef>& changes, const Message& message, Format format) {
  const TextLimits limits = limits_of(format);
  size_t count = 0;
  for (; count < std::min(changes.size(), limits.lines); ++count) {
    const std::string line = line_of(*changes[count], message, format);
    if (text.size() + line.size() > limits.bytes) break;
    text += line;
  }
  return changes.size() - count;
}

}  // namespace

uint64_t alert_hash(const Change& change) {
  return hash64(change.series, hash64(change.rule) + static_cast<uint64_t>(change.is_past ? change.since_ms : 0));
}

// Chat services read <!channel>, @all and [text](address) as markup. A zero-width space makes them plain text.
std::string without_markup(std::string_view text, Format format) {
  if (format == Format::text || format == Format::email) return std::string(text);
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (format == Format::slack && std::string_view("&<>").contains(c)) {
      plain += c == '&' ? "&amp;" : c == '<' ? "&lt;" : "&gt;";
      continue;
    }
    if (format == Format::discord && std::string_view("\\*_~`|").contains(c)) plain += '\\';
    plain += c;
    if (c == '<' || c == '@' || text.substr(i, 2) == "](") plain += "\u200B";
  }
  return plain;
}

std::string text_of(const Message& message, Format format) {
  MUST(!message.changes.empty());
  std::string text = message.is_summary ? summary_of(message, format) : "";
  if (!message.firing.empty() || append_lines(text, message.changes, message, format) > 0) {
    text = summary_of(message, format);
    if (const size_t left = append_lines(text, by_importance(message), message, format); left > 0)
      return text + "And " + grouped(left) + " more.";
  }
  text.pop_back();
  return text;
}

std::string title_of(const Message& message) {
  const size_t others = message.changes.size() - 1;
  const ChangeRef first = by_importance({.changes = message.changes}).front();
  std::string title = message.origin.sender + ": " + headline_of(*first);
  const auto firing = message.firing_by_rule.find(first->rule);
  if (others > 0)
    title += " (and " + grouped(others) + " more)";
  else if (firing != message.firing_by_rule.end() && firing->second > 1)
    title += " (" + grouped(firing->second) + " firing)";
  return title;
}

}  // namespace ringlet::alerts
