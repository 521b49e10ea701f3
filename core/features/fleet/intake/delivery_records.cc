// A node alone reads the table once. The rows of removed sites and nodes expire.
#include "core/features/fleet/intake/delivery_records.h"

#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/catalog/sites/site_role.h"
#include "core/node/calls.h"
#include "core/node/node.h"
#include "core/node/own_tables.h"
#include "core/replication/rules/node_info.h"

namespace ringlet {
namespace {

bool has_deliveries_table(const Node& node) {
  return node.catalog().schema()->table("ringlet_fleet", "deliveries") != nullptr;
}

// The tables that the site has sent, or else all that it may send.
std::vector<uint32_t> site_scopes(const SiteRole& role, std::initializer_list<const SiteDelivery*> records) {
  std::vector<uint32_t> scopes;
  for (const SiteDelivery* record : records)
    for (const auto& [name, table] : record->tables)
      if (const size_t dot = name.find('.'); dot != name.npos)
        scopes.push_back(table_scope(std::string_view(name).substr(0, dot), std::string_view(name).substr(dot + 1)));
  if (scopes.empty())
    for (const std::string& keyspace : role.keyspaces) scopes.push_back(table_scope(keyspace, ""));
  std::ranges::sort(scopes);
  return scopes;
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
    Result<SiteDelivery> stored = decode_site_delivery((*cells)[at + 2]);
    if (!stored || record == records_.end()) continue;
    if (at == 0 || (*cells)[at] != (*cells)[at - 3]) record->second.others = {};
    if ((*cells)[at + 1] != self) {
      record->second.others.merge(*stored);
    } else if (!record->second.is_loaded) {
      stored->standing.resume(now_ms());
      record->second.own.merge(*stored);
    }
  }
  if (site.empty()) refreshed_ms_ = now_ms();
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
  SiteDelivery stored = records_[site].own;
  if (node_.catalog().format() < kProgressDetailsFormat) stored.standing = {};
  std::vector<Bytes> row{site, to_string(node_.info().host_id), encode_site_delivery(stored)};
  const OwnRow columns{"ringlet_fleet.deliveries", {"site", "node"}, {"record"}, 2'764'800};
  if (co_await replace_own_row_on_any(node_, columns, std::move(row)))
    records_[site].stored_changes = std::max(records_[site].stored_changes, changes);
}

Task<void> DeliveryRecords::add_block(std::string site, std::string table, std::optional<BlockMark> mark) {
  if (!records_[site].is_loaded) co_await load(site);
  Record& record = records_[site];
  started_ms_ = std::min(started_ms_, now_ms());
  if (!record.own.tables.contains(table) && mark && on_change) on_change();
  if (mark) {
    record.changes += record.own.add(table, *mark, now_ms(), started_ms_) ? 1 : 0;
  } else if ((record.own.heard_ms >= record.others.heard_ms ? record.own : record.others).sends_marks) {
    record.own = {.heard_ms = now_ms(), .standing = std::move(record.own.standing)};
    ++record.changes;
  }
  co_await store(std::move(site));
}

Task<ProgressRequest> DeliveryRecords::add_progress(std::string site, SiteProgress progress) {
  if (!records_[site].is_loaded) co_await load(site);
  const SiteRoleRef role = find_site(*node_.catalog().schema(), site);
  std::vector<ProgressWait> its_waits;
  for (const ProgressWait& wait : waits)
    if (role && (wait.keyspace.empty() || std::ranges::count(role->keyspaces, wait.keyspace) > 0))
      its_waits.push_back(wait);
  ProgressRequest request = progress_request(progress, its_waits);
  Record& record = records_[site];
  SiteStanding& standing = record.own.standing;
  standing.merge(record.others.standing);
  if (on_change) on_change();
  if (progress.details && progress.details->is_of_report) {
    request = {};
  } else {
    record.own.add(progress, request, now_ms());
    if (request.again_seconds == 0) request.again_seconds = standing.follow_up_seconds(progress, now_ms());
    if (!progress.details) progress.through_ms = record.own.slowest_node(now_ms())->through_ms;
  }
  const auto remark = remarks.find(site);
  request.wants_report = progress.details && (!standing.is_checked(progress, started_ms_) ||
                                              (remark != remarks.end() && remark->second.restored_to_ms));
  const bool is_news = standing.add(progress, request.again_seconds, now_ms(), started_ms_);
  if (is_news || !its_waits.empty() || !node_.is_alone()) ++record.changes;
  co_await store(std::move(site));
  co_return request;
}

// The site's progress may have gone to another node.
Task<void> DeliveryRecords::add_report(std::string site, ReportedDelivery report) {
  if (!records_[site].is_loaded || !node_.is_alone()) co_await load(site);
  Record& record = records_[site];
  record.own.standing.merge(record.others.standing);
  started_ms_ = std::min(started_ms_, now_ms());
  record.own.standing.add(report, now_ms(), started_ms_);
  if (on_change) on_change();
  if (node_.catalog().format() < kProgressDetailsFormat) co_return;
  ++record.changes;
  co_await store(std::move(site));
}

Task<void> DeliveryRecords::refresh() {
  const SchemaRef schema = node_.catalog().schema();
  bool must_load = !node_.is_alone() || !has_refreshed();
  if (schema->access)
    for (const SiteRoleRef& role : schema->access->sites) must_load |= !records_[role->name].is_loaded;
  if (must_load) co_await load({});
  if (!schema->access || node_.catalog().format() < kProgressDetailsFormat) co_return;
  for (const SiteRoleRef& role : schema->access->sites) {
    Record& record = records_[role->name];
    record.own.standing.merge(record.others.standing);
    if (!record.own.standing.note_missed_progress(node_.is_alone() ? now_ms() : refreshed_ms_)) continue;
    ++record.changes;
    co_await store(role->name);
  }
}

std::vector<Origin> DeliveryRecords::origins() const {
  constexpr int64_t kRefreshMillisMax = 120'000;
  static const Record kNoRecord;
  const SchemaRef schema = node_.catalog().schema();
  const FormatVersion format = node_.catalog().format();
  const bool is_known = format >= kProgressDetailsFormat || (node_.is_alone() && node_.calls().offers_progress());
  // A site is not overdue only because this node has not yet read what another one has heard.
  const int64_t now = now_ms(),
                as_of = node_.is_alone() ? now : std::clamp(refreshed_ms_, now - kRefreshMillisMax, now);
  std::vector<Origin> all;
  if (!schema->access) return all;
  for (const SiteRoleRef& role : schema->access->sites) {
    const auto found = records_.find(role->name);
    const auto remark = remarks.find(role->name);
    const Record& record = found == records_.end() ? kNoRecord : found->second;
    SiteStanding standing;
    if (is_known) (standing = record.own.standing).merge(record.others.standing);
    const size_t first = all.size();
    const SiteRemarks of_site = remark == remarks.end() ? SiteRemarks{} : remark->second;
    if (role->secret_hash.empty())  // it is only invited, or is revoked
      standing.list_final_loss(role->name, of_site, all);
    else
      standing.list_origins(role->name, of_site, as_of, all);
    if (TimeSpans lost = ended_boxes ? ended_boxes(*role) : TimeSpans(); !lost.empty())
      all.push_back({.kind = role->secret_hash.empty() ? Origin::Kind::former_site : Origin::Kind::replaced_box,
                     .sites = {role->name},
                     .through_ms = kOriginMillisMax,
                     .live_ms = kOriginMillisMax,
                     .lost = std::move(lost)});
    for (Origin& origin : std::span(all).subspan(first)) {
      // Rows that are known to be missing may be the first ones of a table.
      const bool lacks_rows = origin.state == Origin::State::lagging || !origin.lost.empty();
      if (origin.scopes.empty())
        origin.scopes = lacks_rows ? site_scopes(*role, {}) : site_scopes(*role, {&record.own, &record.others});
    }
  }
  return all;
}

Task<TimeSpans> DeliveryRecords::losses_if_ended(std::string site) {
  if (!records_[site].is_loaded || !node_.is_alone()) co_await load(site);
  SiteStanding standing = records_[site].own.standing;
  standing.merge(records_[site].others.standing);
  const auto remark = remarks.find(site);
  co_return standing.losses_if_ended(remark == remarks.end() ? SiteRemarks{} : remark->second, now_ms());
}

uint32_t DeliveryRecords::window_seconds(const std::string& table) const {
  for (const auto& [site, record] : records_)
    for (const SiteDelivery* delivery : {&record.own, &record.others})
      if (const auto marks = delivery->tables.find(table); marks != delivery->tables.end())
        return marks->second.window_seconds;
  return 0;
}

int64_t DeliveryRecords::last_write_ms(const std::string& site) const {
  const auto found = records_.find(site);
  if (found == records_.end()) return 0;
  return std::max(found->second.own.standing.last_write_ms(), found->second.others.standing.last_write_ms());
}

AlertHolds DeliveryRecords::holds_of(const Origin& site) const {
  constexpr uint32_t kRoundSecondsMin = 20, kRoundSecondsMax = 366 * 86'400;  // a shorter one is within any patience
  SiteDelivery delivery;
  if (const auto found = records_.find(site.sites.front()); found != records_.end())
    for (const SiteDelivery* one : {&found->second.others, &found->second.own})
      delivery.merge({.heard_ms = one->heard_ms,
                      .ahead_ms = one->ahead_ms,
                      .interval_seconds = one->interval_seconds,
                      .nodes = one->nodes,
                      .tables = {}});
  AlertHolds holds = delivery.slowest_node(now_ms()).value_or(SiteDelivery::OfNode{}).holds;
  for (AlertHold& hold : holds) hold.live_ms -= delivery.ahead_ms;
  if (holds.empty()) holds.push_back({.live_ms = site.live_ms});
  const uint64_t round = delivery.interval_seconds < kRoundSecondsMin ? 0 : delivery.interval_seconds;
  for (AlertHold& hold : holds) {
    hold.sites.insert(hold.sites.begin(), site.sites.front());
    hold.round_seconds = static_cast<uint32_t>(std::min<uint64_t>(hold.round_seconds + round, kRoundSecondsMax));
  }
  return holds;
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
