// A peer's response is checked field by field, because it may come from another release.
#include "net/admin/ring_health.h"

#include <algorithm>
#include <ranges>

#include "core/base/json.h"
#include "core/membership/last_copies.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/table_groups.h"
#include "core/node/upkeep/healer.h"
#include "net/admin/answers.h"
#include "net/admin/hung_disk.h"
#include "net/admin/json_body.h"
#include "net/admin/relay_message.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

constexpr Duration kFindingWithin = seconds(1);
constexpr const char* kWorstFindingPath = "/api/v1/health/worst";

// Whether the node's replicas may lack rows, or take no new ones.
bool impairs_replicas(const Finding& finding) {
  constexpr std::string_view kCodes[] = {"damaged_files", "data_moved", "disk_silent",
                                         "flush_fails",   "log_holes",  "lost_files"};
  if (finding.code == "healing") return true;  // also while it is only a warning
  return finding.is_local && finding.level == HealthLevel::bad &&
         (finding.stops_writes || std::ranges::count(kCodes, finding.code) > 0);
}

// The users' tables that have a gap or a corrupt file here. Null if the node's faults are not confined to such tables.
Task<Json> impaired_tables(Node& node, const std::vector<Finding>& findings) {
  const auto affects_all = [](const Finding& one) {
    return impairs_replicas(one) && one.code != "damaged_files" && one.code != "healing";
  };
  if (std::ranges::any_of(findings, affects_all)) co_return nullptr;
  std::vector<std::set<TableId>> corrupt(node.shards().count());
  auto look = [&corrupt](Shard& shard) -> Task<void> {
    for (const auto& [table, files] : shard.engine.damaged_files()) corrupt[shard.id.raw].insert(table);
    co_return;
  };
  co_await node.shards().visit_all(look);
  std::set<std::string> names;
  const SchemaRef schema = node.catalog().schema();
  for (const TableId& id : corrupt | std::views::join) {
    const TableRef table = schema->table(id);
    if (!table || !is_user_table(*table)) co_return nullptr;
    names.insert(table->keyspace + "." + table->name);
  }
  for (std::string& name : node.service<Healer>().progress().gaps) {
    const size_t dot = name.find('.');
    const TableRef table =
        dot == std::string::npos ? nullptr : schema->table(name.substr(0, dot), name.substr(dot + 1));
    if (table && is_user_table(*table)) names.insert(std::move(name));
  }
  co_return Json(names);
}

bool is_healing(const Node& node) { return !node.service<Healer>().progress().gaps.empty(); }

// Among findings of one level, those about the node itself come first, because every node has those about the ring.
Task<Json> worst_finding(Node& node, const HealthMonitor& monitor) {
  std::vector<Finding> findings = monitor.latest().findings;
  if (is_disk_hung(node.env().clock, monitor) && monitor.latest().local_fault() == nullptr)
    findings.push_back({.code = "disk_silent",
                        .level = HealthLevel::bad,
                        .title = "The disk is not responding.",
                        .todo = "Check the disk or memory card."});
  Json json = {{"finding", nullptr}, {"impaired", std::ranges::any_of(findings, impairs_replicas)}};
  json["healing"] = is_healing(node);
  if (is_set(json, "impaired"))
    if (Json tables = co_await impaired_tables(node, findings); !tables.is_null())
      json["impaired_tables"] = std::move(tables);
  const auto worst =
      std::ranges::max_element(findings, {}, [](const Finding& one) { return std::pair(one.level, one.is_local); });
  if (worst != findings.end())
    json["finding"] = {{"level", name_of(worst->level)},
                       {"code", worst->code},
                       {"title", worst->title},
                       {"todo", worst->todo},
                       {"local", worst->is_local}};
  co_return json;
}

// The monitor's last verdict can be some seconds old, so it checks again unless its disk is late.
Task<Response> show_worst_finding(Reporter& reporter, const HealthMonitor& monitor) {
  if (!is_disk_late(reporter.node().env().clock, monitor)) std::ignore = co_await reporter.verdict();
  co_return Response{.body = dump(co_await worst_finding(reporter.node(), monitor))};
}

Task<void> ask_for_finding(Node& node, NodeId peer, Json& entry) {
  Request request;
  request.method = "GET";
  request.path = kWorstFindingPath;
  const auto reply = co_await node.env().net.call(peer, Traffic::data, encode_relayed(request),
                                                  node.env().clock.now() + kFindingWithin);
  const Result<Response> response = reply ? decode_relayed_response(*reply) : fail(reply.error());
  const Json body = response && response->status == 200 ? Json::parse(response->body, nullptr, false) : Json();
  if (!body.is_object()) {
    entry["unknown"] = !reply                                ? "it did not respond in time"
                       : response && response->status == 404 ? "it runs an earlier release"
                                                             : "it is starting or stopping";
    co_return;
  }
  entry["impaired"] = is_set(body, "impaired");
  entry["healing"] = is_set(body, "healing");
  if (const Json& tables = member_of(body, "impaired_tables");
      tables.is_array() && std::ranges::all_of(tables, &Json::is_string))
    entry["impaired_tables"] = tables;
  const Json& finding = member_of(body, "finding");
  if (!finding.is_object()) co_return;
  for (const char* name : {"level", "code", "title", "todo"})
    entry["finding"][name] = member_of(finding, name).is_string() ? member_of(finding, name) : Json("");
  entry["finding"]["local"] = is_set(finding, "local");
}

