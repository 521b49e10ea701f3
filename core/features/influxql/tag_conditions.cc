// A regular expression that does not spell its values out is tried on each value of the tag. That is done only if nothing else selects.
#include "core/features/influxql/tag_conditions.h"

#include <set>

#include "core/influxql/operators/evaluate.h"

namespace ringlet::influxql {
namespace {

// Tests of which one must hold.
using Tests = std::vector<const Expr*>;

bool is_spelled_out(const Expr& test) { return test.op == Op::equal || !test.args[1].regex->choices().empty(); }

class TagPlanner {
 public:
  TagPlanner(std::span<const Column* const> columns, TableScan& table)
      : columns_(columns), table_(table), row_(columns.size()) {}

  Task<Result<series::TagFilter>> plan(const Expr& condition) {
    std::vector<Tests> clauses;
    add_clauses(condition, clauses);
    series::TagFilter filter;
    for (const bool lists : {false, true}) {
      for (const Tests& tests : clauses) {
        if (std::ranges::all_of(tests, [](const Expr* test) { return is_spelled_out(*test); }) == lists) continue;
        CO_TRY_STATUS(co_await add_to_filter(tests, filter));
        if (lists && !filter.empty()) break;
      }
      if (!filter.empty()) break;
    }
    co_return filter;
  }

 private:
  bool holds(const Expr& test, std::string_view text) {
    row_[test.args[0].slot] = tag_value(text);
    return evaluate(test, row_.data()).is_true();
  }

  // A series without the tag has no entry, so the test must fail for it.
  bool selects_by_tag(const Expr& test) {
    if ((test.op != Op::equal && test.op != Op::matches) || test.args[0].op != Op::tag_column) return false;
    return columns_[test.args[0].slot] != nullptr && (test.op == Op::matches || test.args[1].op == Op::string) &&
           !holds(test, "");
  }

  // An OR selects if each of its parts does, and takes one clause from each.
  void add_clauses(const Expr& expr, std::vector<Tests>& clauses) {
    if (selects_by_tag(expr)) clauses.push_back({&expr});
    if (expr.op == Op::all)
      for (const Expr& part : expr.args) add_clauses(part, clauses);
    if (expr.op != Op::any) return;
    Tests any;
    for (const Expr& part : expr.args) {
      std::vector<Tests> of_part;
      add_clauses(part, of_part);
      if (of_part.empty()) return;
      any.insert(any.end(), of_part.front().begin(), of_part.front().end());
    }
    clauses.push_back(std::move(any));
  }

  // False: the values are too many, or not known.
  Task<Result<bool>> list_matches(const Expr& test, const Column& column, std::vector<Bytes>& values) {
    std::set<Bytes, std::less<>> found;
    size_t bytes = 0;
    const auto take = [&](const ListedTagValue& listed) {
      const bool is_text = column.type->kind == TypeKind::text;
      if (is_text ? holds(test, listed.value) : holds(test, series::text_of(*column.type, listed.value)))
        bytes += found.emplace(listed.value).second ? listed.value.size() : 0;
      return found.size() <= series::kTagValuesMax && bytes <= series::kTagValueBytesMax;
    };
    CO_TRY(const bool is_complete, co_await table_.list_values(column, take));
    values.assign(found.begin(), found.end());
    co_return is_complete;
  }

  Task<Status> add_to_filter(const Tests& tests, series::TagFilter& filter) {
    constexpr size_t kListingsMax = 4;
    series::TagClause clause;
    for (const Expr* test : tests) {
      const Column& column = *columns_[test->args[0].slot];
      std::vector<Bytes>& values = clause.emplace_back(column.id).values;
      if (!is_spelled_out(*test)) {
        if (listings_++ >= kListingsMax) co_return Status{};
        CO_TRY(const bool is_complete, co_await list_matches(*test, column, values));
        if (!is_complete) co_return Status{};
        continue;
      }
      const Expr& other = test->args[1];
      const std::set<std::string, std::less<>> only{other.text};
      for (const std::string& text : test->op == Op::equal ? only : other.regex->choices()) {
        std::optional<Bytes> value = series::tag_of_text(column, text);
        if (!value) co_return Status{};
        values.push_back(*std::move(value));
      }
    }
    series::add_clause(std::move(clause), filter);
    co_return Status{};
  }

  const std::span<const Column* const> columns_;
  TableScan& table_;
  std::vector<Value> row_;
  size_t listings_ = 0;
};

}  // namespace

Task<Result<series::TagFilter>> plan_tag_filter(const Expr& condition, std::span<const Column* const> tag_columns,
                                                TableScan& table) {
  TagPlanner planner(tag_columns, table);
  co_return co_await planner.plan(condition);
}

}  // namespace ringlet::influxql
