// One failed test rejects a row, whatever else the filter has. A row is folded only if all tests are made here.
#include "core/query/row_sieve.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/cql/plan/fold_plan.h"
#include "core/cql/plan/restrictions.h"
#include "core/cql/plan/selection.h"
#include "core/cql/plan/value_test.h"
#include "core/data/live_values.h"
#include "core/data/schema.h"
#include "core/query/select.h"

namespace ringlet {
namespace {

// Of tests and of aggregates. It keeps the work for a row small, so the sieve need not count it.
constexpr size_t kSievedTermsMax = 16;

bool is_single_cell(const Column& column) {
  return column.kind == ColumnKind::regular && !column.type->is_multi_cell();
}

}  // namespace

// A test of a tag skips whole partitions, which is cheaper. A group ends when the next partition begins, which the sieve would put off.
std::unique_ptr<RowSieve> RowSieve::of(const SelectRequest& request, cql::SelectionRun& selection) {
  const auto& tests = request.bound.where.filter.tests;
  if (tests.empty() && !request.bound.nearest && !selection.folds()) return nullptr;
  if (request.plan.distinct() || request.plan.selection().groups() || request.plan.table()->is_counter ||
      std::ranges::any_of(tests, [](const cql::ColumnTest& test) { return cql::is_tag(*test.column); }))
    return nullptr;
  auto sieve = std::make_unique<RowSieve>(request, selection);
  if (sieve->tests_.empty() && !sieve->folds_ && !sieve->bound_) sieve.reset();
  return sieve;
}

RowSieve::RowSieve(const SelectRequest& request, cql::SelectionRun& selection)
    : selection_(selection), now_(request.now) {
  size_t values = 0;
  for (const cql::ColumnTest& test : request.bound.where.filter.tests) {
    values += std::max<size_t>(test.values.size(), 1);
    if (is_single_cell(*test.column) && values <= kSievedTermsMax) tests_.push_back({&test, want(*test.column)});
  }
  if (const auto& nearest = request.bound.nearest) {
    const Column& column = *request.plan.shape().columns()[nearest->slot];
    if (!is_single_cell(column)) return;
    vector_ = want(column);
    bound_.emplace(nearest->measure, nearest->to);
  } else if (selection.folds()) {
    plan_folding(request);
  }
}

size_t RowSieve::want(const Column& column) {
  const auto at = static_cast<size_t>(std::ranges::find(wanted_, column.id, &WantedValue::column) - wanted_.begin());
  if (at == wanted_.size()) wanted_.push_back({.column = column.id, .value = {}});
  return at;
}

void RowSieve::plan_folding(const SelectRequest& request) {
  using Need = cql::FoldPlan::Need;
  const cql::RowFilter& filter = request.bound.where.filter;
  const auto& calls = request.plan.selection().fold_plan().calls;
  const auto needs_no_row = [](const auto& call) { return call.need == Need::count || call.need == Need::values; };
  folds_ = tests_.size() == filter.tests.size() && filter.tuples.empty() &&
           request.bound.per_partition_limit == UINT64_MAX && calls.size() <= kSievedTermsMax &&
           std::ranges::all_of(calls, needs_no_row);
  if (!folds_) return;
  for (const auto& call : calls)
    arguments_.push_back(call.need == Need::values ? std::optional(want(*call.column)) : std::nullopt);
}

bool RowSieve::absorbs(BytesView row) {
  if (!find_live_values(row, now_, wanted_)) return false;
  for (const Test& each : tests_) {
    const std::optional<BytesView>& value = wanted_[each.value].value;
    if (!value || !cql::passes_test(*each.test, *value)) return true;
  }
  if (bound_) {
    const std::optional<BytesView>& vector = wanted_[vector_].value;
    return !vector || bound_->of(*vector) <= to_beat_;
  }
  if (!has_open_group_) has_open_group_ = folds_ && selection_.group_is_open();  // the first row is shown
  if (has_open_group_) fold();
  return has_open_group_;
}

void RowSieve::fold() {
  for (size_t call = 0; call < arguments_.size(); ++call) {
    const std::optional<size_t> argument = arguments_[call];
    if (!argument) {
      selection_.add_count(call, 1);
    } else if (const std::optional<BytesView>& value = wanted_[*argument].value) {
      if (Status added = selection_.add_value(call, *value); !added && status_) status_ = std::move(added);
    }
  }
}

}  // namespace ringlet
