// A name that nothing uses is an error, because a mistyped one would silently leave a site with the default.
#include "net/admin/setup/setup_values.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "core/base/json.h"
#include "core/base/nearest.h"
#include "core/base/utf8.h"
#include "core/features/fleet/updates/update_file.h"

namespace ringlet::http {
namespace {

std::unexpected<Error> value_error(uint32_t line, const std::string& message) {
  return invalid("line " + std::to_string(line) + ": " + printable(message));
}

bool has_reference(const JsonBody& json) {
  if (json.is_primitive()) return false;
  if (json.is_object() && json.size() == 1 && (json.contains("file") || json.contains("value"))) return true;
  return std::any_of(json.begin(), json.end(), has_reference);
}

Status check_value_table(const SetupValues::Table& table, const SetupValues& all) {
  for (const auto& [name, value] : table.values) {
    if (has_reference(*value.json))
      return value_error(value.line, "the value \"" + name +
                                         "\" refers to a file or to another value: write that reference into the rule");
    if (all.used.contains(name) || (&table != &all.defaults && all.defaults.values.contains(name))) continue;
    const std::string meant = nearest(name.substr(0, 40), {all.used.begin(), all.used.end()});
    return value_error(value.line, "no field uses the value \"" + name + "\": " +
                                       (meant.empty() ? "remove it, or give a field { value = \"" + name + "\" }"
                                                      : "did you mean \"" + meant + "\"?"));
  }
  return {};
}

}  // namespace

const SetupValue* SetupValues::find(const std::string& name, std::string_view site) const {
  const auto in = [&name](const Table& table) {
    const auto found = table.values.find(name);
    return found == table.values.end() ? nullptr : &found->second;
  };
  if (const auto own = sites.find(site); own != sites.end() && in(own->second) != nullptr) return in(own->second);
  for (size_t length = 0; !site.empty() && length <= site.size(); ++length)
    if (const auto group = patterns.find(std::string(site.substr(0, length)) + '*');
        group != patterns.end() && in(group->second) != nullptr)
      return in(group->second);
  return in(defaults);
}

const std::string* value_reference(const JsonBody& json) {
  if (!json.is_object() || json.size() != 1 || !json.contains("value")) return nullptr;
  return json.front().get_ptr<const std::string*>();
}

void add_value_references(const JsonBody& json, std::set<std::string>& names) {
  if (const std::string* name = value_reference(json))
    names.insert(*name);
  else if (json.is_structured())
    for (const JsonBody& part : json) add_value_references(part, names);
}

Status check_setup_values(const SetupValues& values) {
  TRY_STATUS(check_value_table(values.defaults, values));
  for (const auto* tables : {&values.sites, &values.patterns}) {
    for (const auto& [name, table] : *tables) {
      if (const Status named = check_site_patterns({name}); !named)
        return value_error(table.line, named.error().detail);
      TRY_STATUS(check_value_table(table, values));
    }
  }
  // Patterns overlap only if one begins with the other, and the shorter one sorts directly before such a one.
  const std::string* previous = nullptr;
  for (const auto& [pattern, table] : values.patterns) {
    if (previous != nullptr && matches_site(*previous, pattern))
      return value_error(table.line,
                         "the patterns " + *previous + " and " + pattern +
                             " match the same sites: use the defaults for the wider one, or name the sites");
    previous = &pattern;
  }
  return {};
}

void put_values(JsonBody& json, const std::string& path, const SetupValues& values, std::string_view site,
                std::map<std::string, uint32_t>& lines) {
  if (const std::string* name = value_reference(json)) {
    const SetupValue& value = *values.find(*name, site);
    lines[path] = value.line;
    json = *value.json;
  } else if (json.is_object()) {
    for (const auto& member : json.items())
      put_values(member.value(), path.empty() ? member.key() : path + '.' + member.key(), values, site, lines);
  } else if (json.is_array()) {
    JsonBody items = JsonBody::array();
    for (JsonBody& item : json) {
      const bool is_reference = value_reference(item) != nullptr;
      put_values(item, path + '[' + std::to_string(items.size()) + ']', values, site, lines);
      if (is_reference && item.is_array())
        items.insert(items.end(), item.begin(), item.end());
      else
        items.push_back(std::move(item));
    }
    json = std::move(items);
  }
}

}  // namespace ringlet::http
