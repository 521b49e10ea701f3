// What this node knows of the ring: its own facts, and of the others what the catalog says and whether they answer.
#include "net/admin/ring_requests.h"

#include <algorithm>

#include "core/base/json.h"
#include "core/catalog/catalog_retry.h"
#include "core/catalog/member_names.h"
#include "core/env/run_on.h"
#include "core/features/fleet/sites/hub.h"
#include "core/features/jobs/ring_jobs.h"
#include "core/features/uplink/uplinks.h"
#include "core/membership/change_blockers.h"
#include "core/membership/formation.h"
#include "core/membership/invitations.h"
#include "core/membership/membership.h"
#include "core/membership/peers.h"
#include "core/membership/rebalance.h"
#include "core/membership/repairs.h"
#include "core/membership/ring_keeper.h"
#include "core/membership/stalled_replacement.h"
#include "core/replication/rules/current_copies.h"
#include "core/replication/rules/replication_change.h"
#include "core/replication/rules/token_allocator.h"
#include "net/admin/answers.h"
#include "net/admin/hung_disk.h"
#include "net/admin/json_body.h"
#include "net/admin/node_names.h"
#include "net/admin/ring_health.h"
#include "net/admin/version_report.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;
constexpr uint32_t kHoursMax = 24 * 30, kUsesMax = 256;
constexpr BodyCondition kReplacesNode{"with `replaces`",
                                      [](const Json& body) { return member_of(body, "replaces").is_string(); }};

Task<Json> own_facts(Node& node) {
  const NodeInfo& info = node.info();
  // The disk may hang, so it is asked only before the monitor has measured it.
  const HealthMonitor& monitor = node.service<HealthMonitor>();
  std::optional<DiskSpace> disk = monitor.disk_space();
  if (!disk && !is_disk_late(node.env().clock, monitor)) {
    const auto measure = [&] { return node.env().disk.space(); };
    if (const auto space = co_await run_on(node.env().local, measure)) disk = *space;
  }
  Json json = {{"name", info.name},
               {"rack", info.rack},
               {"data_center", info.data_center},
               {"address", info.address},
               {"host_id", to_string(info.host_id)},
               {"version", info.version},
               {"state", node.local().reserve().full() ? "full" : "up"},
               {"since_ms", info.started.raw / 1000},
               {"owns", 1},
               {"rows", 1},
               {"votes", true},
               {"memory_limit", info.memory_bytes}};
  if (disk) {
    json["disk_total"] = disk->total_bytes;
    json["disk_used"] = disk->total_bytes - disk->free_bytes;
  }
  co_return json;
}

void add_place(const RingNode& entry, Json& json) {
  json["name"] = json["address"] = entry.address;
  json["rack"] = entry.rack;
  json["data_center"] = entry.data_center;
  json["host_id"] = to_string(entry.id);
  json["witness"] = entry.is_witness();
  if (!entry.is_witness()) json["copy"] = name_of(entry.copy);
  if (json.value("state", "") == "down" || entry.is_witness()) return;
  if (entry.state == RingNode::State::joining || entry.state == RingNode::State::joined) json["state"] = "joining";
  if (entry.state == RingNode::State::replacing) {
    json["state"] = "replacing";
    return;
  }
  if (entry.state > RingNode::State::normal && entry.state != RingNode::State::joined) json["state"] = "leaving";
}

