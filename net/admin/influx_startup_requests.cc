// There is one organization, which has whatever name the client asks for. A bucket's ID is a hash of its keyspace's name.
#include "net/admin/influx_startup_requests.h"

#include "core/base/json.h"
#include "core/base/xxh64.h"
#include "core/catalog/catalog.h"
#include "core/data/identifier.h"
#include "core/data/original_names.h"
#include "core/features/influxql/databases.h"
#include "core/features/influxql/policy_plan.h"
#include "core/features/ingest/schema/names.h"
#include "core/features/ingest/service/ingest.h"
#include "core/node/node.h"
#include "core/query/authorization.h"
#include "core/replication/rules/node_info.h"
#include "net/admin/answers.h"
#include "net/admin/influx_answers.h"
#include "net/admin/json_body.h"
#include "net/http/limits.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;
using influxql::database_name, influxql::has_permission, influxql::is_visible;

constexpr std::string_view kBucketPath = "/api/v2/buckets/";
constexpr const char* kOrganizationId = "0000000000000001";

std::string json_text(std::string_view text) {
  std::string json = dump(Json(text));
  if (json.ends_with('\n')) json.pop_back();
  return json;
}

Response json_response(std::string json) { return {.body = std::move(json) + '\n'}; }

void append_item(std::string& list, const std::string& item) { list += (list.empty() ? "" : ",") + item; }

// nullopt: the database's keyspace exists now, and has the options.
Task<std::optional<Response>> create(Node& node, const Request& request, const Identity& who, std::string database,
                                     ingest::InfluxOptions options) {
  const ingest::Writer writer{.identity = who, .address = host_of(request.peer), .database = database};
  const Status created = co_await node.service<ingest::Ingest>().create_keyspace(ingest::keyspace_name(database),
                                                                                 writer, std::move(options));
  if (created) co_return std::nullopt;
  co_return ingest::is_permanent(created.error()) ? refuse(created.error()) : retry_later(created.error().detail);
}

// --- version 1 ------------------------------------------------------------------------------------------------------------

Response ping(const Schema&, const Request& request, const Identity&) {
  const std::string verbose = request.parameter("verbose").value_or("false");
  if (verbose == "false" || verbose == "0") return {.status = 204};
  return json_response(R"({"version":)" + json_text(kInfluxVersion) + '}');
}

// --- version 2 ------------------------------------------------------------------------------------------------------------

Response health(const Schema&, const Request&, const Identity&) {
  return json_response(R"({"name":"ringlet","message":"ready for writes","status":"pass","checks":[],"version":)" +
                       json_text(kInfluxVersion) + '}');
}

Response ready(const Schema&, const Request&, const Identity&) { return json_response(R"({"status":"ready"})"); }

Response organizations(const Schema&, const Request& request, const Identity&) {
  return json_response(R"({"links":{"self":"/api/v2/orgs"},"orgs":[{"id":)" + json_text(kOrganizationId) +
                       R"(,"name":)" + json_text(request.parameter("org").value_or("ringlet")) + "}]}");
}

std::string id_of(const std::string& keyspace) {
  Bytes hash;
  ByteWriter(hash).big(xxh64_of(keyspace));
  return to_hex(hash);
}

std::string bucket_json(const Schema& schema, const std::string& keyspace, const std::string& name) {
  const KeyspaceRef found = schema.keyspace(keyspace);
  const uint64_t age = found ? found->options.max_age_seconds : 0;
  const std::string rule = age == 0 ? "" : R"({"type":"expire","everySeconds":)" + std::to_string(age) + '}';
  return R"({"id":)" + json_text(id_of(keyspace)) + R"(,"orgID":)" + json_text(kOrganizationId) +
         R"(,"type":"user","name":)" + json_text(name) + R"(,"retentionRules":[)" + rule + "]}";
}