Task<Response> show_ring_health(Node& node, const HealthMonitor& monitor) {
  const RingRef ring = node.ring_keeper().ring();
  const NodeInfo& info = node.info();
  const auto describe = [&info](const NodeId& id, const std::string& address) {
    return Json{{"address", address}, {"host_id", to_string(id)}, {"self", id == info.host_id},
                {"finding", nullptr}, {"impaired", false},        {"healing", false}};
  };
  Json own = describe(info.host_id, info.address);
  own.update(co_await worst_finding(node, monitor));
  if (!ring || ring->has_left(info.host_id) || node.ring_keeper().was_let_go())
    co_return Response{.body = dump(Json{{"nodes", Json::array({own})}, {"endangered_tables", Json::array()}})};
  const RingState state = node.ring_keeper().state_of(ring, {});
  std::vector<Json> entries;
  for (const RingNode& member : ring->nodes())
    entries.push_back(member.id == info.host_id ? own : describe(member.id, member.address));
  TaskGroup asking;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (ring->nodes()[i].id == info.host_id) continue;
    if (state.down[i])
      entries[i]["unknown"] = "it is down";
    else if (node.catalog().format() == kFirstFormat)  // release 0.1.0 has no relay
      entries[i]["unknown"] = "it may run an earlier release";
    else
      asking.spawn(ask_for_finding(node, ring->nodes()[i].id, entries[i]));
  }
  co_await asking.join();
  NodeSet wholly;
  std::map<std::string, NodeSet> by_table;
  for (size_t i = 0; i < entries.size(); ++i) {
    const Json& tables = member_of(entries[i], "impaired_tables");
    wholly[i] = is_set(entries[i], "impaired") && tables.is_null();
    for (const Json& name : tables) by_table[name.get<std::string>()].set(i);
  }
  co_return Response{
      .body = dump(Json{{"nodes", entries}, {"endangered_tables", endangered_tables(state, wholly, by_table)}})};
}

}  // namespace

Task<Status> check_no_node_is_healing(Node& node) {
  const RingRef ring = node.ring_keeper().ring();
  if (!ring) co_return Status{};
  const RingState state = node.ring_keeper().state_of(ring, {});
  std::vector<Json> entries(ring->nodes().size(), Json::object());
  TaskGroup asking;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (ring->nodes()[i].id == node.info().host_id)
      entries[i]["healing"] = is_healing(node);
    else if (!state.down[i] && node.catalog().format() != kFirstFormat)
      asking.spawn(ask_for_finding(node, ring->nodes()[i].id, entries[i]));
  }
  co_await asking.join();
  for (size_t i = 0; i < entries.size(); ++i)
    if (is_set(entries[i], "healing"))
      co_return fail(Errc::invalid,
                     "node " + ring->nodes()[i].address +
                         " is recovering from corruption, and a node that is down may have the only other copy of some "
                         "rows; `ringlet status` there names the tables. Start that node if you can, or wait until the "
                         "finding has cleared. To continue without those rows, add --accept-data-loss");
  co_return Status{};
}

void add_ring_health_requests(Routes& routes, Routes& for_peers, Reporter& reporter, const HealthMonitor& monitor) {
  Node& node = reporter.node();
  for_peers.add(RouteSpec("GET", kWorstFindingPath, Need::login, "Reports the node's worst finding.")
                    .returns("`finding`, `impaired` and `healing`."),
                [&reporter, &monitor](const Request&) { return show_worst_finding(reporter, monitor); });
  routes.add(
      RouteSpec("GET", "/api/v1/ring/health", Need::login,
                "Asks every node of the ring for its worst finding, and waits for at most a second.")
          .exposed_for(Exposure::monitoring)
          .returns("`nodes`, each with `address`, `host_id`, `self`, `impaired` (its replicas may lack rows or take no "
                   "writes), `healing` and `finding`, which is null or has `level`, `code`, `title`, `todo` and "
                   "`local`. If only some tables are impaired, `impaired_tables` names them. A node "
                   "that could not be asked has the reason in `unknown`. `endangered_tables` have rows that an "
                   "impaired node leaves with one sound replica or none."),
      [&node, &monitor](const Request&) { return show_ring_health(node, monitor); });
}

}  // namespace ringlet::http
