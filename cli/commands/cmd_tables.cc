// ringlet tables: what each table holds.
#include <cmath>
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"
#include "core/base/numbers.h"
#include "core/data/horizons.h"
#include "core/data/identifier.h"
#include "core/data/retention_limits.h"
#include "core/data/time_text.h"

namespace ringlet::cli {
namespace {

struct TablesCommand {
  AdminOptions admin;
  bool names = false;
};

std::string one_decimal(double number) {
  char text[32];
  std::snprintf(text, sizeof text, "%.1f", number);
  return text;
}

// Older nodes send none of the fields below.
std::string oldest_text(const Json& table) {
  const auto oldest = table.find("oldest_write_ms");
  if (oldest == table.end() || !oldest->is_number()) return "-";
  if (oldest->get<int64_t>() < kUnsetClockBelow.raw / 1000) return "clock not set";
  const std::string text = timestamp_text(oldest->get<int64_t>());
  return text.substr(0, text.rfind(':'));
}

std::string retention_text(const Json& table) {
  const auto retention = table.find("retention");
  if (retention == table.end() || !retention->is_object()) return "-";
  std::string text;
  for (const auto& [name, value] :
       retention_option({retention->value("max_bytes", uint64_t{0}), retention->value("max_age_seconds", uint64_t{0})}))
    text.insert(0, value + (text.empty() ? "" : ", "));
  if (!text.empty() && retention->value("shared", false)) text += " (keyspace)";
  return text.empty() ? "-" : text;
}

void print_disk(const Json& json) {
  const auto disk = json.find("disk");
  if (disk == json.end() || !disk->is_object()) return;
  const Json& days = disk->at("days_until_full");
  const std::string outlook =
      !days.is_number() ? "the tables stop growing before it is full"
      : days.get<double>() < 1
          ? "it is full in less than a day"
          : "it is full in about " + counted(static_cast<uint64_t>(std::llround(days.get<double>())), "day");
  std::printf("\nThe disk has %s free. At the recent write rate, %s.\n",
              byte_size(disk->value("free_bytes", uint64_t{0})).c_str(), outlook.c_str());
}

std::vector<std::string> row_of(const Json& table) {
  const auto number = [&table](const char* name) { return table.value(name, uint64_t{0}); };
  return {printable(table.at("keyspace").get<std::string>()),
          printable(table.at("table").get<std::string>()),
          byte_size(number("memtable_bytes")),
          grouped(number("sstables")),
          byte_size(number("sstable_bytes")),
          grouped(number("rows_stored")),
          grouped(number("tombstones")),
          one_decimal(table.value("write_amplification", 1.0)),
          oldest_text(table),
          retention_text(table)};
}

void print_original_names(const Json& json) {
  std::vector<std::vector<std::string>> rows;
  for (const Json& table : json.at("tables")) {
    const auto text = [&table](const char* field) {
      const auto found = table.find(field);
      return found != table.end() && found->is_string() ? printable(found->get<std::string>()) : "";
    };
    const std::string database = text("original_keyspace"), measurement = text("original_name");
    if (database.empty() && measurement.empty()) continue;
    rows.push_back({database.empty() ? text("keyspace") : database, measurement.empty() ? text("table") : measurement,
                    quote_if_needed(text("keyspace")) + "." + quote_if_needed(text("table"))});
  }
  if (!rows.empty()) std::printf("\n%s", text_table({"database", "measurement", "name in CQL"}, rows).c_str());
}

void print_tables(const Json& json) {
  std::vector<std::vector<std::string>> rows;
  for (const Json& table : json.at("tables")) rows.push_back(row_of(table));
  const std::string text = text_table({"keyspace", "table", "memtable", "files", "on disk", "rows in files",
                                       "tombstones", "write amp.", "oldest write (UTC)", "retention"},
                                      rows);
  std::fputs(text.c_str(), stdout);
  print_original_names(json);
  print_disk(json);
}

void print_names(const Json& json) {
  for (const Json& table : json.at("tables"))
    std::printf("%s.%s\n", printable(table.at("keyspace").get<std::string>()).c_str(),
                printable(table.at("table").get<std::string>()).c_str());
}

int run_tables(const TablesCommand& command) {
  return print_answer(ask_admin(command.admin.address, "GET", "/api/v1/tables"), command.admin.json,
                      command.names ? print_names : print_tables);
}

}  // namespace

void add_tables(CommandLine& line) {
  Verb* command = line.add_verb("tables", "list a node's tables with their sizes");
  auto options = std::make_shared<TablesCommand>();
  command->add_flag("--names", options->names, "print only the table names, one per line");
  add_admin_options(*command, options->admin);
  command->runs([options] { return run_tables(*options); });
}

}  // namespace ringlet::cli
