// The declaration of an alert rule. A rule has only the members of its kind.
#pragma once

#include <map>
#include <string>

#include "core/features/alerts/settings.h"
#include "net/admin/rules/setting.h"

namespace ringlet::http {

template <class Archive>
void serialize(Archive& archive, alerts::Rule& rule) {
  using enum alerts::RuleKind;
  const bool has_table = rule.kind != health;
  const auto duration = [](std::string_view name, std::string_view help = {}) {
    return Flag{name, "DURATION", Flag::Form::duration, help, Flag::Empty::is_invalid};
  };
  const auto number = [](std::string_view name, std::string_view help = {}) { return Flag{name, "NUMBER", {}, help}; };
  std::map<std::string, typename Archive::Any> tag_lists(rule.tag_lists.begin(), rule.tag_lists.end());
  archive(
      setting("name", rule.name, "The rule.", as.key()),
      setting("kind", Choice{rule.kind},
              "`above`, `below`, `outside` (a band), `equals`, `silent` or `health`. Required except with `change`.",
              as.one_of("above|below|silent|health|outside|equals"))
          .ignoring_empty(),
      setting("to", rule.to, "The rule's destinations.", as.or_null()).flag({"--to", "NAMES", Flag::Form::lists}),
      setting("keyspace", rule.keyspace, "Required except for `health`.").ignoring_empty().only_if(has_table),
      setting("table", rule.table, "Required except for `health`.")
          .ignoring_empty()
          .only_if(has_table)
          .flag({"--table", "KEYSPACE.TABLE", Flag::Form::custom, "the table to watch"}),
      setting("tags", rule.tags, "Tags and the values that a series must have.", as.or_null()).only_if(has_table),
      setting("tag_lists", std::move(tag_lists), "Tags, each with a list of values of which a series must have one.",
              as.or_null())
          .only_if(has_table),
      setting("column", rule.column, "The column to watch. For silence it is optional: without it, any row counts.")
          .ignoring_empty()
          .only_if(has_table)
          .flag({"--column", "COLUMN"}),
      setting("limit", rule.limit, "Required for `above` and `below`, and as the upper limit for `outside`.",
              as.or_null())
          .only_if(rule.has_number())
          .flag(number("--above", "fire when a value is greater than this")),
      setting("clear", rule.clear, "The value at which an alert ends. Default: the limit.")
          .only_if(rule.has_number())
          .flag(number("--clear")),
      setting("lower", rule.lower, "Required for `outside`: the lower limit.", as.or_null())
          .only_if(rule.kind == outside)
          .flag(number("--below", "fire when a value is less than this; with --above it makes a band")),
      setting("lower_clear", rule.lower_clear, "Like `clear`, for the lower limit of a band.")
          .only_if(rule.kind == outside)
          .flag(number("--lower-clear")),
      setting("text", rule.text, "Required for `equals`: the value that fires.")
          .ignoring_empty()
          .only_if(rule.kind == equals)
          .flag({"--equals", "TEXT", {}, "fire while the column has this text"}),
      setting("remind_seconds", InSeconds{rule.remind_ms},
              "The interval of reminders while an alert fires. Default: 0, for none.")
          .flag(duration("--remind")),
      setting("level", rule.level, "For `health`: `note`, `warn` (the default) or `bad`.")
          .ignoring_empty()
          .only_if(!has_table)
          .flag(
              {.name = "--health", .help = "fire for health findings from this level up", .choices = "note|warn|bad"}),
      setting("for_seconds", InSeconds{rule.for_ms}, "How long the value, silence or finding must last.")
          .flag(duration("--for", "how long a value or finding must last, such as 5m; for mute: how long to mute"))
          .flag(duration("--silent", "fire when a series has had no row, or no value in --column, for this long")),
      setting("every_seconds", InSeconds{rule.every_ms}, "The interval of evaluations. Default: 30.")
          .flag(duration("--every", "the interval of evaluations (default: 30s) or heartbeats (default: 1m)")),
      setting("late_seconds", InSeconds{rule.late_ms}, "Rows that are older than this are ignored. Default: an hour.")
          .only_if(has_table)
          .flag(duration("--late")),
      action("change", "Change only the given settings of an existing rule."),
      action("replace", "Replace a rule of this name."), identity(rule.id));
}

}  // namespace ringlet::http
