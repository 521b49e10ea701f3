// ringlet tile: the values and charts of the console's Overview. The node checks the settings.
#include <cstdint>
#include <cstdio>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "cli/sizes.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

struct TileWork {
  AdminOptions admin;
  std::string action = "list", name;
  std::optional<std::string> table, columns, kind, label, unit, range, aggregate, window, time_zone, group_by, groups;
  std::optional<uint32_t> position;
  std::vector<std::string> series;
  bool replaces = false;
};

// As in line protocol, a backslash makes the next of these characters part of a name or a value.
constexpr std::string_view kEscapedInSeries = ",= ";

bool is_escape_at(std::string_view text, size_t at) {
  return text[at] == '\\' && at + 1 < text.size() && kEscapedInSeries.contains(text[at + 1]);
}

std::string with_escapes(std::string_view text) {
  std::string escaped;
  for (const char c : text) escaped.append(kEscapedInSeries.contains(c) ? "\\" : "") += c;
  return escaped;
}

std::string without_escapes(std::string_view text) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i)
    if (!is_escape_at(text, i)) plain += text[i];
  return plain;
}

// The parts keep their escapes.
std::vector<std::string> split_unescaped(std::string_view text, char between) {
  std::vector<std::string> parts(text.empty() ? 0 : 1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == between && (i == 0 || !is_escape_at(text, i - 1)))
      parts.emplace_back();
    else
      parts.back() += text[i];
  }
  return parts;
}

// "site=a,sensor=b". A part without = continues the value before it, which may therefore have commas. All that follows line
// protocol's key column is its value, escapes included, as in "series=room=2,sensor=a".
Result<Json> series_key_of(const std::string& text) {
  Json key = Json::object();
  std::string name;
  const auto value_of = [&name](const std::string& part) { return name == "series" ? part : without_escapes(part); };
  for (const std::string& part : split_unescaped(text, ',')) {
    const std::vector<std::string> sides = split_unescaped(part, '=');
    if (name == "series" || (sides.size() < 2 && !name.empty())) {
      key[name] = key[name].get<std::string>() + "," + value_of(part);
      continue;
    }
    if (sides.size() < 2 || sides[0].empty())
      return fail(Errc::config, "--series '" + printable(text) + "': write COLUMN=VALUE, as in sensor=boiler-1");
    name = without_escapes(sides[0]);
    if (key.contains(name))
      return fail(Errc::config, "--series '" + printable(text) + "' names " + printable(name) +
                                    " twice: repeat --series for each series");
    key[name] = value_of(part.substr(sides[0].size() + 1));
  }
  return key;
}

// The inverse of series_key_of().
std::string series_key_text(const Json& key) {
  std::vector<std::string> parts;
  for (const auto& [name, value] : key.items())
    if (name != "series") parts.push_back(with_escapes(name) + "=" + with_escapes(value.get<std::string>()));
  if (key.contains("series")) parts.push_back("series=" + key.at("series").get<std::string>());
  return join_list(parts, ",");
}

// Only the settings that were given.
Result<Json> tile_settings(const TileWork& work) {
  Json body = Json::object();
  for (const auto& [member, text] : {std::pair{"kind", &work.kind},
                                     {"label", &work.label},
                                     {"unit", &work.unit},
                                     {"aggregate", &work.aggregate},
                                     {"time_zone", &work.time_zone},
                                     {"group_by", &work.group_by}})
    if (text->has_value()) body[member] = **text;
  for (const auto& [member, text] : {std::pair{"columns", &work.columns}, {"groups", &work.groups}}) {
    if (!text->has_value()) continue;
    body[member] = Json::array();
    for (const std::string& part : split_unescaped(**text, ',')) body[member].push_back(without_escapes(part));
  }
  for (const auto& [member, text] : {std::pair{"range_seconds", &work.range}, {"window_seconds", &work.window}}) {
    if (!text->has_value()) continue;
    TRY(body[member], **text == "0" ? Result<uint64_t>(0) : parse_seconds(**text));
  }
  if (work.position) body["position"] = *work.position;
  if (work.table) {
    const auto [keyspace, table] = split_name(*work.table);
    if (keyspace.empty() || table.empty()) return fail(Errc::config, "specify the table as --table KEYSPACE.TABLE");
    body["keyspace"] = keyspace;
    body["table"] = table;
  }
  for (const std::string& text : work.series) {
    TRY(Json key, series_key_of(text));
    body["series"].push_back({{"key", std::move(key)}});
  }
  return body;
}