Task<Response> show_ring(Node& node, std::string warning = "", NodeNames* names = nullptr) {
  const RingRef ring = co_await node.catalog().ring();
  if (ring && names != nullptr) co_await names->refresh(ring);
  Json own = co_await own_facts(node);
  const RingVersions versions = node.version_gate().versions();
  const Json format = format_json(node.version_gate());
  add_node_version(versions, node.info().host_id, own);
  if (!ring)
    co_return Response{.body = dump(Json{{"nodes", Json::array({std::move(own)})}, {"copies", 1}, {"format", format}})};
  const UsualReplication usual = usual_replication(*node.catalog().schema(), *ring);
  const Placement placement(ring, usual.options);
  const std::vector<double> owned = effective_ownership(placement);
  const RingState state = node.ring_keeper().state_of(ring, {});
  double all = 0;
  for (const double part : owned) all += part;
  Json nodes = Json::array();
  for (size_t i = 0; i < ring->nodes().size(); ++i) {
    const RingNode& entry = ring->nodes()[i];
    const bool is_self = entry.id == node.info().host_id;
    const bool has_all = entry.state == RingNode::State::joined || entry.state == RingNode::State::left;
    Json json = is_self ? own : Json::object();
    if (!is_self) {
      const RingKeeper::Sight sight = node.ring_keeper().sight_of(entry.id);
      json["state"] = sight.answers ? "up" : "down";
      json["since_ms"] = sight.since.raw / 1000;
      if (sight.has_lost_data)
        json["trouble"] = "it appears to have lost its data: a different node responds at its address";
      if (!sight.answers && node.membership().formation().is_rival(entry))
        json["trouble"] = "a node of another ring runs in its place: `ringlet status` names the way out";
      if (sight.is_full) json["trouble"] = "its disk is full";
      if (entry.state == RingNode::State::dead) json["trouble"] = "it is being removed";
      if (sight.answers && entry.is_moving()) json["progress"] = has_all ? 1.0 : sight.progress;
    }
    if (Peers* const peers = node.membership().peers(); peers != nullptr && peers->fence().has_failing_log(entry.id))
      json["trouble"] = "its disk hangs or fails";
    add_place(entry, json);
    if (names != nullptr && !names->of(entry.id).empty()) json["node_name"] = names->of(entry.id);
    if (auto name = member_name(*node.catalog().entries(), entry.id); !name.empty()) json["advertised_name"] = name;
    add_node_version(versions, entry.id, json);
    json["owns"] = all > 0 ? owned[i] / all : 0;
    json["rows"] = std::min(1.0, owned[i]);
    json["votes"] = state.voters.contains(entry.id);
    if (entry.moves_tokens()) json["moves_tokens"] = true;
    if (is_self && entry.is_moving()) json["progress"] = node.ring_keeper().transfer().done();
    nodes.push_back(std::move(json));
  }
  Json body = {{"nodes", std::move(nodes)}, {"copies", usual.copies}, {"format", format}};
  body["imbalance"] = imbalance(placement);
  body["rebalancing"] = is_rebalance_wanted(node.catalog()) || ring->token_mover() != nullptr;
  const CatalogEntriesRef entries = node.catalog().entries();
  body["waits_for"] = change_blockers(state, given_up_nodes(*ring, *entries));
  body["stalled_replacement"] = stalling_nodes(state, *entries).any();
  if (!warning.empty()) body["warning"] = warning;
  co_return Response{.body = dump(body)};
}

Task<Response> rebalance(const Call& call, Node& node) {
  const bool cancels = is_set(call.body, "cancel");
  if (const Status free = check_can_start(node, JobKind::topology); !free && !cancels) co_return refuse(free.error());
  if (const RingRef ring = co_await node.catalog().ring()) {
    const Status done = co_await (cancels ? cancel_rebalance(node.catalog())
                                          : start_rebalance(node.catalog(), node.ring_keeper().state_of(ring, {})));
    if (!done) co_return refuse(done.error());
  }
  co_return co_await show_ring(node);
}

Task<Response> finalize(Node& node) {
  const auto active = co_await node.service<RingJobs>().finalize();
  if (!active) co_return refuse(active.error());
  co_return co_await show_ring(node);
}

Replications unrepaired_of(Node& node) {
  return node.repairs() != nullptr ? node.repairs()->unrepaired_replications() : Replications{};
}

Json single_copies_of(Node& node) {
  Json names = Json::array();
  for (const KeyspaceRef& keyspace : single_copy_keyspaces(*node.catalog().schema())) names.push_back(keyspace->name);
  return names;
}

// A following keyspace ignores data centres, so in a ring that has several the user must say where the copies belong.
Status check_can_add_copies(Node& node) {
  TRY_STATUS(require_format(node.catalog().format(), kReplicationNotesFormat, "--add-copies"));
  if (data_nodes_of(node.ring_keeper().ring().get()).size() <= 1) return {};
  return fail(Errc::invalid,
              "--add-copies needs a ring with one data center: set each keyspace's replication with ALTER KEYSPACE");
}