// There is one page, so a client that asks for the next one gets an empty list.
Response buckets(const Schema& schema, const Request& request, const Identity& who) {
  const auto name = request.parameter("name");
  const std::string wanted = name ? keyspace_of_bucket(schema, *name).value_or("") : "";
  const bool is_first_page = !request.parameter("after") && request.parameter("offset").value_or("0") == "0";
  std::string list;
  for (const auto& entry : schema.keyspaces)
    if (is_first_page && (!name || entry.first == wanted) && is_visible(schema, who, entry.first))
      append_item(list, bucket_json(schema, entry.first, name.value_or(database_name(*entry.second))));
  return json_response(R"({"links":{"self":"/api/v2/buckets"},"buckets":[)" + list + "]}");
}

KeyspaceRef bucket_of_path(const Schema& schema, const Request& request, const Identity& who) {
  for (const auto& [name, keyspace] : schema.keyspaces)
    if (id_of(name) == request.path.substr(kBucketPath.size()) && is_visible(schema, who, name)) return keyspace;
  return nullptr;
}

Response bucket(const Schema& schema, const Request& request, const Identity& who) {
  const KeyspaceRef keyspace = bucket_of_path(schema, request, who);
  if (!keyspace) return refuse(404, "bucket not found: list the buckets at /api/v2/buckets");
  return json_response(bucket_json(schema, keyspace->name, database_name(*keyspace)));
}

// In seconds. 0: forever.
Result<uint64_t> expiry_of(const JsonBody& body) {
  const JsonBody& rules = member_of(body, "retentionRules");
  if (rules.size() > 1) return fail(Errc::invalid, "retentionRules must be a list of at most one rule");
  return rules.empty() ? 0 : count_of(rules.front(), "everySeconds").value_or(0);
}

constexpr Field kRetentionMembers[] = {{"everySeconds", field::integer}, {"type", field::any}};
constexpr Shape kRetentionShape{"RetentionRule", kRetentionMembers};

RouteSpec bucket_spec(std::string_view method, std::string_view path, std::string_view help) {
  return RouteSpec(method, path, Need::login, help)
      .field("retentionRules", field::object(kRetentionShape).list_or_single(), "`everySeconds` sets `max_age`.")
      .adapted_by(as_version_2);
}

Task<Response> change_bucket(Node& node, const Call& call, const Identity& who) {
  const Request& request = call.request;
  const auto expiry = expiry_of(call.body);
  if (!expiry) co_return refuse(expiry.error());
  if (const KeyspaceRef keyspace = bucket_of_path(*node.catalog().schema(), request, who);
      keyspace && call.body.contains("retentionRules"))
    if (auto refusal = co_await create(node, request, who, keyspace->name, {.duration_seconds = *expiry}))
      co_return *std::move(refusal);
  co_return bucket(*node.catalog().schema(), request, who);
}

// An existing bucket is no conflict, and keeps its retention unless the request has one.
Task<Response> create_bucket(Node& node, const Call& call, const Identity& who) {
  const Request& request = call.request;
  const std::string name = string_of(call.body, "name");
  const auto expiry = expiry_of(call.body);
  const auto database = expiry ? database_of_bucket(*node.catalog().schema(), name) : fail(expiry.error());
  if (!database) co_return refuse(database.error());
  ingest::InfluxOptions options;
  if (*expiry != 0) options.duration_seconds = *expiry;
  if (auto refusal = co_await create(node, request, who, *database, options)) co_return *std::move(refusal);
  co_return Response{.status = 201,
                     .body = bucket_json(*node.catalog().schema(), ingest::keyspace_name(*database), name) + '\n'};
}

// The bucket in `import "influxdata/influxdb/schema" schema.FUNCTION(bucket: "NAME")`.
std::optional<std::string> bucket_of_call(std::string_view flux, std::string_view function) {
  for (const std::string_view word : {std::string_view("import"), std::string_view("\"influxdata/influxdb/schema\""),
                                      function, std::string_view("bucket:"), std::string_view("\"")}) {
    flux.remove_prefix(std::min(flux.size(), flux.find_first_not_of(" \t\r\n")));
    if (!flux.starts_with(word)) return std::nullopt;
    flux.remove_prefix(word.size());
  }
  const size_t end = flux.find_first_of("\"\\");
  if (end == flux.npos || flux.substr(end, flux.find_last_not_of(" \t\r\n") + 1 - end) != "\")") return std::nullopt;
  return std::string(flux.substr(0, end));
}

