// The tree of a statement that reads or deletes. The planner binds copies of its expressions to the columns of rows.
#pragma once

#include <optional>

#include "core/influxql/regex.h"
#include "core/influxql/value.h"
#include "core/series/fill.h"

namespace ringlet::influxql {

using series::Time;
using series::Window;

enum class Op : uint8_t {
  any,
  all,  // OR and AND, with two or more arguments
  equal,
  unequal,
  less,
  at_most,
  greater,
  at_least,
  matches,
  mismatches,
  add,
  subtract,
  bit_or,
  bit_xor,
  multiply,
  divide,
  remainder,
  bit_and,
  literal,
  string,
  duration,
  months,
  regex,
  wildcard,
  name,
  call,
  column,      // bound: the value at `slot`
  tag_column,  // bound: the same, with '' for null
  math,        // bound: the function number `slot`
};
inline bool is_binary(Op op) { return op <= Op::bit_and; }
inline bool is_comparison(Op op) { return op >= Op::equal && op <= Op::mismatches; }

enum class Cast : uint8_t { real, integer, text, boolean, field, tag, none };  // begins like ValueType

struct Expr {
  explicit Expr(Op its_op = Op::literal, Value its_value = Value::of_boolean(true));
  Expr(const Expr&);
  Expr(Expr&&) noexcept;
  Expr& operator=(const Expr&);
  Expr& operator=(Expr&&) noexcept;
  ~Expr();

  bool is_true() const { return op == Op::literal && value.is_true(); }
  bool is_false() const { return op == Op::literal && !value.is_true(); }
  bool is_time() const;  // the name `time`

  Op op;
  Cast cast = Cast::none;
  uint16_t height = 0;
  uint32_t slot = 0;
  Value value;       // of a literal, a duration or months. In a bound expression, its type is that of the result
  std::string text;  // of a string, a name or a call
  std::shared_ptr<const Regex> regex;
  std::vector<Expr> args;
};

struct Field {
  Expr expr;
  std::string alias = {};
};

struct Query;

struct From {  // a name, a regular expression or a subquery; with none of them, every measurement
  std::string database, policy, name;
  std::shared_ptr<const Regex> regex;
  std::shared_ptr<const Query> subquery;
};

struct Fill {
  series::FillKind kind = series::FillKind::null;
  Value constant;
  int64_t look_back = 0;
};

struct Page {
  uint64_t end() const { return limit == 0 ? UINT64_MAX : offset + limit; }
  bool contains(uint64_t index) const { return index >= offset && index < end(); }
  bool is_all() const { return limit == 0 && offset == 0; }
  uint64_t limit = 0, offset = 0;  // each at most INT64_MAX
};

struct Query {
  enum class Kind : uint8_t { select, measurements, field_keys, tag_keys, tag_values, series };
  Kind kind = Kind::select;
  std::vector<Field> fields;
  std::vector<From> from;
  Expr where;
  Expr with_key;  // a condition on a row that holds only a tag's key
  std::vector<Expr> group_by;
  Fill fill;
  std::optional<bool> is_descending;
  Page rows, series;
  std::string zone;
};

}  // namespace ringlet::influxql
