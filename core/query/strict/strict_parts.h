// What the files of strict_check.h offer each other.
#pragma once

#include <string>
#include <string_view>

#include "core/cql/syntax/ast.h"
#include "core/query/strict/strict_check.h"

namespace ringlet::strict {

// `what` is a noun phrase, such as "BETWEEN".
std::unexpected<Error> rejected(const std::string& what);

// Walks the terms and selectors of a statement about one table.
class ExpressionCheck {
 public:
  // All of these outlive this.
  ExpressionCheck(const cql::PlanContext& plan, const Table& table, size_t markers, const StrictExecution* execution)
      : plan_(plan), table_(table), markers_(markers), execution_(execution) {}

  Status term(const cql::Term& term) const;
  Status terms(std::span<const cql::Term> terms) const;
  Status selector(const cql::Selector& selector) const;
  // None if the statement is only prepared, or the term has no such value. The execution itself reports a wrong value.
  std::optional<Bytes> value_of(const cql::Term& term, TypeKind kind) const;

 private:
  Status call(const cql::FunctionCall& call) const;
  Status selectors(std::span<const cql::Selector> selectors) const;
  bool is_zone(const cql::Term& term) const;

  const cql::PlanContext& plan_;
  const Table& table_;
  size_t markers_;
  const StrictExecution* execution_;
};

bool lacks_type(const cql::Selector& selector);  // for Cassandra, to which a literal has none
Status check_definition(const cql::Statement& statement, std::string_view text, const cql::PlanContext& plan);

}  // namespace ringlet::strict
