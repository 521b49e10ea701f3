// There is one organization, which has whatever name the client asks for. A bucket's ID is a hash of its keyspace's name.
#include "net/admin/influx_startup_requests.h"

#include "core/base/json.h"
#include "core/base/xxh64.h"
#include "core/catalog/catalog.h"
#include "core/features/ingest/influxql.h"
#include "core/features/ingest/schema/names.h"
#include "core/features/ingest/service/ingest.h"
#include "core/node/node.h"
#include "net/admin/answers.h"
#include "net/admin/influx_answers.h"
#include "net/admin/json_body.h"
#include "net/transport/peer_host.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;
using Kind = ingest::InfluxStatement::Kind;

constexpr std::string_view kBucketPath = "/api/v2/buckets/";
constexpr const char* kOrganizationId = "0000000000000001";
constexpr const char* kNoRetention =
    "retention is set for each table: run ALTER TABLE ... WITH retention in CQL, and let the client keep data forever";

std::string json_text(std::string_view text) {
  std::string json = dump(Json(text));
  if (json.ends_with('\n')) json.pop_back();
  return json;
}

Response json_response(std::string json) { return {.body = std::move(json) + '\n'}; }

void append_item(std::string& list, const std::string& item) { list += (list.empty() ? "" : ",") + item; }

bool has_permission(const Schema& schema, const Identity& who, const std::string& resource) {
  return std::ranges::any_of(std::array{Permission::modify, Permission::select, Permission::create, Permission::alter},
                             [&](Permission permission) { return may(schema, who.role, permission, resource); });
}

bool is_visible(const Schema& schema, const Identity& who, const std::string& name) {
  const auto keyspace = schema.keyspace(name);
  if (!keyspace || is_system_keyspace(name)) return false;
  return has_permission(schema, who, all_tables_resource(name)) ||
         std::ranges::any_of(keyspace->tables, [&](const auto& table) {
           return has_permission(schema, who, table_resource(name, table.first));
         });
}

// nullopt: the keyspace exists now.
Task<std::optional<Response>> create(Node& node, const Request& request, const Identity& who,
                                     Result<std::string> keyspace) {
  if (!keyspace) co_return refuse(keyspace.error());
  const ingest::Writer writer{who, host_of(request.peer)};
  const Status created = co_await node.service<ingest::Ingest>().create_keyspace(*keyspace, writer);
  if (created) co_return std::nullopt;
  co_return ingest::is_permanent(created.error()) ? refuse(created.error()) : retry_later(created.error().detail);
}

// --- version 1 ------------------------------------------------------------------------------------------------------------

Response result_with(const std::string& members) {
  return json_response(R"({"results":[{"statement_id":0)" + members + "}]}");
}

Response show_databases(const Schema& schema, const Identity& who) {
  std::string rows;
  for (const auto& entry : schema.keyspaces)
    if (is_visible(schema, who, entry.first)) append_item(rows, '[' + json_text(entry.first) + ']');
  return result_with(R"(,"series":[{"name":"databases","columns":["name"],"values":[)" + rows + "]}]");
}

Response show_policies(const Schema& schema, const Identity& who, const std::string& database) {
  if (database.empty()) return refuse(400, "database is required: add ON \"name\"");
  if (!is_visible(schema, who, ingest::keyspace_name(database)))
    return result_with(R"(,"error":)" + json_text("database not found: " + ingest::excerpt(database)));
  return result_with(R"(,"series":[{"columns":["name","duration","shardGroupDuration","replicaN","default"],)"
                     R"("values":[["autogen","0s","168h0m0s",1,true]]}])");
}

std::string query_input(const Request& request, const char* name) {
  return request.parameter(name).value_or(form_value(request.body, name).value_or(""));
}

