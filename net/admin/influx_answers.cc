// Clients drop a batch after most errors, so every failure of the node becomes a 503.
#include "net/admin/influx_answers.h"

#include "core/base/json.h"
#include "core/features/influxql/databases.h"
#include "core/features/ingest/line_protocol.h"
#include "core/features/ingest/schema/names.h"
#include "net/admin/answers.h"

namespace ringlet::http {

using Json = nlohmann::ordered_json;

void as_version_1(Response& response) {
  response.headers.emplace_back("X-Influxdb-Version", kInfluxVersion);
  response.headers.emplace_back("X-Influxdb-Build", "Ringlet");
  if (response.status < 500) return;
  response.status = 503;
  response.headers.emplace_back("Retry-After", "1");
}

void as_version_2(Response& response) {
  as_version_1(response);
  if (response.status < 400) return;
  const char* code = response.status == 401   ? "unauthorized"
                     : response.status == 403 ? "forbidden"
                     : response.status == 404 ? "not found"
                     : response.status == 413 ? "request too large"
                     : response.status == 415 ? "unsupported media type"
                     : response.status == 503 ? "unavailable"
                                              : "invalid";
  Json body = Json::object();
  body["code"] = code;
  body["message"] = parse_json(response.body)["error"];
  response.body = dump(body);
}

Response retry_later(const std::string& why) { return refuse(503, why + "; send the request again"); }

Result<std::string> database_of_policy(const Schema& schema, std::string_view database, std::string_view policy) {
  TRY_STATUS(ingest::check_name(database, "database"));
  std::string own = ingest::bucket_name(database, policy);
  return !policy.empty() && schema.keyspace(ingest::keyspace_name(own)) ? own : std::string(database);
}

// Version 2 names the default policy of a database of version 1 in two ways.
Result<std::string> database_of_bucket(const Schema& schema, std::string_view bucket) {
  if (const size_t slash = bucket.rfind('/'); slash != bucket.npos) {
    const std::string_view database = bucket.substr(0, slash), policy = bucket.substr(slash + 1);
    const KeyspaceRef keyspace = schema.keyspace(ingest::keyspace_name(database));
    if (keyspace && influxql::has_policy(*keyspace, policy)) return database_of_policy(schema, database, policy);
  }
  const bool names_policy = bucket.ends_with("/autogen");
  if (names_policy) bucket.remove_suffix(ingest::kDefaultPolicy.size() + 1);
  if (bucket.ends_with('/')) bucket.remove_suffix(1);
  return database_of_policy(schema, bucket, names_policy ? ingest::kDefaultPolicy : "");
}

Result<std::string> keyspace_of_bucket(const Schema& schema, std::string_view bucket) {
  TRY(const std::string name, database_of_bucket(schema, bucket));
  return ingest::keyspace_name(name);
}

}  // namespace ringlet::http
