// The part of the planner that resolves the names and functions in one statement's expressions. Pure.
#pragma once

#include "core/influxql/plan.h"

namespace ringlet::influxql {

// The tags and fields of all sources, by their name and whether they are tags.
using Scope = std::map<std::pair<std::string, bool>, Key>;

bool takes_type(std::string_view function, ValueType type);

// Adds to the plan's inputs and calls. REQUIRES: the plan has its windows.
class Binder {
 public:
  Binder(Plan& plan, const Scope& scope) : plan_(plan), scope_(scope) {}

  Status bind_condition(Expr& expr) { return bind(expr, true); }
  Status bind_results();  // last

 private:
  uint32_t slot_of(const Expr& name, bool is_selected, bool takes_text = false);
  Status bind(Expr& expr, bool is_condition);
  Status bind_call(const Expr& expr, Call& call);
  Status bind_field(const Expr& expr, Call& call);
  Status bind_transform(const Expr& expr, series::TransformKind kind, Call& call);
  Status bind_ranking(const Expr& expr, Call& call);
  void quote_integer(const Expr& tag, Expr& other) const;
  void choose_form(Expr& field, Expr& other) const;
  void place_calls(Expr& expr) const;

  Plan& plan_;
  const Scope& scope_;
  size_t variables_ = 0;
  size_t transforms_ = 0;  // around the call that is being bound
};

}  // namespace ringlet::influxql
