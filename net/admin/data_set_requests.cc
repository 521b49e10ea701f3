// What a body lacks is an empty text: the data sets say what is missing.
#include "net/admin/data_set_requests.h"

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/store_field.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

// "" where it is missing, or no text: whoever needs it says so.
std::string text_of(const Json& json, const char* name) {
  const auto found = json.is_object() ? json.find(name) : json.end();
  return found != json.end() && found->is_string() ? found->get<std::string>() : "";
}

Task<Response> list(DataSets& sets) {
  const auto all = co_await sets.status();
  Json lines = Json::array();
  for (const DataSetStatus& set : all)
    lines.push_back({{"keyspace", set.keyspace},
                     {"table", set.table},
                     {"name", set.name},
                     {"state", set.state},
                     {"source", set.source},
                     {"files", set.files},
                     {"files_done", set.files_done},
                     {"bytes", set.bytes},
                     {"bytes_done", set.bytes_done},
                     {"problem", set.problem},
                     {"behind", set.behind}});
  Json follows = Json::array();
  for (const DataSetFollow& one : sets.follows())
    follows.push_back({{"keyspace", one.keyspace},
                       {"table", one.table},
                       {"source", one.source.url},
                       {"every_seconds", one.every_seconds},
                       {"problem", one.problem}});
  co_return Response{.body = dump(Json{{"sets", std::move(lines)}, {"follows", std::move(follows)}})};
}

Response told(const Result<std::string>& name) {
  if (!name) return refuse(name.error());
  return {.body = dump(Json{{"name", *name}})};
}

Task<Response> load_or_follow(Json json, DataSets& sets, bool follows) {
  const auto source = store_of(json.is_object() ? json : Json::object(), "source");
  if (!source) co_return refuse(source.error());
  DataSetWish wish{text_of(json, "keyspace"), text_of(json, "table"), source->url, {}, 0, *source};
  const std::string sha256 = text_of(json, "sha256");
  if (!from_hex(sha256, wish.sha256) || (!sha256.empty() && wish.sha256.size() != 32))
    co_return refuse(400, "\"sha256\" must be 64 hexadecimal digits");
  const auto rate = json.is_object() ? json.find("bytes_per_second") : json.end();
  if (rate != json.end()) {
    if (!rate->is_number_unsigned()) co_return refuse(400, "\"bytes_per_second\" must be a number");
    wish.bytes_per_second = rate->get<uint64_t>();
  }
  const auto every = count_of(json, "every_seconds");
  if (!every) co_return refuse(every.error());
  const auto name = co_await (follows ? sets.follow(std::move(wish), every->value_or(0)) : sets.load(std::move(wish)));
  co_return told(name);
}

Task<Response> load(Json json, DataSets& sets) { return load_or_follow(std::move(json), sets, false); }
Task<Response> follow(Json json, DataSets& sets) { return load_or_follow(std::move(json), sets, true); }

Task<Response> unfollow(Json json, DataSets& sets) {
  const Status done = co_await sets.unfollow(text_of(json, "keyspace"), text_of(json, "table"));
  if (!done) co_return refuse(done.error());
  co_return co_await list(sets);
}

Task<Response> exchange(Json json, DataSets& sets) {
  if (json.is_object())  // what is no text must not pass for "", the only set that waits
    if (const auto said = string_of(json, "name"); !said) co_return refuse(said.error());
  std::vector<std::string> without;
  if (json.contains("without"))
    for (const Json& address : json["without"]) {
      if (!address.is_string()) co_return refuse(400, "\"without\" must be a list of addresses");
      without.push_back(address.get<std::string>());
    }
  const auto name = co_await sets.switch_to(text_of(json, "keyspace"), text_of(json, "table"), text_of(json, "name"),
                                            std::move(without));
  co_return told(name);
}

Task<Response> roll_back(Json json, DataSets& sets) {
  const auto name = co_await sets.roll_back(text_of(json, "keyspace"), text_of(json, "table"));
  co_return told(name);
}

Task<Response> remove(Json json, DataSets& sets) {
  const std::string name = text_of(json, "name");
  const Status removed = co_await sets.remove(text_of(json, "keyspace"), text_of(json, "table"), name);
  if (!removed) co_return refuse(removed.error());
  co_return told(name);
}

}  // namespace

