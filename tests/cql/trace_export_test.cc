// A trace as OpenTelemetry's tools take it.
#include <doctest/doctest.h>

#include "core/base/json.h"
#include "net/admin/trace_requests.h"
#include "tests/cql/with_node.h"

using namespace ringlet;
using namespace ringlet::cqltest;

namespace {

Task<http::Response> get(Node& node, std::string path) {
  const http::Routes::LetIn everybody =
      [](const http::Request&, http::Need) -> Task<std::expected<Identity, http::Response>> { co_return Identity{}; };
  http::Routes routes(everybody);
  http::add_trace_requests(routes, node);
  const http::Request request{.method = "GET", .path = std::move(path)};
  co_return co_await routes.handle(request);
}

}  // namespace

TEST_SUITE("trace export") {
  TEST_CASE("a stored trace is one span with an event for each thing that was done, in order and in time") {
    with_node({.setup = {"CREATE TABLE t (k int PRIMARY KEY)"}}, [](NodeScene& scene) -> Task<void> {
      QueryProcessor& processor = scene.node.processor(ShardId{0});
      ClientState client;
      client.address = "10.1.2.3";
      auto trace = processor.begin_trace(client);
      const std::string id = to_string(trace->session());
      RequestContext context{scene.world.clock};
      context.trace = trace.get();
      const QueryOptions options;
      (void)co_await processor.query("SELECT * FROM test.t", options, client, context);
      processor.end_trace(std::move(trace));
      co_await scene.pass(millis(100));

      const http::Response answer = co_await get(scene.node, "/api/v1/traces/" + id);
      REQUIRE_EQ(answer.status, 200);
      const auto json = nlohmann::json::parse(answer.body);
      const auto& span = json["resourceSpans"][0]["scopeSpans"][0]["spans"][0];
      CHECK_EQ(span["traceId"].get<std::string>().size(), 32);
      CHECK_EQ(span["name"], "Execute CQL3 query");
      CHECK_NE(span["attributes"].dump().find("SELECT * FROM test.t"), std::string::npos);
      CHECK_NE(span["attributes"].dump().find("10.1.2.3"), std::string::npos);
      REQUIRE_GT(span["events"].size(), 1);
      std::string before = span["startTimeUnixNano"];
      for (const auto& event : span["events"]) {
        CHECK_GE(event["timeUnixNano"].get<std::string>(), before);
        before = event["timeUnixNano"];
      }
      CHECK_GE(span["endTimeUnixNano"].get<std::string>(), before);
      const http::Response none = co_await get(scene.node, "/api/v1/traces/12345678-1234-1234-1234-123456789abc");
      CHECK_EQ(none.status, 404);
      const http::Response no_id = co_await get(scene.node, "/api/v1/traces/mine");
      CHECK_EQ(no_id.status, 400);
    });
  }
}