void print_tiles(const Json& json) {
  std::vector<std::vector<std::string>> rows;
  std::string notes;
  for (const Json& tile : json.at("tiles")) {
    const auto text = [&tile](const char* name) { return printable(tile.value(name, "")); };
    std::vector<std::string> series;
    for (const Json& one : tile.value("series", Json::array())) series.push_back(series_key_text(one.at("key")));
    rows.push_back({text("name"), text("kind"), text("keyspace") + "." + text("table"),
                    printable(join_list(tile.value("columns", std::vector<std::string>()), ",")),
                    series.empty() ? "all" : printable(join_list(series, " "))});
    if (const Json error = tile.value("error", Json()); error.is_string() && error != "")
      notes += text("name") + " cannot be shown: " + text("error") + "\n";
  }
  std::fputs(rows.empty() ? "there are no tiles\n"
                          : (text_table({"tile", "kind", "table", "columns", "series"}, rows) + notes).c_str(),
             stdout);
}

Result<std::string> ask_tiles(const TileWork& work, const char* method, const Json& body) {
  return ask_admin(work.admin.address, method, "/api/v1/overview/tiles",
                   body.is_null() ? "" : body.dump(-1, ' ', false, Json::error_handler_t::replace));
}

int list_tiles(const TileWork& work) {
  return print_answer(ask_tiles(work, "GET", Json()), work.admin.json, print_tiles);
}

int remove_tile(const TileWork& work) {
  return print_answer(ask_tiles(work, "DELETE", {{"name", work.name}}), work.admin.json,
                      [&work](const Json&) { std::printf("removed the tile %s\n", printable(work.name).c_str()); });
}

int store_tile(const TileWork& work) {
  Result<Json> body = tile_settings(work);
  if (!body) return wrong_usage(body.error().detail);
  if (body->empty()) return wrong_usage("specify what to change, such as --label");
  (*body)["name"] = work.name;
  if (work.action == "set") (*body)["change"] = true;
  if (work.replaces) (*body)["replace"] = true;
  return print_answer(ask_tiles(work, "POST", *body), work.admin.json,
                      [&work](const Json& json) { print_tiles(only_entries(json, "tiles", {{"name", work.name}})); });
}

}  // namespace

void add_tile(CommandLine& line) {
  Verb* command = line.add_verb("tile", "put values and charts on the console's Overview");
  auto work = std::make_shared<TileWork>();
  command->add_option("name", &work->name, "the tile's name");
  command->add_flag("--replace", work->replaces, "replace a tile of the same name");
  command->add_option("--table", &work->table, "the table to read")->type_name("KEYSPACE.TABLE");
  command->add_option("--column", &work->columns, "the fields to show, separated by commas")->type_name("COLUMN");
  command
      ->add_option("--series", &work->series,
                   "a series by its key or all its tags, such as site=a,sensor=b, with a backslash before a comma or = "
                   "in a value; repeat it for several")
      ->type_name("SERIES");
  command
      ->add_option("--kind", &work->kind,
                   "value, chart, or total, which adds the latest values of several series (default: value)")
      ->type_name("KIND");
  command->add_option("--label", &work->label, "the heading (default: the name)")->type_name("TEXT");
  command->add_option("--unit", &work->unit, "shown after the value")->type_name("TEXT");
  command->add_option("--position", &work->position, "lower ones come first (default: the end)")->type_name("N");
  command->add_option("--range", &work->range, "the time that a chart covers (default: 1d)")->type_name("DURATION");
  command->add_option("--aggregate", &work->aggregate, "for a chart's windows, such as max or increase (default: avg)")
      ->type_name("NAME");
  command->add_option("--window", &work->window, "the length of a chart's windows; 0 is automatic (default: 0)")
      ->type_name("DURATION");
  command->add_option("--time-zone", &work->time_zone, "the zone of the windows (default: UTC)")->type_name("ZONE");
  command->add_option("--group-by", &work->group_by, "instead of --series, draw a line for each value of this column")
      ->type_name("COLUMN");
  command->add_option("--groups", &work->groups, "the values to draw, separated by commas (default: the first eight)")
      ->type_name("LIST");
  const std::string others = command->flags_after("--column");
  add_admin_options(*command, work->admin);
  command->add_examples(
      {{"ringlet tile add boiler --table plant.readings --column value --series sensor=boiler-1 --unit °C",
        "show a sensor's latest value"},
       {"ringlet tile add week --kind chart --table plant.readings --column value --group-by sensor --range 7d",
        "draw a week of each sensor"}});
  command->add_actions(
      work, {{"list", "", "list the tiles in the order of the page", list_tiles},
             {"add", "NAME --table --column [" + others + " --replace]", "add a tile", store_tile},
             {"set", "NAME [--table --column " + others + "]", "change the given settings of a tile", store_tile},
             {"remove", "NAME", "remove a tile", remove_tile}});
}

}  // namespace ringlet::cli
