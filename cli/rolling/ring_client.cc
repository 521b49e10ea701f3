// Members and states come from /api/v1/ring, tokens and replication from the system tables, the rest from each node's /api/v1/restart.
#include "cli/rolling/ring_client.h"

#include <charconv>

#include "cli/client/cql_client.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

using Json = nlohmann::json;

constexpr int kRequestSeconds = 30, kProbeSeconds = 3;
constexpr size_t kPagesMax = 1000;
constexpr std::string_view kSystemKeyspaces[] = {"system", "system_auth", "system_distributed", "system_schema",
                                                 "system_traces"};

Result<Json> parsed(const Result<std::string>& response) {
  if (!response) return fail(response.error());
  Json json = Json::parse(*response, nullptr, false);
  if (!json.is_object()) return fail(Errc::protocol, "the node's response is not a JSON object");
  return json;
}

// The rows of a SELECT JSON statement.
Result<std::vector<Json>> select(const AdminAddress& address, const char* statement) {
  std::vector<Json> rows;
  Json request = {{"text", statement}};
  for (size_t pages = 0; pages < kPagesMax; ++pages) {
    TRY(const Json page, parsed(ask_admin(address, "POST", "/api/v1/query", request.dump())));
    for (const Json& row : page.at("rows")) rows.push_back(Json::parse(row.at(0).get<std::string>()));
    if (page.at("page_state").is_null()) return rows;
    request["page_state"] = page.at("page_state");
  }
  return fail(Errc::protocol, std::string("the result does not end: ") + statement);
}

NodeId id_of(const Json& text) { return parse_uuid(text.get<std::string>()).value_or(NodeId{}); }

std::set<NodeId> ids_of(const Json& texts) {
  std::set<NodeId> ids;
  for (const Json& text : texts) ids.insert(id_of(text));
  return ids;
}

void add_tokens(const Json& row, RingNode& node) {
  if (row.contains("native_port")) node.cql_port = row.at("native_port");
  for (const Json& token : row.at("tokens")) {
    const std::string text = token;
    std::from_chars(text.data(), text.data() + text.size(), node.tokens.emplace_back().raw);
  }
}

NodeCondition seen_by_contact(const Json& listed, bool is_contact) {
  const std::string state = listed.at("state");
  NodeCondition node;
  node.up = state != "down";
  node.moving = node.up && state != "up" && state != "full";
  node.takes_writes = state != "full" && !listed.contains("trouble");
  node.is_current = listed.value("copy", "current") == "current";
  node.up_since_ms = listed.at("since_ms");
  if (is_contact) node.started_s = node.up_since_ms / 1000;
  return node;
}

void add_report(const Json& report, NodeCondition& node) {
  node.run = report.at("run").get<std::string>();
  node.started_s = report.at("started_ms").get<int64_t>() / 1000;
  node.serving = report.at("serving");
  node.takes_writes = report.at("takes_writes");
  for (const auto& [code, title] : report.at("problems").items()) node.problems[code] = title;
  node.unreachable = ids_of(report.at("unreachable"));
  node.hints_for = ids_of(report.at("hints_for"));
}

}  // namespace

Result<RingClient> RingClient::connect(AdminAddress contact) {
  contact.timeout_s = kRequestSeconds;
  TRY(const Json listed, parsed(ask_admin(contact, "GET", "/api/v1/ring")));
  TRY(const auto local, select(contact, "SELECT JSON host_id, tokens FROM system.local"));
  TRY(auto rows, select(contact, "SELECT JSON host_id, tokens, native_port FROM system.peers_v2"));
  rows.insert(rows.end(), local.begin(), local.end());
  std::vector<RingNode> nodes;
  for (const Json& entry : listed.at("nodes")) {
    RingNode& node = nodes.emplace_back();
    node.id = id_of(entry.at("host_id"));
    node.address = entry.at("address");
    node.data_center = entry.at("data_center");
    node.rack = entry.at("rack");
    for (const Json& row : rows)
      if (id_of(row.at("host_id")) == node.id) add_tokens(row, node);
    if (node.tokens.empty())
      node.state = entry.value("witness", false) ? RingNode::State::witness : RingNode::State::joining;
  }
  RingClient client;
  client.address_ = std::move(contact);
  TRY(client.ring_, Ring::make(RingVersion{1}, std::move(nodes)));
  const auto self = local.empty() ? std::nullopt : client.ring_->find(id_of(local.front().at("host_id")));
  if (!self) return fail(Errc::invalid, "that node has left its ring. Name a member of the ring with --host");
  client.contact_ = *self;
  return client;
}