Task<Response> query(Node& node, const Request& request, const Identity& who) {
  const SchemaRef schema = node.catalog().schema();
  const auto statement = ingest::parse_influxql(query_input(request, "q"));
  if (!statement)
    co_return refuse(400,
                     "the only InfluxQL statements are SHOW DATABASES, SHOW RETENTION POLICIES and CREATE DATABASE "
                     "\"name\", one at a time: read and set retention with CQL, for example at /api/v1/query");
  if (statement->kind == Kind::show_databases) co_return show_databases(*schema, who);
  if (statement->kind == Kind::show_policies)
    co_return show_policies(*schema, who,
                            statement->database.empty() ? query_input(request, "db") : statement->database);
  if (statement->kind == Kind::create_policy || statement->has_options) co_return refuse(400, kNoRetention);
  if (!statement->policy.empty() && statement->policy != ingest::kDefaultPolicy)
    co_return refuse(400,
                     "a new database has only the policy autogen: load an export with `ringlet import`, which "
                     "keeps its policies apart");
  auto keyspace = keyspace_of_policy(*schema, statement->database, {});
  if (request.method != "POST" && keyspace && !is_visible(*schema, who, *keyspace)) {
    Response refusal = refuse(405, "a GET changes nothing: send CREATE DATABASE with POST");
    refusal.headers.emplace_back("Allow", "POST");
    co_return refusal;
  }
  if (request.method != "POST") co_return keyspace ? result_with("") : refuse(keyspace.error());
  co_return (co_await create(node, request, who, std::move(keyspace))).value_or(result_with(""));
}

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

std::string bucket_json(const std::string& keyspace, const std::string& name) {
  return R"({"id":)" + json_text(id_of(keyspace)) + R"(,"orgID":)" + json_text(kOrganizationId) +
         R"(,"type":"user","name":)" + json_text(name) + R"(,"retentionRules":[]})";
}

// There is one page, so a client that asks for the next one gets an empty list.
Response buckets(const Schema& schema, const Request& request, const Identity& who) {
  const auto name = request.parameter("name");
  const std::string wanted = name ? keyspace_of_bucket(schema, *name).value_or("") : "";
  const bool is_first_page = !request.parameter("after") && request.parameter("offset").value_or("0") == "0";
  std::string list;
  for (const auto& entry : schema.keyspaces)
    if (is_first_page && (!name || entry.first == wanted) && is_visible(schema, who, entry.first))
      append_item(list, bucket_json(entry.first, name.value_or(entry.first)));
  return json_response(R"({"links":{"self":"/api/v2/buckets"},"buckets":[)" + list + "]}");
}

Response bucket(const Schema& schema, const Request& request, const Identity& who) {
  for (const auto& entry : schema.keyspaces)
    if (id_of(entry.first) == request.path.substr(kBucketPath.size()) && is_visible(schema, who, entry.first))
      return json_response(bucket_json(entry.first, entry.first));
  return refuse(404, "bucket not found: list the buckets at /api/v2/buckets");
}

Response change_bucket(const Schema&, const Request&, const Identity&) { return refuse(400, kNoRetention); }

bool asks_for_expiry(const JsonBody& body) {
  const auto rules = body.find("retentionRules");
  return rules != body.end() && std::ranges::any_of(*rules, [](const JsonBody& rule) {
           const auto seconds = count_of(rule, "everySeconds");
           return !seconds || seconds->value_or(0) != 0;
         });
}

// An existing bucket is no conflict, because a client does not find a name such as `my-home` among the keyspaces.
Task<Response> create_bucket(Node& node, const Request& request, const Identity& who) {
  const auto body = parse_body(request.body);
  const auto name = body ? string_of(*body, "name") : fail(body.error());
  if (!name) co_return refuse(name.error());
  if (asks_for_expiry(*body)) co_return refuse(400, kNoRetention);
  const auto keyspace = keyspace_of_bucket(*node.catalog().schema(), *name);
  if (auto refusal = co_await create(node, request, who, keyspace)) co_return *std::move(refusal);
  co_return Response{.status = 201, .body = bucket_json(*keyspace, *name) + '\n'};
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
  const auto body = parse_body(request.body);
  return body ? string_of(*body, "query").value_or("") : request.body;
}