std::string flux_text(const Request& request) {
  const JsonBody body = parse_json(request.body);
  return member_of(body, "query").is_string() ? string_of(body, "query") : request.body;
}

// ioBroker finishes its start only when it has the names of the tags and the fields.
Response flux(const Schema& schema, const Request& request, const Identity& who) {
  const std::string text = flux_text(request);
  const auto of_tags = bucket_of_call(text, "schema.tagKeys(");
  const auto name = of_tags ? of_tags : bucket_of_call(text, "schema.fieldKeys(");
  if (!name)
    return refuse(400,
                  "Flux is not supported: choose InfluxQL as the query language, which uses /query, or read with CQL");
  const std::string keyspace = keyspace_of_bucket(schema, *name).value_or("");
  if (!is_visible(schema, who, keyspace)) return refuse(404, "bucket not found: " + ingest::excerpt(*name));
  std::set<std::string> keys;
  for (const auto& [table_name, table] : schema.keyspace(keyspace)->tables)
    if (has_permission(schema, who, table_resource(keyspace, table_name)))
      for (const Column& column : of_tags ? table->statics : table->regulars) keys.insert(column.name);
  std::string csv =
      "#datatype,string,long,string\r\n#group,false,false,false\r\n#default,_result,,\r\n,result,table,_value\r\n";
  for (const std::string& key : keys) {
    csv += ",,0,\"";
    for (const char c : key) csv.append(c == '"' ? 2 : 1, c);
    csv += "\"\r\n";
  }
  return {.content_type = "text/csv; charset=utf-8", .body = csv + "\r\n"};
}

// --- what a device token may ask: it lists names, and creates only what a write would create ---------------------------------

bool is_bucket_probe(const Request& request) {
  if (request.body.size() > kProbeBytesMax) return false;
  JsonBody body, query;
  return check_input(bucket_spec("POST", request.path, {}), {.body = request.body}, body, query) &&
         expiry_of(body).value_or(1) == 0;
}

bool is_flux_probe(const Request& request) {
  if (request.body.size() > kProbeBytesMax) return false;
  const std::string text = flux_text(request);
  return bucket_of_call(text, "schema.tagKeys(") || bucket_of_call(text, "schema.fieldKeys(");
}

using Reader = Response (*)(const Schema&, const Request&, const Identity&);

Task<Response> read_schema(Node& node, Reader reader, const Request& request, const Identity& who) {
  co_return reader(*node.catalog().schema(), request, who);
}

}  // namespace

Task<std::optional<Response>> change_database(Node& node, const Request& request, const Identity& who,
                                              const influxql::Statement& statement, std::string& warning) {
  const SchemaRef schema = node.catalog().schema();
  const auto plan = influxql::plan_policy(*schema, statement, node.catalog().format());
  if (!plan) co_return refuse(plan.error());
  if (request.method == "POST") {
    if (node.info().is_export_only) co_return refuse(409, "this node runs with --export-only and accepts no changes");
    const std::string& dropped = plan->dropped_keyspace;
    if (const Status allowed =
            dropped.empty() ? Status{} : need(*schema, who, Permission::drop, keyspace_resource(dropped));
        !allowed)
      co_return refuse(allowed.error());
    if (const Status allowed =
            need(*schema, who, Permission::alter, keyspace_resource(ingest::keyspace_name(statement.database)));
        plan->changes.size() > 1 && !allowed)
      co_return refuse(allowed.error());
    for (const influxql::PolicyChange& change : plan->changes)
      if (auto refusal = co_await create(node, request, who, change.database, change.options)) co_return refusal;
    warning = plan->warning;
    if (dropped.empty()) co_return std::nullopt;
    const ingest::Writer writer{.identity = who, .address = host_of(request.peer)};
    const KeyspaceRef empty = node.catalog().schema()->keyspace(dropped);
    if (empty && !empty->tables.empty())
      co_return refuse(409, "points were written to the policy meanwhile, and stay in the keyspace " + dropped +
                                ": name it with `rp` to read them");
    const Status done = co_await node.service<ingest::Ingest>().run_statement(
        "DROP KEYSPACE IF EXISTS " + quote_if_needed(dropped), writer);
    co_return done ? std::nullopt : std::optional(retry_later(done.error().detail));
  }
  if (!statement.has_options && is_visible(*schema, who, ingest::keyspace_name(plan->changes.back().database)))
    co_return std::nullopt;
  Response refusal = refuse(405, "a GET changes nothing: send this statement with POST, or set retention with CQL");
  refusal.headers.emplace_back("Allow", "POST");
  co_return refusal;
}

