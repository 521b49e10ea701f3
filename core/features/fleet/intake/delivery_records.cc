// A node alone reads the table once. The rows of removed sites and nodes expire.
#include "core/features/fleet/intake/delivery_records.h"

#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/catalog/sites/site_role.h"
#include "core/node/node.h"
#include "core/node/own_tables.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {
namespace {

bool has_deliveries_table(const Node& node) {
  return node.catalog().schema()->table("ringlet_fleet", "deliveries") != nullptr;
}

}  // namespace

DeliveryRecords::DeliveryRecords(Node& node) : node_(node), started_ms_(now_ms()) {}

int64_t DeliveryRecords::now_ms() const { return node_.env().clock.wall().raw / 1000; }

Task<void> DeliveryRecords::load(std::string site) {
  Result<std::vector<Bytes>> cells;
  if (has_deliveries_table(node_)) {
    std::string text = "SELECT site, node, record FROM ringlet_fleet.deliveries ";
    text += site.empty() ? "LIMIT 100000" : "WHERE site = ?";
    cells = co_await run_as_node_on_any(node_, std::move(text), std::vector<Bytes>(site.empty() ? 0 : 1, site));
  }
  if (!cells) co_return;
  const std::string self = to_string(node_.info().host_id);
  for (size_t at = 0; at + 3 <= cells->size(); at += 3) {
    const auto record = records_.find((*cells)[at]);
    const Result<SiteDelivery> stored = decode_site_delivery((*cells)[at + 2]);
    if (!stored || record == records_.end()) continue;
    if (at == 0 || (*cells)[at] != (*cells)[at - 3]) record->second.others = {};
    if ((*cells)[at + 1] != self)
      record->second.others.merge(*stored);
    else if (!record->second.is_loaded)
      record->second.own.merge(*stored);
  }
  for (auto& [name, record] : records_) record.is_loaded |= site.empty() || name == site;
}

Task<void> DeliveryRecords::store(std::string site) {
  if (const Record& record = records_[site]; !record.is_loaded || record.stored_changes == record.changes) co_return;
  if (!has_deliveries_table(node_)) {
    if (!co_await ensure_own_keyspace(node_, "ringlet_fleet")) co_return;
    std::ignore = co_await run_as_node(node_,
                                       "CREATE TABLE IF NOT EXISTS ringlet_fleet.deliveries (site text, node text, "
                                       "record blob, PRIMARY KEY (site, node))");
  }
  const uint64_t changes = records_[site].changes;
  std::vector<Bytes> row{site, to_string(node_.info().host_id), encode_site_delivery(records_[site].own)};
  if (co_await run_as_node_on_any(
          node_, "INSERT INTO ringlet_fleet.deliveries (site, node, record) VALUES (?, ?, ?) USING TTL 2764800",
          std::move(row)))
    records_[site].stored_changes = std::max(records_[site].stored_changes, changes);
}

Task<void> DeliveryRecords::add_block(std::string site, std::string table, std::optional<BlockMark> mark) {
  if (!records_[site].is_loaded) co_await load(site);
  Record& record = records_[site];
  started_ms_ = std::min(started_ms_, now_ms());
  if (mark) {
    record.changes += record.own.add(table, *mark, now_ms(), started_ms_) ? 1 : 0;
  } else if ((record.own.heard_ms >= record.others.heard_ms ? record.own : record.others).sends_marks) {
    record.own = {.heard_ms = now_ms()};
    ++record.changes;
  }
  co_await store(std::move(site));
}

Task<ProgressRequest> DeliveryRecords::add_progress(std::string site, SiteProgress progress) {
  if (!records_[site].is_loaded) co_await load(site);
  const SiteRoleRef role = find_site(*node_.catalog().schema(), site);
  std::vector<ProgressWait> its_waits;
  for (const ProgressWait& wait : waits)
    if (role && std::ranges::count(role->keyspaces, wait.keyspace) > 0) its_waits.push_back(wait);
  const ProgressRequest request = progress_request(progress, its_waits);
  Record& record = records_[site];
  record.own.add(progress, request, now_ms());
  if (!its_waits.empty() || !node_.is_alone()) ++record.changes;
  co_await store(std::move(site));
  co_return request;
}

Task<SiteDeliveries> DeliveryRecords::read(std::string site) {
  const SchemaRef schema = node_.catalog().schema();
  std::vector<std::string> names;
  if (site.empty()) {
    std::erase_if(records_, [&schema](const auto& record) { return !find_site(*schema, record.first); });
    if (schema->access)
      for (const SiteRoleRef& role : schema->access->sites) names.push_back(role->name);
  } else if (find_site(*schema, site)) {
    names.push_back(site);
  }
  bool must_load = false;
  for (const std::string& name : names) must_load |= !records_[name].is_loaded || !node_.is_alone();
  if (must_load) co_await load(std::move(site));
  SiteDeliveries all;
  for (const std::string& name : names) (all[name] = records_[name].others).merge(records_[name].own);
  co_return all;
}

}  // namespace ringlet
