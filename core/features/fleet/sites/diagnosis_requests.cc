// A request is open while `answered` differs from it, so the administrator and the site never write the same cell.
#include "core/features/fleet/sites/diagnosis_requests.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/utf8.h"
#include "core/catalog/catalog.h"
#include "core/features/fleet/sites/hub.h"
#include "core/node/own_tables.h"

namespace ringlet::fleet {
namespace {

Bytes bigint_cell(uint64_t number) {
  Bytes cell;
  ByteWriter(cell).big(number);
  return cell;
}

bool has_diagnoses(Node& node) { return node.catalog().schema()->table(kFleetKeyspace, "diagnoses") != nullptr; }

std::unexpected<Error> no_site_to_diagnose(const std::string& site) {
  return fail(Errc::not_found, "there is no site " + printable(site) + ": `ringlet site list` shows the names");
}

}  // namespace

Task<Status> request_diagnosis(Node& node, std::string site) {
  CO_TRY_STATUS(require_format(node.catalog().format(), kManagedSitesFormat, "diagnosing a site"));
  CO_TRY(const StoredDiagnosis stored, co_await stored_diagnosis(node, site));
  CO_TRY(const std::vector<SiteLine> lines, co_await node.service<Hub>().list());
  if (std::ranges::none_of(
          lines, [&site](const SiteLine& line) { return line.role->name == site && line.total.allows_diagnosis; }))
    co_return invalid("the site " + site +
                      " has not reported its owner's consent: it must run with `ringlet serve --hub-diagnose`");
  if (stored.open_request != 0) co_return Status{};
  if (!has_diagnoses(node))
    CO_TRY_STATUS(co_await run_as_node(
        node,
        "CREATE TABLE IF NOT EXISTS ringlet_fleet.diagnoses (name text PRIMARY KEY, requested bigint, "
        "answered bigint, received bigint, report text) WITH default_time_to_live = 604800"));
  std::vector<Bytes> row{site, bigint_cell(uint64_t{short_hash(node.env().rng.secret(8))} + 1)};
  const OwnRow columns{"ringlet_fleet.diagnoses", {"name"}, {"requested"}};
  CO_TRY_STATUS(co_await replace_own_row(node, columns, std::move(row)));
  co_return Status{};
}

Task<Result<StoredDiagnosis>> stored_diagnosis(Node& node, std::string site) {
  if (!find_site(*node.catalog().schema(), site)) co_return no_site_to_diagnose(site);
  if (!has_diagnoses(node)) co_return StoredDiagnosis{};
  std::vector<Bytes> key{site};
  CO_TRY(std::vector<Bytes> cells,
         co_await run_as_node(
             node, "SELECT requested, answered, received, report FROM ringlet_fleet.diagnoses WHERE name = ?",
             std::move(key)));
  if (cells.empty()) co_return StoredDiagnosis{};
  co_return StoredDiagnosis{cells[0] == cells[1] ? 0 : ByteReader(cells[0]).big<uint64_t>(),
                            Timestamp{ByteReader(cells[2]).big<int64_t>()}, std::move(cells[3])};
}

Task<Result<uint64_t>> exchange_diagnosis(Node& node, std::string site, const SiteReport& report) {
  CO_TRY(const StoredDiagnosis stored, co_await stored_diagnosis(node, site));
  if (stored.open_request == 0 || stored.open_request != report.diagnosis_request) co_return stored.open_request;
  std::vector<Bytes> row{site, bigint_cell(stored.open_request),
                         bigint_cell(static_cast<uint64_t>(node.env().clock.wall().raw)), report.diagnosis};
  const OwnRow columns{"ringlet_fleet.diagnoses", {"name"}, {"answered", "received", "report"}};
  CO_TRY_STATUS(co_await replace_own_row(node, columns, std::move(row)));
  co_return uint64_t{0};
}

Task<void> forget_diagnosis(Node& node, std::string site) {
  std::vector<Bytes> key{std::move(site)};
  if (has_diagnoses(node))
    std::ignore = co_await run_as_node(node, "DELETE FROM ringlet_fleet.diagnoses WHERE name = ?", std::move(key));
}

}  // namespace ringlet::fleet
