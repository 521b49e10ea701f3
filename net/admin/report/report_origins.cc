// In a table that sites fill, the site is the first value of a series' key.
#include "net/admin/report/report_origins.h"

#include <algorithm>
#include <set>
#include <utility>

namespace ringlet::http {
namespace {

std::set<Bytes> listed_report_sites(const ReportPlan& plan) {
  std::set<Bytes> sites;
  for (const auto& [name, key] : plan.all_series())
    if (!key.empty()) sites.insert(key.front());
  return sites;
}

}  // namespace

SiteFilter sites_of_report(const ReportPlan& plan, std::vector<series::TagList> selection) {
  return [listed = listed_report_sites(plan), selection = std::move(selection)](const std::string& column,
                                                                                const std::string& site) {
    return selection.empty() || std::ranges::any_of(selection, [&](const series::TagList& tags) {
             for (const auto& [name, value] : tags)
               if (name == column) return value == site;
             return tags.empty() || column != series::kSiteColumn || listed.contains(site);
           });
  };
}

SiteFilter sites_without_series(const ReportPlan& plan, std::vector<series::TagList> selection) {
  return [listed = listed_report_sites(plan), selects = sites_of_report(plan, std::move(selection))](
             const std::string& column, const std::string& site) {
    return (column != series::kSiteColumn || !listed.contains(site)) && selects(column, site);
  };
}

}  // namespace ringlet::http
