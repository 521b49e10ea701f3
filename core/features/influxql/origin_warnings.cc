// A site counts as selected unless its name alone makes a condition false.
#include "core/features/influxql/origin_warnings.h"

#include <algorithm>
#include <vector>

#include "core/influxql/operators/evaluate.h"
#include "core/influxql/time_range.h"

namespace ringlet::influxql {
namespace {

constexpr size_t kOriginWarningBytesMax = 4096;  // a pattern can match many measurements

bool excludes_site(const Plan& plan, const std::string& tag, const std::string& site) {
  std::vector<Value> row(plan.input_width());
  std::vector<uint8_t> is_known(row.size());
  for (size_t slot = 1; slot < row.size(); ++slot) {
    if (!plan.inputs[slot - 1].is_tag || plan.inputs[slot - 1].name != tag) continue;
    row[slot] = Value::of_text(site);
    is_known[slot] = 1;
  }
  return residual(plan.condition, row.data(), is_known).is_false();
}

// `plans` are a statement and its nested subqueries, the innermost last.
void add_warnings_within(const Origins& origins, std::vector<const Plan*>& plans, Window outer, std::string& warnings) {
  constexpr int64_t kNanosPerMillisecond = 1'000'000;
  const Plan& plan = *plans.back();
  const Window times = overlap(plan.times, outer);
  const TimeSpan millis{times.first / kNanosPerMillisecond, times.last / kNanosPerMillisecond};
  const SiteFilter selects = [&plans](const std::string& tag, const std::string& site) {
    return std::ranges::none_of(plans, [&](const Plan* one) { return excludes_site(*one, tag, site); });
  };
  for (const Measurement* measurement : plan.measurements) {
    const TableOrigins* const table = origins.of(measurement->table->id);
    if (table == nullptr || !table->may_warn() || warnings.size() > kOriginWarningBytesMax) continue;
    if (const std::string warning = table->warning(millis, selects); !warnings.contains(warning))
      warnings.append(warnings.empty() ? "" : ". ").append(warning);
  }
  for (const Plan& inner : plan.subqueries) {
    plans.push_back(&inner);
    add_warnings_within(origins, plans, times, warnings);
    plans.pop_back();
  }
}

}  // namespace

void add_origin_warnings(const Origins& origins, const Plan& plan, std::string& warnings) {
  std::vector<const Plan*> plans{&plan};
  add_warnings_within(origins, plans, {}, warnings);
}

}  // namespace ringlet::influxql
