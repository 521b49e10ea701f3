// The body of POST /api/v1/query: its fields, and its values as the types of a statement's markers. Pure.
//
// Always holds
//   - an error names the field that causes it, down to the single value
//   - a number keeps its digits: it never passes through a double
//   - a field that is not known causes a warning and no error, because earlier releases ignored it
#pragma once

#include <expected>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/data/json.h"
#include "core/query/result.h"

namespace ringlet::http {

inline constexpr size_t kQueryValuesMax = 20'000;  // JSON values in a body, at any depth

enum class RowFormat : uint8_t { text, typed, objects };

struct FieldError {
  std::string field;  // "page_size", "values[2]", "values_list[7].sensor"; empty if the whole body is wrong
  std::string message;
};

struct QueryBody {
  std::string text, keyspace, page_state;
  Consistency consistency = Consistency::one;
  int32_t page_size = 0;
  RowFormat format = RowFormat::text;
  bool trace = false;
  bool is_list = false;               // the value sets came from `values_list`
  std::vector<JsonValue> value_sets;  // one for each execution; none if the body has no values
  std::vector<std::string> warnings;
  std::vector<std::string> unknown;  // the first names that are no fields

  std::string field_of(size_t value_set) const;  // "values" or "values_list[7]"
};
std::expected<QueryBody, FieldError> read_query_body(std::string_view text);

using MarkerValues = std::vector<std::optional<Bytes>>;  // nullopt is null

// Converts every value set. Adds one warning to the body if a timestamp seems to be in the wrong unit.
std::expected<std::vector<MarkerValues>, FieldError> bind_values(QueryBody& body,
                                                                 std::span<const ResultColumn> markers);

}  // namespace ringlet::http
