// Earlier releases lack the relayed route, and respond with 404.
#include "net/admin/node_names.h"

#include "core/base/json.h"
#include "core/env/task_group.h"
#include "core/membership/ring_keeper.h"
#include "core/replication/rules/node_info.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/relay_message.h"

namespace ringlet::http {
namespace {

constexpr const char* kNodeNamePath = "/api/v1/name";
constexpr Duration kNodeNameWithin = seconds(1), kNodeNameEvery = seconds(60), kNodeNameRetry = seconds(5);

Task<Response> show_node_name(std::string name) { co_return Response{.body = dump(JsonBody{{"name", name}})}; }

}  // namespace

void NodeNames::add_to(Routes& for_peers) {
  for_peers.add(RouteSpec("GET", kNodeNamePath, Need::login, "Reports the node's --name.").returns("`name`."),
                [&node = node_](const Request&) { return show_node_name(node.info().name); });
}

Task<void> NodeNames::ask(NodeId peer) {
  Env& env = node_.env();
  const auto reply = co_await env.net.call(
      peer, Traffic::data, encode_relayed({.method = "GET", .path = kNodeNamePath}), env.clock.now() + kNodeNameWithin);
  const Result<Response> response = reply ? decode_relayed_response(*reply) : fail(reply.error());
  if (!response) co_return;
  const JsonBody body = parse_json(response->body);
  if (member_of(body, "name").is_string()) known_[peer].name = string_of(body, "name");
  if (response->status == 200 || response->status == 404) known_[peer].due = env.clock.now() + kNodeNameEvery;
}

Task<void> NodeNames::refresh(RingRef ring) {
  std::erase_if(known_, [&ring](const auto& entry) { return !ring->find(entry.first); });
  if (node_.catalog().format() == kFirstFormat) co_return;  // release 0.1.0 has no relay
  const Instant now = node_.env().clock.now();
  TaskGroup asking;
  for (const RingNode& member : ring->nodes()) {
    if (member.id == node_.info().host_id) continue;
    const RingKeeper::Sight sight = node_.ring_keeper().sight_of(member.id);
    Known& known = known_[member.id];
    if (!sight.answers || (known.up_since == sight.since && now < known.due)) continue;
    known.up_since = sight.since;
    known.due = now + kNodeNameRetry;
    asking.spawn(ask(member.id));
  }
  co_await asking.join();
}

std::string NodeNames::of(const NodeId& id) const {
  const auto known = known_.find(id);
  const std::string other = known == known_.end() ? "" : known->second.name;
  const std::string& name = id == node_.info().host_id ? node_.info().name : other;
  return name == NodeInfo().name ? "" : name;
}

}  // namespace ringlet::http