Result<ReplicationByKeyspace> RingClient::keyspaces() const {
  TRY(const auto all, select(address_, "SELECT JSON keyspace_name, replication FROM system_schema.keyspaces"));
  TRY(const auto tables, select(address_, "SELECT JSON keyspace_name FROM system_schema.tables"));
  std::set<std::string> used;
  for (const Json& table : tables) used.insert(table.at("keyspace_name").get<std::string>());
  for (const std::string_view name : kSystemKeyspaces) used.erase(std::string(name));
  ReplicationByKeyspace keyspaces;
  for (const Json& keyspace : all) {
    const std::string name = keyspace.at("keyspace_name");
    if (!used.contains(name)) continue;
    for (const auto& [option, value] : keyspace.at("replication").items()) keyspaces[name][option] = value;
  }
  return keyspaces;
}

Result<RingSurvey> RingClient::survey() const {
  TRY(const Json listed, parsed(ask_admin(address_, "GET", "/api/v1/ring")));
  const size_t size = ring_->nodes().size();
  RingSurvey survey{std::vector<NodeCondition>(size), std::vector<std::string>(size), {}};
  for (const Json& entry : listed.at("nodes")) {
    const auto index = ring_->find(id_of(entry.at("host_id")));
    if (!index || listed.at("nodes").size() != size) return fail(Errc::invalid, "a node has joined or left the ring");
    NodeCondition& node = survey.nodes[index->raw] = seen_by_contact(entry, *index == contact_);
    survey.programs[index->raw] = entry.value("version", "");
    if (!node.up) continue;
    const auto report = parsed(ask(*index, "GET", "/restart"));
    if (!report) {
      node.up = report.error().code == Errc::not_found;
      continue;
    }
    add_report(*report, node);
    survey.programs[index->raw] = report->at("program");
    if (*index == contact_) survey.voters = ids_of(report->at("voters"));
  }
  return survey;
}

bool RingClient::may_log_in_at(const std::string& host) const {
  return address_.user.empty() || address_.tls.on() || host == "::1" ||
         (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
}

std::optional<int64_t> RingClient::probe_start_time(NodeIndex node) const {
  const RingNode& target = ring_->node(node);
  if (!may_log_in_at(target.address)) return std::nullopt;
  auto client = CqlClient::connect({target.address, target.cql_port, address_.user, address_.password, address_.tls},
                                   kProbeSeconds);
  if (!client) return std::nullopt;
  const auto found = rows_of(client->query("SELECT host_id, gossip_generation FROM system.local"));
  if (!found || found->rows.size() != 1 || found->rows.front().size() != 2) return std::nullopt;
  const auto &id = found->rows.front()[0], &started = found->rows.front()[1];
  if (!id || *id != target.id.bytes() || !started || started->size() != sizeof(uint32_t)) return std::nullopt;
  return load_big<uint32_t>(started->data());
}

Result<std::string> RingClient::ask(NodeIndex node, const char* method, const std::string& path,
                                    const std::string& body) const {
  const std::string relay = node == contact_ ? "" : "/nodes/" + to_string(ring_->node(node).id);
  return ask_admin(address_, method, "/api/v1" + relay + path, body);
}

Result<std::string> RingClient::ask_any_release(NodeIndex node, const char* method, const std::string& path,
                                                const std::string& body) const {
  auto relayed = ask(node, method, path, body);
  if (relayed || node == contact_ || relayed.error().code != Errc::not_found) return relayed;
  const std::string& host = ring_->node(node).address;
  if (!may_log_in_at(host))
    return fail(Errc::invalid,
                "node " + host + " can be reached only on its own admin port, which needs TLS. Add --tls-ca FILE");
  TRY(const HostPort named, parse_host_port(address_.host));
  AdminAddress direct = address_;
  direct.host = join_host_port(host, named.port.value_or(address_.port));
  return ask_admin(direct, method, "/api/v1" + path, body);
}

}  // namespace ringlet::cli