Task<Status> add_copies(Node& node) {
  CO_TRY_STATUS(check_can_add_copies(node));
  CommandPlan plan = [&node](const Schema& schema) -> Result<CatalogCommand> {
    const NodesByCenter nodes = data_nodes_of(node.ring_keeper().ring().get());
    const ReplicationMap following = following_replication(count_nodes(nodes));
    CatalogCommand command{schema.version, {}};
    for (const KeyspaceRef& keyspace : single_copy_keyspaces(schema))
      command.changes.emplace_back(with_replication(*keyspace, staged_replication(*keyspace, following, nodes)));
    return command;
  };
  co_return co_await propose_with_retry(node.catalog(), std::move(plan));
}

Task<Response> preview_invitation(Node& node) {
  co_return Response{.body = dump(Json{{"single_copy_keyspaces", single_copies_of(node)},
                                       {"can_add_copies", check_can_add_copies(node).has_value()}})};
}

Task<Response> invite(const Call& call, Node& node) {
  const auto uses = static_cast<uint32_t>(count_of(call.body, "uses").value_or(1));
  const auto hours = static_cast<uint32_t>(count_of(call.body, "hours").value_or(24));
  const std::string replaced = string_of(call.body, "replaces");
  const bool accepts = is_set(call.body, "accept_data_loss");
  if (!replaced.empty() && !accepts)
    if (const Status safe = co_await node.ring_keeper().check_replacement_is_lossless(replaced, unrepaired_of(node));
        !safe)
      co_return refuse(safe.error());
  if (!replaced.empty() && !accepts)
    if (const Status whole = co_await check_no_node_is_healing(node); !whole) co_return refuse(whole.error());
  if (!replaced.empty() && accepts)
    if (const Status given_up = co_await node.ring_keeper().accept_loss_of(replaced); !given_up)
      co_return refuse(given_up.error());
  if (is_set(call.body, "add_copies"))
    if (const Status added = co_await add_copies(node); !added) co_return refuse(added.error());
  const auto token = co_await node.invitations().invite(uses, hours, replaced);
  if (!token) co_return refuse(token.error());
  co_return Response{.body = dump(Json{{"token", *token},
                                       {"port", node.info().peer_port},
                                       {"single_copy_keyspaces", single_copies_of(node)},
                                       {"can_add_copies", check_can_add_copies(node).has_value()}})};
}

Task<Response> let_go(const Call& call, Node& node) {
  const bool accepts = is_set(call.body, "accept_data_loss");
  // A dead node can always be removed, because a job may be waiting for it.
  const std::string leaves = string_of(call.body, "leaves");
  const bool is_self = leaves.empty() || leaves == node.info().address || leaves == to_string(node.info().host_id) ||
                       leaves == node.info().advertised_name;
  if (is_self)
    if (const Status free = check_can_start(node, JobKind::topology); !free) co_return refuse(free.error());
  if (!accepts && !node.is_alone())
    if (const Status sent = co_await node.service<Uplinks>().check_can_leave(is_self ? "" : leaves); !sent)
      co_return refuse(sent.error());
  if (!accepts && !is_self)
    if (const Status whole = co_await check_no_node_is_healing(node); !whole) co_return refuse(whole.error());
  Result<std::string> warning;
  if (auto* const hub = node.find_service<fleet::Hub>();
      hub != nullptr && is_self && !is_set(call.body, "strand_sites"))
    warning = co_await hub->check_can_leave();
  if (!warning) co_return refuse(warning.error());
  const Status begun = co_await node.ring_keeper().let_go(leaves, accepts, unrepaired_of(node));
  if (!begun) co_return refuse(begun.error());
  co_return co_await show_ring(node, *warning);
}

}  // namespace

