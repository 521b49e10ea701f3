// ringlet retention: the option `retention` of keyspaces and tables. ALTER replaces both limits, so `set` reads the one that it keeps.
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_statement.h"
#include "core/base/json.h"
#include "core/cql/syntax/parser.h"
#include "core/data/identifier.h"
#include "core/data/retention_limits.h"

namespace ringlet::cli {
namespace {

struct RetentionWork {
  AdminOptions admin;
  std::string action = "list", target;
  std::optional<std::string> max_age, max_bytes;
  bool inherits = false;
};

struct DescribedRetention {
  std::string keyspace, table;
  std::map<std::string, std::string> limits{};  // for a table that inherits, those of its keyspace
  bool inherits = false;
};

// The keyspaces and tables that have the option. A keyspace comes before its tables.
Result<std::vector<DescribedRetention>> read_retention(const AdminOptions& admin, const std::string& keyspace) {
  TRY(const Json rows, rows_of_statement(admin, keyspace.empty() ? "DESCRIBE SCHEMA"
                                                                 : "DESCRIBE KEYSPACE " + quote_if_needed(keyspace)));
  std::vector<DescribedRetention> found;
  std::map<std::string, std::map<std::string, std::string>> of_keyspaces;
  for (const Json& row : rows) {
    const std::string text = row.value("create_statement", ""), type = row.value("type", "");
    if ((type != "keyspace" && type != "table") || !text.contains("retention")) continue;
    TRY(const cql::ParsedStatement parsed, cql::parse_statement(text));
    const auto* const space = std::get_if<cql::CreateKeyspace>(&parsed.statement);
    const auto* const table = std::get_if<cql::CreateTable>(&parsed.statement);
    if (space == nullptr && table == nullptr) continue;
    DescribedRetention one{row.value("keyspace_name", ""), table != nullptr ? row.value("name", "") : ""};
    for (const cql::Property& property : table != nullptr ? table->properties : space->properties)
      if (const auto* entries = std::get_if<std::vector<cql::PropertyEntry>>(&property.value);
          entries != nullptr && property.name == "retention")
        for (const auto& [key, value] : *entries) one.limits[key] = value.text;
    one.inherits = one.limits.contains("keyspace");
    if (one.inherits) one.limits = of_keyspaces[one.keyspace];
    if (space != nullptr) of_keyspaces[one.keyspace] = one.limits;
    if (one.inherits || !one.limits.empty()) found.push_back(std::move(one));
  }
  return found;
}

int list_retention(const RetentionWork& work) {
  const auto [keyspace, table] = split_name(work.target);
  const auto found = read_retention(work.admin, keyspace);
  if (!found) return fail_with(found.error());
  Json listed = Json::array();
  for (const DescribedRetention& one : *found) {
    if (!table.empty() && one.table != table) continue;
    Json& entry = listed.emplace_back(Json{{"keyspace", one.keyspace},
                                           {"table", one.table.empty() ? Json() : Json(one.table)},
                                           {"max_age", nullptr},
                                           {"max_bytes", nullptr},
                                           {"inherits", one.inherits}});
    for (const auto& [name, value] : one.limits) entry[name] = value;
  }
  return print_answer(Json{{"retention", listed}}.dump(2) + "\n", work.admin.json, [](const Json& json) {
    std::vector<std::vector<std::string>> rows;
    for (const Json& one : json.at("retention")) {
      const auto text = [&one](const char* name) {
        return one.at(name).is_null() ? "-" : printable(one.at(name).get<std::string>());
      };
      rows.push_back({text("keyspace"), text("table"), text("max_age"), text("max_bytes"),
                      one.at("inherits") == true ? "yes" : "no"});
    }
    std::fputs(rows.empty() ? "there are no limits\n"
                            : text_table({"keyspace", "table", "max age", "max bytes", "inherited"}, rows).c_str(),
               stdout);
  });
}

int store_retention(const RetentionWork& work, const std::string& entries, const std::string& done) {
  const auto target = cql_target(work.target);
  if (!target) return wrong_usage(target.error().detail);
  return run_statement(work.admin, "ALTER " + *target + " WITH retention = {" + entries + "}", done);
}

int remove_retention(const RetentionWork& work) { return store_retention(work, "", work.target + " has no limits"); }

int set_retention(const RetentionWork& work) {
  const auto [keyspace, table] = split_name(work.target);
  if (work.inherits && table.empty()) return wrong_usage("--inherit applies to a table: name it as KEYSPACE.TABLE");
  if (work.inherits) return store_retention(work, "'keyspace': true", work.target + " has the limits of its keyspace");
  if (!work.max_age && !work.max_bytes)
    return wrong_usage("specify what to change: --max-age, --max-bytes or --inherit");
  const auto found = read_retention(work.admin, keyspace);
  if (!found) return fail_with(found.error());
  std::map<std::string, std::string> limits;
  for (const DescribedRetention& one : *found)
    if (one.table == table) limits = one.limits;
  if (work.max_age) limits["max_age"] = *work.max_age;
  if (work.max_bytes) limits["max_bytes"] = *work.max_bytes;
  std::erase_if(limits, [](const auto& limit) { return limit.second == "none"; });
  const auto checked = parse_retention(limits);
  if (!checked) return wrong_usage(checked.error().detail);
  if (!checked->any()) return remove_retention(work);
  std::vector<std::string> entries, words;
  for (const auto& [name, value] : retention_option(*checked)) {
    entries.push_back(std::string("'").append(name).append("': '").append(value).append("'"));
    words.push_back(value);
  }
  return store_retention(work, join_list(entries, ", "), work.target + " is limited to " + join_list(words, " and "));
}

}  // namespace

void add_retention(CommandLine& line) {
  Verb* command = line.add_verb("retention", "limit a keyspace or a table by age or size; the oldest rows are deleted");
  auto work = std::make_shared<RetentionWork>();
  command->add_option("table", &work->target, "KEYSPACE or KEYSPACE.TABLE");
  const Argument* age =
      command->add_option("--max-age", &work->max_age, "how long rows stay, such as 30d, 24mo or 5y; or none")
          ->type_name("DURATION");
  const Argument* size = command->add_option("--max-bytes", &work->max_bytes, "size on each node, such as 10G; or none")
                             ->type_name("SIZE");
  command->add_flag("--inherit", work->inherits, "give a table the limits of its keyspace")
      ->excludes(age)
      ->excludes(size);
  add_admin_options(*command, work->admin);
  command->add_examples({{"ringlet retention set plant --max-age 365d --max-bytes 10G",
                          "limit the tables that line protocol and MQTT create in the keyspace plant"},
                         {"ringlet retention set plant.readings --max-age 30d", "give one table a limit of its own"}});
  command->add_actions(work, {{"list", "[TABLE]", "list the limits", list_retention},
                              {"set", "TABLE [--max-age --max-bytes --inherit]",
                               "change the given limits, which deletes the rows beyond them", set_retention},
                              {"remove", "TABLE", "remove both limits", remove_retention}});
}

}  // namespace ringlet::cli
