// SetupValues: the [values] of a setup file, which give fields of its rules another value at each site. Pure.
//
// Always holds
//   - a value replaces a whole field or an item of a list, and never a part of a text
//   - a site's own value wins over that of a pattern, and that over the default. No two patterns match one site
//   - a value is no secret and refers to none, because every site can read it
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "net/admin/field.h"

namespace ringlet::http {

struct SetupValue {
  std::shared_ptr<const JsonBody> json;
  uint32_t line = 0;
};

struct SetupValues {
  struct Table {
    std::map<std::string, SetupValue> values;
    uint32_t line = 0;
  };
  Table defaults;
  std::map<std::string, Table, std::less<>> sites, patterns;  // a pattern ends with *
  std::set<std::string> used;                                 // the names that fields refer to

  const SetupValue* find(const std::string& name, std::string_view site) const;  // null: the site has none
};

// The name in { value = "NAME" }, or null for anything else.
const std::string* value_reference(const JsonBody& json);
void add_value_references(const JsonBody& json, std::set<std::string>& names);
Status check_setup_values(const SetupValues& values);  // an error begins with its line

// Replaces the references in `json`, which is at `path` of an item, and gives those fields the lines of their values.
// REQUIRES: the site has all of these values.
void put_values(JsonBody& json, const std::string& path, const SetupValues& values, std::string_view site,
                std::map<std::string, uint32_t>& lines);

}  // namespace ringlet::http