void add_ring_requests(Routes& routes, Routes& for_peers, Node& node) {
  const auto names = std::make_shared<NodeNames>(node);
  names->add_to(for_peers);
  routes.add(
      RouteSpec("GET", "/api/v1/ring", Need::login, "Lists the ring's nodes as this node sees them.")
          .exposed_for(Exposure::monitoring)
          .returns(
              "`copies` (the highest replication factor) and `nodes`, each with `name`, `address`, "
              "`host_id`, `data_center`, `rack`, `state` (`up`, `full`, `down`, `joining`, `replacing` or "
              "`leaving`), `since_ms`, `owns` (its share of all copies, 0 to 1), `rows` (the share of the rows that it "
              "has a copy of), "
              "`votes` and, where they apply, `node_name` (its `--name`), `advertised_name`, `progress`, "
              "`moves_tokens` and `trouble`. A ring of "
              "several nodes has "
              "`imbalance` (the largest relative distance from an even share), `rebalancing` and `waits_for` (the down "
              "nodes that hold up a topology change), and `stalled_replacement` if that change is a replacement. "
              "Its nodes have `witness` (true or false), and its data nodes `copy` (`current`, `stale` or "
              "`catching_up`). "
              "A node whose release is known has `version` and `format_supported`. The responding node adds "
              "`memory_limit`, `disk_total` and `disk_used`. `format` has the ring's `active` format version, the "
              "`target` and `blockers` of a `pending` upgrade, `automatic_in_seconds` and a `summary`."),
      [&node, names](const Request&) { return show_ring(node, "", names.get()); });
  routes.add(RouteSpec("POST", "/api/v1/ring", Need::administrator, "Starts removing a node from the ring.")
                 .field("leaves", field::string.required(),
                        "Address or ID of a dead node, or an empty string to decommission this node.")
                 .field("accept_data_loss", field::boolean,
                        "Remove a dead node even if it stores the last copy of some rows. Without it, the request is "
                        "rejected and names the tables.")
                 .field("strand_sites", field::boolean,
                        "Remove this node although some sites know no other node of their hub.")
                 .example(R"({"leaves": "10.0.0.8"})")
                 .returns("The same as GET, with a `warning` if some sites have not reported which nodes they know."),
             [&node](const Call& call) { return let_go(call, node); });
  routes.add(RouteSpec("POST", "/api/v1/ring/rebalance", Need::administrator,
                       "Starts to [even out](rings.md#rebalance-a-ring) the nodes' shares of the rows.")
                 .field("cancel", field::boolean, "Stop the rebalance instead. Completed moves are not undone.")
                 .example(R"({"cancel": true})")
                 .strict()
                 .returns("The same as `GET /api/v1/ring`."),
             [&node](const Call& call) { return rebalance(call, node); });
  routes.add(RouteSpec("POST", "/api/v1/ring/finalize", Need::administrator,
                       "Finalizes an [upgrade](upgrade.md) once every node supports the new format version. After "
                       "that, no node can return to the previous release.")
                 .returns("The same as `GET /api/v1/ring`."),
             [&node](const Request&) { return finalize(node); });
  routes.add(
      RouteSpec("POST", "/api/v1/invitations", Need::administrator, "Creates a join token for `ringlet serve --join`.")
          .field("uses", field::integer.between(1, kUsesMax),
                 "Nodes that can join with it, from 1 (the default) to 256.")
          .field("hours", field::integer.between(1, kHoursMax), "Hours until it expires, from 1 to 720. Default: 24.")
          .field("replaces", field::string.lenient(), "Address or ID of a node that the joining node replaces.")
          .field("accept_data_loss", field::boolean.used(kReplacesNode),
                 "Replace that node even if it stores the last copy of some rows.")
          .field("add_copies", field::boolean,
                 "Make the keyspaces that have one replica follow the number of data nodes, up to three.")
          .example(R"({"uses": 2})")
          .ignores_invalid_body()
          .returns("`token`, the peer `port`, and what GET `/api/v1/invitations` returns."),
      [&node](const Call& call) { return invite(call, node); });
  routes.add(
      RouteSpec("GET", "/api/v1/invitations", Need::administrator,
                "Lists the keyspaces that would get no copy on a new node.")
          .returns("`single_copy_keyspaces` (their names) and `can_add_copies` (whether `add_copies` would work)."),
      [&node](const Call&) { return preview_invitation(node); });
}

}  // namespace ringlet::http