// ioBroker finishes its start only when it has the names of the tags and the fields.
Response flux(const Schema& schema, const Request& request, const Identity& who) {
  const std::string text = flux_text(request);
  const auto of_tags = bucket_of_call(text, "schema.tagKeys(");
  const auto name = of_tags ? of_tags : bucket_of_call(text, "schema.fieldKeys(");
  if (!name) return refuse(400, "Flux is not supported: read with CQL, for example at /api/v1/query");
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

constexpr size_t kProbeBytesMax = 4096;

bool is_influxql_probe(const Request& request) {
  if (request.body.size() > kProbeBytesMax) return false;
  const auto statement = ingest::parse_influxql(query_input(request, "q"));
  return statement && (statement->kind == Kind::show_databases || statement->kind == Kind::show_policies ||
                       (statement->kind == Kind::create_database && !statement->has_options));
}

bool is_bucket_probe(const Request& request) {
  if (request.body.size() > kProbeBytesMax) return false;
  const auto body = parse_body(request.body);
  return body && !asks_for_expiry(*body);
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

void add_influx_startup_requests(Routes& routes, Node& node) {
  const auto add = [&](RouteSpec spec, Reader reader) {
    spec.adapted_by(spec.path.starts_with("/api/v2/") ? as_version_2 : as_version_1);
    routes.add_for_caller(std::move(spec), [&node, reader](const Request& request, const Identity& who) {
      return read_schema(node, reader, request, who);
    });
  };
  const auto queries = [&node](const Request& request, const Identity& who) { return query(node, request, who); };
  routes.add_for_caller(RouteSpec("GET", "/query", Need::login, "Lists keyspaces for a client of InfluxDB 1.")
                            .parameter("q", "string", "`SHOW DATABASES` or `SHOW RETENTION POLICIES ON \"name\"`.")
                            .returns("`results`, with one entry.")
                            .adapted_by(as_version_1)
                            .for_devices(is_influxql_probe),
                        queries);
  routes.add_for_caller(
      RouteSpec("POST", "/query", Need::login, "The same, and creates a keyspace unless it exists.")
          .parameter("q", "string", "Also `CREATE DATABASE \"name\"`. It may be a field of a form in the body.")
          .returns("`results`, with one entry.")
          .adapted_by(as_version_1)
          .for_devices(is_influxql_probe),
      queries);
  add(RouteSpec("GET", "/ping", Need::nothing, "Tells a client of InfluxDB that the node is up.")
          .parameter("verbose", "boolean", "Asks for status 200 and `version`.")
          .returns("Status 204.")
          .for_devices(),
      ping);
  add(RouteSpec("GET", "/health", Need::nothing, "Like `/ping`. Monitor `/api/v1/health` instead.")
          .returns("`status`: `pass`.")
          .for_devices(),
      health);
  add(RouteSpec("GET", "/ready", Need::nothing, "Like `/ping`.").returns("`status`: `ready`.").for_devices(), ready);
  add(RouteSpec("GET", "/api/v2/orgs", Need::login, "Confirms any organization.")
          .parameter("org", "string", "Its name.")
          .returns("`orgs`, with one entry.")
          .for_devices(),
      organizations);
  add(RouteSpec("GET", "/api/v2/buckets", Need::login, "Lists keyspaces for a client of InfluxDB 2.")
          .parameter("name", "string", "Only this one.")
          .parameter("offset", "integer",
                     "Unless it is 0, the list is empty: there is one page. So it is with `after`.")
          .returns("`buckets`.")
          .for_devices(),
      buckets);
  routes.add_for_caller(
      RouteSpec("POST", "/api/v2/buckets", Need::login, "Creates a keyspace unless it exists.")
          .field("name", "string", "Required.")
          .field("retentionRules", "array", "Refused unless `everySeconds` is 0.")
          .example(R"({"name": "plant"})")
          .returns("Status 201 and the bucket.")
          .adapted_by(as_version_2)
          .for_devices(is_bucket_probe),
      [&node](const Request& request, const Identity& who) { return create_bucket(node, request, who); });
  add(RouteSpec("GET", kBucketPath, Need::login, "Finds the bucket whose ID follows.")
          .returns("The bucket.")
          .for_devices(),
      bucket);
  add(RouteSpec("PATCH", kBucketPath, Need::login, "Explains how to set retention.").returns("Status 400."),
      change_bucket);
  add(RouteSpec("POST", "/api/v2/query", Need::login, "Runs only Flux's `schema.tagKeys` and `schema.fieldKeys`.")
          .field("query", "string", "The Flux text, which may also be the whole body.")
          .example(R"json({"query": "import \"influxdata/influxdb/schema\" schema.tagKeys(bucket: \"plant\")"})json")
          .returns("Annotated CSV.")
          .for_devices(is_flux_probe),
      flux);
}

}  // namespace ringlet::http
