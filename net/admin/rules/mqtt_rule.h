// The declaration of an MQTT rule.
#pragma once

#include <optional>
#include <string>

#include "core/features/ingest/mqtt/mqtt_rule.h"
#include "net/admin/rules/setting.h"

namespace ringlet::http {

template <class Archive>
void serialize(Archive& archive, ingest::MqttRule& rule) {
  using enum Flag::Form;
  constexpr Flag::Empty kIgnored = Flag::Empty::is_ignored;
  const auto code = [](Consistency level) { return static_cast<int64_t>(level); };
  std::optional<std::string> table = rule.table.empty() ? std::nullopt : std::optional(rule.table);
  std::string zone = rule.time_zone.empty() ? "UTC" : rule.time_zone;
  archive(
      setting("filter", rule.filter,
              "The topics. A level is literal, `{column}`, `+` or a final `#`. `$share/GROUP/` before them makes a "
              "shared subscription.",
              as.key()),
      setting("keyspace", rule.keyspace,
              "Required for a new rule. In a change, it replaces the keyspace and the table.", as.required())
          .ignoring_empty()
          .flag({"--keyspace", "KEYSPACE", custom,
                 "instead of --table: payloads are line protocol, and each measurement is a table here"}),
      setting("table", table, "Without it, payloads are line protocol and each measurement is a table.")
          .ignoring_empty()
          .flag({"--table", "KEYSPACE.TABLE", custom, "the table for the messages"}),
      setting("format", Choice{rule.format}, "What payloads are. Default: `auto`.", as.one_of("auto|value|json|line"))
          .ignoring_empty()
          .flag({.name = "--format", .value = "FORMAT", .empty = kIgnored}),
      setting("column", rule.column, "The column for a bare value. Default: the only regular column, or `value`.")
          .ignoring_empty()
          .flag({.name = "--column", .value = "COLUMN", .empty = kIgnored}),
      setting("flatten", rule.flatten, "Give each leaf of nested JSON a column, named by its path joined with `_`.")
          .flag({.name = "--flatten", .opposite = {"--no-flatten", "store nested JSON as text again"}}),
      setting("key", rule.keys, "JSON members that identify a series. They join a new table's partition key.")
          .flag({"--key",
                 "MEMBER",
                 repeated,
                 "a JSON member that identifies a series; repeat it for several",
                 {},
                 {"--no-key", "name no key members"}}),
      setting("points", rule.points, "The JSON member whose array holds the points. Empty: none.")
          .flag({"--points",
                 "MEMBER",
                 usual,
                 "the JSON member whose array holds the points",
                 kIgnored,
                 {"--no-points", "store each message as one point again"}}),
      setting(
          "sources", rule.sources,
          "The only sources that subscribe to the rule and fill its table. `@listener` names the listener. Empty: all.")
          .stored_if(!rule.sources.empty())
          .flag({"--source",
                 "NAME",
                 repeated,
                 "take messages only from this source, or from @listener; repeat it for several (default: all)",
                 {},
                 {"--no-source", "take messages from every source and the listener again"}}),
      setting("source_column", rule.source_column, "The key column or tag that gets the source's name. Default: none.")
          .stored_if(!rule.source_column.empty())
          .flag({.name = "--source-column",
                 .value = "COLUMN",
                 .opposite = {"--no-source-column", "do not store the source's name"}}),
      setting("arrival_time", rule.arrival_time, "Store the time of arrival, and ignore the device's clock.")
          .flag({.name = "--arrival-time", .opposite = {"--no-arrival-time", "use the device's clock again"}}),
      setting("time_member", rule.time_member, "The JSON member that holds the time. Default: `time`.")
          .ignoring_empty()
          .flag({.name = "--time-member", .value = "NAME", .empty = kIgnored}),
      setting("time_unit", Choice{rule.time_unit_ns, {0, 1'000'000'000, 1'000'000, 1000, 1}},
              "What a time counts since 1970. Default: `auto`, by its magnitude.", as.one_of("auto|s|ms|us|ns"))
          .ignoring_empty()
          .flag({.name = "--time-unit", .value = "UNIT", .empty = kIgnored}),
      setting("time_zone", zone, "The zone of times that name none, such as `Europe/Berlin`. Default: `UTC`.")
          .ignoring_empty()
          .flag({.name = "--time-zone", .value = "ZONE", .empty = kIgnored}),
      setting("unknown_members", Choice{rule.unknown},
              "What to do with JSON members that have no column. Default: `add` for a new table or with `flatten`, "
              "otherwise `reject`.",
              as.one_of("reject|ignore|add"))
          .ignoring_empty()
          .flag({.name = "--unknown-members", .value = "WHAT", .empty = kIgnored}),
      setting("consistency",
              Choice{rule.level, {code(Consistency::one), code(Consistency::quorum), code(Consistency::all)}},
              "The replicas that store a message before it is acknowledged. Default: `one`.",
              as.one_of("one|quorum|all"))
          .ignoring_empty()
          .flag({.name = "--consistency", .value = "LEVEL", .empty = kIgnored}));
  rule.table = table.value_or("");
  rule.time_zone = zone == "UTC" ? "" : zone;
}

}  // namespace ringlet::http