void add_influx_startup_requests(Routes& routes, Node& node) {
  const auto add = [&](RouteSpec spec, Reader reader) {
    spec.parses_own_input().adapted_by(spec.path.starts_with("/api/v2/") ? as_version_2 : as_version_1);
    routes.add_for_caller(std::move(spec), [&node, reader](const Request& request, const Identity& who) {
      return read_schema(node, reader, request, who);
    });
  };
  add(RouteSpec("GET", "/ping", Need::nothing, "Tells a client of InfluxDB that the node is up.")
          .parameter("verbose", field::boolean, "Asks for status 200 and `version`.")
          .succeeds_with({{204, ""}, {200}})
          .returns("Status 204.")
          .for_devices(),
      ping);
  add(RouteSpec("GET", "/health", Need::nothing, "Like `/ping`. Monitor `/api/v1/health` instead.")
          .returns("`status`: `pass`.")
          .for_devices(),
      health);
  add(RouteSpec("GET", "/ready", Need::nothing, "Like `/ping`.").returns("`status`: `ready`.").for_devices(), ready);
  add(RouteSpec("GET", "/api/v2/orgs", Need::login, "Confirms any organization.")
          .parameter("org", field::string, "Its name.")
          .returns("`orgs`, with one entry.")
          .for_devices(),
      organizations);
  add(RouteSpec("GET", "/api/v2/buckets", Need::login, "Lists keyspaces for a client of InfluxDB 2.")
          .parameter("name", field::string, "Only this one.")
          .parameter("offset", field::integer,
                     "Unless it is 0, the list is empty: there is one page. The same applies to `after`.")
          .returns("`buckets`.")
          .for_devices(),
      buckets);
  routes.add_for_caller(bucket_spec("POST", "/api/v2/buckets", "Creates a keyspace unless it exists.")
                            .field("name", field::string.required(), "")
                            .example(R"({"name": "plant"})")
                            .succeeds_with({{201}})
                            .returns("Status 201 and the bucket.")
                            .for_devices(is_bucket_probe),
                        [&node](const Call& call, const Identity& who) { return create_bucket(node, call, who); });
  add(RouteSpec("GET", kBucketPath, Need::login, "Finds the bucket whose ID follows.")
          .returns("The bucket.")
          .for_devices(),
      bucket);
  routes.add_for_caller(bucket_spec("PATCH", kBucketPath, "Sets that bucket's retention.")
                            .example(R"({"retentionRules": []})")
                            .returns("The bucket."),
                        [&node](const Call& call, const Identity& who) { return change_bucket(node, call, who); });
  add(RouteSpec("POST", "/api/v2/query", Need::login, "Runs only Flux's `schema.tagKeys` and `schema.fieldKeys`.")
          .field("query", field::string, "The Flux text, which may also be the whole body.")
          .example(R"json({"query": "import \"influxdata/influxdb/schema\" schema.tagKeys(bucket: \"plant\")"})json")
          .succeeds_with({{200, "text/csv"}})
          .returns("Annotated CSV.")
          .for_devices(is_flux_probe),
      flux);
}

}  // namespace ringlet::http
