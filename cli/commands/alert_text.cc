// Tables hold the short values. Errors and alerts follow as lines.
#include "cli/commands/alert_text.h"

#include "cli/client/text_table.h"
#include "cli/words/usage.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/data/time_text.h"

namespace ringlet::cli {
namespace {

std::string shown_member(const Json& json, const char* name) {
  const Json& value = json.at(name);
  if (value.is_string()) return printable(value.get<std::string>());
  const std::string number = value.dump();
  return number.ends_with(".0") ? number.substr(0, number.size() - 2) : number;
}

std::string shown_time(const Json& json, const char* name) { return timestamp_text(json.at(name).get<int64_t>()); }

std::string shown_seconds(const Json& json, const char* name) {
  const auto count = json.at(name).get<uint64_t>();
  for (const auto& [length, unit] : {std::pair{86400U, 'd'}, {3600U, 'h'}, {60U, 'm'}})
    if (count % length == 0) return std::to_string(count / length) + unit;
  return std::to_string(count) + "s";
}

std::string shown_tags(const Json& tags) {
  std::string text;
  for (const auto& [name, values] : tags.items()) {
    text.append(" ").append(name);
    for (char separator = '='; const Json& value : values)
      text += std::exchange(separator, '|') + value.get<std::string>();
  }
  return printable(text);
}

std::string alert_condition(const Json& rule) {
  const std::string lasts = rule.at("for_seconds") == 0 ? "" : " for " + shown_seconds(rule, "for_seconds");
  if (rule.contains("level")) return "health " + shown_member(rule, "level") + lasts;
  std::string text = shown_member(rule, "keyspace") + "." + shown_member(rule, "table");
  text += shown_tags(rule.at("tags")) + shown_tags(rule.value("tag_lists", Json::object()));
  if (!rule.value("column", "").empty()) text += " " + shown_member(rule, "column");
  text += " " + (rule.at("kind") == "not_equals" ? "is not" : shown_member(rule, "kind"));
  if (rule.contains("text")) text += " " + shown_member(rule, "text");
  if (!rule.contains("limit")) return text + lasts;
  if (rule.contains("lower")) {
    const auto shown = [&rule](const char* name, const char* otherwise) {
      return shown_member(rule, rule.at(name).is_null() ? otherwise : name);
    };
    const std::string band = shown_member(rule, "lower") + " to " + shown_member(rule, "limit");
    const std::string clear = shown("lower_clear", "lower") + " to " + shown("clear", "limit");
    return text + " " + band + lasts + (clear == band ? "" : ", clears at " + clear);
  }
  text += " " + shown_member(rule, "limit");
  return text + lasts + (rule.at("clear").is_null() ? "" : ", clears at " + shown_member(rule, "clear"));
}

std::string alert_lines(const Json& changes) {
  std::string text;
  for (const Json& change : changes)
    text += shown_time(change, "time_ms") + "  " + shown_member(change, "text") +
            (change.at("muted") == true ? " (muted)\n" : "\n");
  return text;
}

}  // namespace

std::string alert_rules_text(const Json& overview) {
  const bool is_limited = overview.value("limited", false);  // then destinations and most counts are withheld
  const std::vector<std::string> counts = split_list(is_limited ? "firing" : "series,pending,firing");
  std::vector<std::vector<std::string>> rows;
  std::string notes;
  for (const Json& rule : overview.at("rules")) {
    const std::string name = shown_member(rule, "name");
    std::string to;
    for (const Json& each : rule.at("to")) to += (to.empty() ? "" : ",") + printable(each.get<std::string>());
    rows.push_back({name, alert_condition(rule)});
    if (!is_limited) rows.back().push_back(to.empty() ? "nobody" : to);
    if (rule.contains("hours"))
      rows.back()[1] += ", active " + shown_member(rule, "hours") + " " + printable(rule.value("time_zone", "UTC"));
    if (rule.value("ignores_hours", false))
      notes += name + " is active all day, because the node's clock is not trusted" +
               (is_limited ? "\n" : ": see `ringlet clock`\n");
    if (rule.value("remind_seconds", 0) != 0)
      rows.back()[1] += ", reminds every " + shown_seconds(rule, "remind_seconds");
    for (const std::string& count : counts)
      rows.back().push_back(rule.at("evaluated_ms").is_null() ? "-" : shown_member(rule, count.c_str()));
    if (!rule.at("muted_until_ms").is_null())
      notes += name + " is muted until " + shown_time(rule, "muted_until_ms") + "\n";
    for (const Json& mute : rule.value("mutes", Json::array()))
      notes += name + " is muted for" + shown_tags(mute.at("tags")) + " until " + shown_time(mute, "until_ms") + "\n";
    if (const auto skipped = rule.value("skipped_rows", uint64_t{0}); skipped > 0)
      notes += name + " has skipped " + counted(skipped, "row") + " of its table as more than " +
               shown_seconds(rule, "late_seconds") + " late: unless that was an import, check --late and the clocks\n";
    if (rule.at("error") != "")
      notes += name + " cannot be evaluated: " + shown_member(rule, "error") + "\n";
    else if (!is_limited && rule.contains("late_seconds") && !rule.at("evaluated_ms").is_null() &&
             rule.at("series") == 0)
      notes += name + " has found no row from the last " + shown_seconds(rule, "late_seconds") +
               ": if sensors are reporting, check --tag, --late and the clocks\n";
  }
  if (rows.empty()) return is_limited ? "no alert rule is shown for your series\n" : "there are no alert rules\n";
  std::vector<std::string> header = split_list(is_limited ? "rule,condition" : "rule,condition,to");
  header.insert(header.end(), counts.begin(), counts.end());
  return text_table(header, rows) + notes + alert_lines(overview.at("firing"));
}

std::string alert_destinations_text(const Json& overview) {
  if (overview.value("limited", false)) return "destinations are not shown to a login that is limited to tag values\n";
  const std::vector<std::string> columns = {"name", "url", "format", "waiting", "delivered", "dropped"};
  std::vector<std::vector<std::string>> rows;
  std::string notes;
  for (const Json& destination : overview.at("destinations")) {
    rows.emplace_back();
    for (const std::string& column : columns) rows.back().push_back(shown_member(destination, column.c_str()));
    const std::string& name = rows.back().front();
    const Json& attempts = destination.at("attempts");
    if (destination.at("paused") == true)
      notes.append(name)
          .append(" is paused until you run: ringlet alert destination resume ")
          .append(name)
          .append("\n");
    else if (!attempts.empty() && attempts.front().at("delivered") == false)
      notes += name + " is failing: " + shown_member(attempts.front(), "error") + "\n";
  }
  if (rows.empty()) return "there are no destinations\n";
  std::vector<std::string> header = columns;
  header.front() = "destination";
  return text_table(header, rows) + notes;
}

std::string alert_attempts_text(const Json& destination) {
  std::string text;
  for (const Json& attempt : destination.at("attempts"))
    text += shown_time(attempt, "time_ms") + "  " + counted(attempt.at("changes").get<uint64_t>(), "change") + ", " +
            shown_member(attempt, "took_ms") + " ms, " +
            (attempt.at("delivered") == true ? "delivered" : "failed: " + shown_member(attempt, "error")) + "\n";
  return text.empty() ? "there are no recent attempts\n" : text;
}

std::string alert_history_text(const Json& response) {
  return response.at("history").empty() ? "the history is empty\n" : alert_lines(response.at("history"));
}

}  // namespace ringlet::cli
