// Parses InfluxQL into statements. Pure.
//
// Always holds
//   - time, memory and the depth of recursion are bounded by limits.h, whatever the text
//   - a bound parameter is one token, and is never parsed as text
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace ringlet::influxql {

struct Query;  // syntax.h

struct Statement {
  enum class Kind : uint8_t {
    show_databases,
    show_policies,
    create_database,
    create_policy,
    alter_policy,
    read,           // SELECT, and SHOW of what a database holds
    delete_points,  // DELETE and DROP SERIES. Their query is that of SHOW SERIES
    drop_measurement,
    unsupported,  // running it fails with `advice`
  };
  bool changes_schema() const { return kind >= Kind::create_database && kind <= Kind::alter_policy; }
  bool deletes() const { return kind == Kind::delete_points || kind == Kind::drop_measurement; }

  Kind kind = Kind::show_databases;
  std::string database = {}, policy = {};  // empty: the statement names none
  bool has_options = false;                // such as a duration
  bool is_default = false;
  std::optional<uint64_t> duration_seconds = {};  // 0: forever
  std::shared_ptr<const Query> query = {};
  const char* advice = nullptr;
  const char* warning = "";  // to send with its result
};

// `parameters` is empty, or a JSON object with a value for each $name. An error has InfluxDB's form, "error parsing query: ...".
Result<std::vector<Statement>> parse(std::string_view text, std::string_view parameters = {});

// nullopt unless the text is one statement about databases or retention policies.
std::optional<Statement> parse_database_statement(std::string_view text);

}  // namespace ringlet::influxql
