// Values are converted as INSERT JSON converts them (core/data/json_value.h).
#include "net/admin/query_body.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "core/base/ascii.h"
#include "core/base/numbers.h"
#include "core/data/json_value.h"
#include "core/query/epoch_times.h"
#include "net/http/limits.h"

namespace ringlet::http {
namespace {

using Kind = JsonValue::Kind;
using Checked = std::expected<void, FieldError>;

constexpr size_t kShownBytesMax = 200, kUnknownFieldsShown = 5;
constexpr std::string_view kExample = R"({"text": "SELECT ..."})";

// Cuts between two characters.
std::string shortened(std::string_view text) {
  if (text.size() <= kShownBytesMax) return std::string(text);
  size_t size = kShownBytesMax;
  while (size > 0 && (text[size] & 0xC0) == 0x80) --size;
  return std::string(text.substr(0, size)) + "...";
}

std::unexpected<FieldError> wrong(const std::string& field, const std::string& problem) {
  return std::unexpected(FieldError{field, '"' + field + "\" " + problem});
}

Checked read_consistency(const std::string& name, QueryBody& body) {
  for (uint16_t code = 0; code <= static_cast<uint16_t>(Consistency::local_one); ++code) {
    if (!equal_ignoring_case(name, to_string(static_cast<Consistency>(code)))) continue;
    body.consistency = static_cast<Consistency>(code);
    return {};
  }
  return wrong("consistency", "must be a consistency level such as ONE, QUORUM or ALL, not '" + shortened(name) + "'");
}

Checked read_text_field(const std::string& name, JsonValue& value, QueryBody& body) {
  if (value.kind != Kind::string) return wrong(name, "must be a string");
  if (name == "text") body.text = std::move(value.text);
  if (name == "keyspace") body.keyspace = std::move(value.text);
  if (name == "consistency" && !value.text.empty()) return read_consistency(value.text, body);
  if (name == "page_state" && !from_hex(value.text, body.page_state))
    return wrong(name, "is invalid: pass the value from the previous response unchanged");
  return {};
}

Checked read_page_size(const JsonValue& value, QueryBody& body) {
  const char* const end = value.text.data() + value.text.size();
  uint32_t rows = 0;
  const bool is_integer = value.kind == Kind::number && std::from_chars(value.text.data(), end, rows).ptr == end;
  if (!is_integer || rows == 0 || rows > kQueryRowsMax)
    return wrong("page_size", "must be a number from 1 to " + std::to_string(kQueryRowsMax));
  body.page_size = static_cast<int32_t>(rows);
  return {};
}

Checked read_format(const JsonValue& value, QueryBody& body) {
  if (value.text != "text" && value.text != "typed" && value.text != "objects")
    return wrong("format", R"(must be "text", "typed" or "objects")");
  body.format = value.text == "text" ? RowFormat::text : value.text == "typed" ? RowFormat::typed : RowFormat::objects;
  return {};
}

Checked read_values(const std::string& name, JsonValue& value, QueryBody& body) {
  if (body.is_list || !body.value_sets.empty())
    return wrong(name, R"(is one too many: give either "values" or "values_list")");
  body.is_list = name == "values_list";
  if (body.is_list && value.kind != Kind::array) return wrong(name, "must be a list with the values of each execution");
  if (body.is_list)
    body.value_sets = std::move(value.items);
  else
    body.value_sets.push_back(std::move(value));
  return {};
}

Checked read_field(const std::string& name, JsonValue& value, QueryBody& body) {
  if (value.kind == Kind::null) return {};
  if (name == "text" || name == "keyspace" || name == "consistency" || name == "page_state")
    return read_text_field(name, value, body);
  if (name == "page_size") return read_page_size(value, body);
  if (name == "format") return read_format(value, body);
  if (name == "values" || name == "values_list") return read_values(name, value, body);
  if (name == "trace")
    body.trace = value.kind == Kind::boolean && value.text == "true";
  else if (body.warnings.size() < kUnknownFieldsShown)
    body.warnings.push_back("the unknown field \"" + body.unknown.emplace_back(shortened(name)) + "\" was ignored");
  return {};
}

// The value of each marker, in the markers' order. `field` names the set.
std::expected<std::vector<const JsonValue*>, FieldError> arrange(const JsonValue& set, const std::string& field,
                                                                 std::span<const ResultColumn> markers) {
  std::vector<const JsonValue*> values;
  if (set.kind == Kind::array) {
    if (set.items.size() != markers.size())
      return wrong(field, "has " + counted(set.items.size(), "value") + ", but the statement has " +
                              counted(markers.size(), "marker"));
    for (const JsonValue& item : set.items) values.push_back(&item);
    return values;
  }
  if (set.kind != Kind::object)
    return wrong(field, "must be a list with a value for each ?, or an object with a member for each :name");
  std::map<std::string_view, const JsonValue*> members;
  std::set<std::string_view> used;
  for (size_t i = 0; i < set.items.size(); ++i) members[set.names[i]] = &set.items[i];
  for (const ResultColumn& marker : markers) {
    const auto member = members.find(marker.name);
    if (member == members.end()) return wrong(field + '.' + marker.name, "is missing; use null for no value");
    values.push_back(member->second);
    used.insert(marker.name);
  }
  for (const std::string& name : set.names)
    if (!used.contains(name)) return wrong(field + '.' + shortened(name), "matches no marker of the statement");
  return values;
}

}  // namespace

std::string QueryBody::field_of(size_t value_set) const {
  return is_list ? "values_list[" + std::to_string(value_set) + "]" : "values";
}

std::expected<QueryBody, FieldError> read_query_body(std::string_view text) {
  const auto rejected = [](const std::string& message) { return std::unexpected(FieldError{"", message}); };
  // Counted before parsing, because the tree takes about fifty times the memory of the text "0,".
  if (count_json_values(text) - 1 > kQueryValuesMax)
    return rejected("the body has more than " + grouped(kQueryValuesMax) + " JSON values: send fewer in each request");
  auto json = ringlet::parse_json(text);
  if (!json || json->kind != Kind::object) return rejected("the body must be a JSON object: " + std::string(kExample));
  QueryBody body{.page_size = kQueryRowsMax};
  for (size_t i = 0; i < json->items.size(); ++i)
    if (Checked read = read_field(json->names[i], json->items[i], body); !read)
      return std::unexpected(std::move(read.error()));
  if (std::ranges::find(json->names, "text") == json->names.end())
    return wrong("text", "is required: the body must be " + std::string(kExample));
  if (body.is_list && body.trace) return wrong("trace", R"(cannot be combined with "values_list")");
  return body;
}

std::expected<std::vector<MarkerValues>, FieldError> bind_values(QueryBody& body,
                                                                 std::span<const ResultColumn> markers) {
  std::vector<MarkerValues> sets;
  std::optional<std::string> warning;
  for (const JsonValue& set : body.value_sets) {
    const std::string field = body.field_of(sets.size());
    const auto values = arrange(set, field, markers);
    if (!values) return std::unexpected(values.error());
    MarkerValues& bound = sets.emplace_back();
    for (size_t i = 0; i < markers.size(); ++i) {
      const Type& type = *markers[i].type;
      auto bytes = from_json(type, *(*values)[i]);
      if (!bytes)
        return wrong(field + (set.kind == Kind::array ? '[' + std::to_string(i) + ']' : '.' + markers[i].name),
                     "does not fit " + markers[i].name + " (" + to_cql(type) + "): " + shortened(bytes.error().detail));
      const std::optional<Bytes>& value = bound.emplace_back(*std::move(bytes));
      if (!warning && type.kind == TypeKind::timestamp && value && value->size() == sizeof(int64_t))
        warning = epoch_unit_warning(markers[i].name, load_big<int64_t>(value->data()));
    }
  }
  if (warning) body.warnings.push_back(*std::move(warning));
  return sets;
}

}  // namespace ringlet::http
