// Each request is one call of DataSets.
#include "net/admin/data_set_requests.h"

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"
#include "net/admin/shapes.h"
#include "net/admin/store_field.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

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

Task<Response> load_or_follow(const Json& json, DataSets& sets, bool follows) {
  const auto source = store_of(json, "source");
  if (!source) co_return refuse(source.error());
  DataSetWish wish{string_of(json, "keyspace"), string_of(json, "table"), source->url, {}, 0, *source};
  const std::string sha256 = string_of(json, "sha256");
  if (!from_hex(sha256, wish.sha256) || (!sha256.empty() && wish.sha256.size() != 32))
    co_return refuse(400, "\"sha256\" must be 64 hexadecimal digits");
  wish.bytes_per_second = count_of(json, "bytes_per_second").value_or(0);
  const auto every = count_of(json, "every_seconds");
  const auto name = co_await (follows ? sets.follow(std::move(wish), every.value_or(0)) : sets.load(std::move(wish)));
  co_return told(at_location(name));
}

Task<Response> load(const Json& json, DataSets& sets) { return load_or_follow(json, sets, false); }
Task<Response> follow(const Json& json, DataSets& sets) { return load_or_follow(json, sets, true); }

Task<Response> unfollow(const Json& json, DataSets& sets) {
  const Status done = co_await sets.unfollow(string_of(json, "keyspace"), string_of(json, "table"));
  if (!done) co_return refuse(done.error());
  co_return co_await list(sets);
}

Task<Response> exchange(const Json& json, DataSets& sets) {
  const auto name = co_await sets.switch_to(string_of(json, "keyspace"), string_of(json, "table"),
                                            string_of(json, "name"), strings_of(json, "without"));
  co_return told(name);
}

Task<Response> roll_back(const Json& json, DataSets& sets) {
  const auto name = co_await sets.roll_back(string_of(json, "keyspace"), string_of(json, "table"));
  co_return told(name);
}

Task<Response> remove(const Json& json, DataSets& sets) {
  const std::string name = string_of(json, "name");
  const Status removed = co_await sets.remove(string_of(json, "keyspace"), string_of(json, "table"), name);
  if (!removed) co_return refuse(removed.error());
  co_return told(name);
}

RouteSpec data_set_spec(std::string_view method, std::string_view path, std::string_view help) {
  return RouteSpec(method, path, Need::administrator, help)
      .field("keyspace", field::string.required(), "Keyspace of the table.")
      .field("table", field::string.required(), "Name of the table.");
}

}  // namespace

void add_data_set_requests(Routes& routes, DataSets& sets) {
  const auto with_body = [&sets](Task<Response> (*handler)(const Json&, DataSets&)) {
    return [handler, &sets](const Call& call) { return handler(call.body, sets); };
  };
  routes.add(RouteSpec("GET", "/api/v1/datasets", Need::login, "Lists the data sets.")
                 .returns("`sets`, each with `keyspace`, `table`, `name`, `state` (`in use`, `loading`, `ready`, "
                          "`kept` or `refused`), `source`, `files`, `files_done`, `bytes`, `bytes_done`, `problem` and "
                          "`behind` (nodes that do not have all of it yet). Also `follows`, each with `keyspace`, "
                          "`table`, `source`, `every_seconds` and `problem`."),
             [&sets](const Request&) { return list(sets); });
  routes.add(data_set_spec("POST", "/api/v1/datasets", "Starts loading a data set on every node, in the background.")
                 .field("source", field::string.required(), "Absolute path or URL of the data set.")
                 .field("store", store_type(), kStoreFieldHelp)
                 .field("sha256", field::string.lenient(), "Expected checksum of its manifest, in hexadecimal.")
                 .field("bytes_per_second", field::integer, "Download limit for each node. Default: 0, no limit.")
                 .example(R"({"keyspace": "shop", "table": "prices", "source": "/share/monday"})")
                 .returns("`name` of the data set."),
             with_body(load));
  routes.add(data_set_spec("POST", "/api/v1/datasets/follow",
                           "Makes a table load and switch to each new data set at a location.")
                 .field("source", field::string.required(), "Absolute path or URL to check.")
                 .field("store", store_type(), kStoreFieldHelp)
                 .field("sha256", field::string.lenient(), "As for loading a data set.")
                 .field("every_seconds", field::integer.required(), "Time between checks.")
                 .field("bytes_per_second", field::integer, "Download limit for each node. Default: 0, no limit.")
                 .example(R"({"keyspace": "shop", "table": "prices", "source": "/share/prices", "every_seconds": 600})")
                 .returns("`name` of the data set that is there now."),
             with_body(follow));
  routes.add(data_set_spec("DELETE", "/api/v1/datasets/follow", "Stops following a location.")
                 .example(R"({"keyspace": "shop", "table": "prices"})")
                 .returns("The same as GET `/api/v1/datasets`."),
             with_body(unfollow));
  routes.add(
      data_set_spec("POST", "/api/v1/datasets/switch", "Atomically makes a loaded data set the table's contents.")
          .field("name", field::string, "The data set. Default: the only one that is waiting.")
          .field("without", field::string.list_or_single(), "Addresses of nodes that need not be ready.")
          .example(R"({"keyspace": "shop", "table": "prices"})")
          .strict()
          .returns("`name` of the data set now in use."),
      with_body(exchange));
  routes.add(data_set_spec("POST", "/api/v1/datasets/rollback", "Switches a table back to its previous data set.")
                 .example(R"({"keyspace": "shop", "table": "prices"})")
                 .returns("`name` of the data set now in use."),
             with_body(roll_back));
  routes.add(data_set_spec("DELETE", "/api/v1/datasets", "Removes a data set from the nodes.")
                 .field("name", field::string, "The data set, or a prefix of its name.")
                 .example(R"({"keyspace": "shop", "table": "prices", "name": "3f2a"})")
                 .strict()
                 .returns("`name`, as given."),
             with_body(remove));
}

}  // namespace ringlet::http