void add_data_set_requests(Routes& routes, DataSets& sets) {
  const auto with_body = [&sets](Task<Response> (*handler)(Json, DataSets&)) {
    return [handler, &sets](const Request& request) { return handler(parse_json(request.body), sets); };
  };
  routes.add(RouteSpec("GET", "/api/v1/datasets", Need::login, "Lists the data sets.")
                 .returns("`sets`, each with `keyspace`, `table`, `name`, `state` (`in use`, `loading`, `ready`, "
                          "`kept` or `refused`), `source`, `files`, `files_done`, `bytes`, `bytes_done`, `problem` and "
                          "`behind` (nodes that do not have all of it yet). Also `follows`, each with `keyspace`, "
                          "`table`, `source`, `every_seconds` and `problem`."),
             [&sets](const Request&) { return list(sets); });
  routes.add(RouteSpec("POST", "/api/v1/datasets", Need::administrator,
                       "Starts loading a data set on every node, in the background.")
                 .field("keyspace", "string", "Keyspace of the table. Required.")
                 .field("table", "string", "Name of the table. Required.")
                 .field("source", "string", "Absolute path or URL of the data set. Required.")
                 .field("store", "object", kStoreFieldHelp)
                 .field("sha256", "string", "Expected checksum of its manifest, in hexadecimal.")
                 .field("bytes_per_second", "integer", "Download limit for each node. Default: 0, no limit.")
                 .example(R"({"keyspace": "shop", "table": "prices", "source": "/share/monday"})")
                 .returns("`name` of the data set."),
             with_body(load));
  routes.add(RouteSpec("POST", "/api/v1/datasets/follow", Need::administrator,
                       "Makes a table load and switch to each new data set at a location.")
                 .field("keyspace", "string", "Keyspace of the table. Required.")
                 .field("table", "string", "Name of the table. Required.")
                 .field("source", "string", "Absolute path or URL to check. Required.")
                 .field("store", "object", kStoreFieldHelp)
                 .field("every_seconds", "integer", "Time between checks. Required.")
                 .field("bytes_per_second", "integer", "Download limit for each node. Default: 0, no limit.")
                 .example(R"({"keyspace": "shop", "table": "prices", "source": "/share/prices", "every_seconds": 600})")
                 .returns("`name` of the data set that is there now."),
             with_body(follow));
  routes.add(RouteSpec("DELETE", "/api/v1/datasets/follow", Need::administrator, "Stops following a location.")
                 .field("keyspace", "string", "Keyspace of the table. Required.")
                 .field("table", "string", "Name of the table. Required.")
                 .example(R"({"keyspace": "shop", "table": "prices"})")
                 .returns("The same as GET `/api/v1/datasets`."),
             with_body(unfollow));
  routes.add(RouteSpec("POST", "/api/v1/datasets/switch", Need::administrator,
                       "Atomically makes a loaded data set the table's contents.")
                 .field("keyspace", "string", "Keyspace of the table. Required.")
                 .field("table", "string", "Name of the table. Required.")
                 .field("name", "string", "The data set. Default: the only one that is waiting.")
                 .field("without", "list of strings", "Addresses of nodes that need not be ready.")
                 .example(R"({"keyspace": "shop", "table": "prices"})")
                 .returns("`name` of the data set now in use."),
             with_body(exchange));
  routes.add(RouteSpec("POST", "/api/v1/datasets/rollback", Need::administrator,
                       "Switches a table back to its previous data set.")
                 .field("keyspace", "string", "Keyspace of the table. Required.")
                 .field("table", "string", "Name of the table. Required.")
                 .example(R"({"keyspace": "shop", "table": "prices"})")
                 .returns("`name` of the data set now in use."),
             with_body(roll_back));
  routes.add(RouteSpec("DELETE", "/api/v1/datasets", Need::administrator, "Removes a data set from the nodes.")
                 .field("keyspace", "string", "Keyspace of the table. Required.")
                 .field("table", "string", "Name of the table. Required.")
                 .field("name", "string", "The data set, or a prefix of its name.")
                 .example(R"({"keyspace": "shop", "table": "prices", "name": "3f2a"})")
                 .returns("`name`, as given."),
             with_body(remove));
}

}  // namespace ringlet::http
