// Which sites a report depends on (core/query/origins.h). Pure.
#pragma once

#include <vector>

#include "core/query/origins.h"
#include "net/admin/report/report_plan.h"

namespace ringlet::http {

// The sites of the report's series, and those that its selection asks for although none of their rows has arrived.
SiteFilter sites_of_report(const ReportPlan& plan, std::vector<series::TagList> selection);
// Only the latter. No statement of the report reads their rows, so none warns of them.
SiteFilter sites_without_series(const ReportPlan& plan, std::vector<series::TagList> selection);

}  // namespace ringlet::http
