// What the log says of a request that changes something.
#include "net/admin/audit.h"

#include <doctest/doctest.h>

#include "net/admin/setup/setup_kind.h"
#include "net/admin/shapes.h"

namespace ringlet::http {
namespace {

// With the members that the routes of these tests declare.
std::string audit_text(const Request& request, const Identity& who, const Response& response) {
  RouteSpec spec(request.method, request.path, Need::administrator, "");
  for (const char* name : {"name", "keyspace", "table"}) spec.field(name, field::string, "");
  spec.field("as", field::object(kScopeShape), "").field("replace", field::boolean, "").field("on", field::boolean, "");
  return http::audit_text(request.path == "/api/v1/uplinks" ? uplink_kind().add_route("") : spec, request, who,
                          response);
}

}  // namespace

TEST_SUITE("http audit") {
  TEST_CASE("a change is told with who asked for it, from where, and why it failed") {
    Request request{
        .method = "POST", .path = "/api/v1/snapshots", .body = "{\n \"keyspace\": \"\", \"name\": \"before\"\n}"};
    request.peer = "10.0.0.7:51234";
    const Identity ada{.name = "ada"};
    CHECK_EQ(audit_text(request, ada, {}), "ada from 10.0.0.7: take a snapshot \"before\"");
    const Response failed{.status = 409, .body = "{\"error\": \"it is there already\"}"};
    CHECK(audit_text(request, ada, failed).ends_with(", which failed: it is there already"));
    request = {.method = "DELETE", .path = "/api/v1/snapshots", .query = "name=before", .peer = request.peer};
    CHECK_EQ(audit_text(request, ada, {}), "ada from 10.0.0.7: delete the snapshot name=before");
    request = {.method = "POST", .path = "/api/v1/scrub", .peer = request.peer};
    CHECK_EQ(audit_text(request, ada, {}), "ada from 10.0.0.7: scrub");
    request.path = "/api/v1/restore";
    request.body =
        R"({"keyspace": "k", "table": "t", "name": "before", "as": {"keyspace": "k", "table": "u"}, "replace": true})";
    CHECK_EQ(audit_text(request, ada, {}),
             "ada from 10.0.0.7: restore the snapshot \"before\" of k.t as k.u, replacing the current data");
    request.path = "/api/v1/backups";
    request.body = R"({"on": false})";
    CHECK_EQ(audit_text(request, ada, {}), "ada from 10.0.0.7: set incremental backups off");
    request.path = "/api/v1/timestamps";
    request.body = R"({"keyspace": "k", "table": "t"})";
    CHECK_EQ(audit_text(request, ada, {}), "ada from 10.0.0.7: reset future timestamps of k.t");
    request.path = "/api/v1/flush";  // once for each table, and nothing is another than before
    CHECK_EQ(audit_text(request, ada, {}), "");
  }

  TEST_CASE("each change of an uplink is named, and its secrets are not logged") {
    const auto logged = [](const std::string& members) {
      const Request request{.method = "POST", .path = "/api/v1/uplinks", .body = R"({"name": "c", )" + members + "}"};
      const std::string text = audit_text(request, {.name = "ada"}, {});
      return text.substr(text.find(": ") + 2);
    };
    CHECK_EQ(logged(R"("certificate": "PEM", "key": "PEM", "password": "secret", "authority": "PEM")"),
             "add the uplink \"c\", with a certificate");
    CHECK_EQ(logged(R"("change": true, "consistency": "ONE")"), "change the uplink \"c\", consistency ONE");
    CHECK_EQ(logged(R"("change": true, "tls": false)"), "change the uplink \"c\", without TLS");
    CHECK_EQ(logged(R"("check": true, "create_tables": true)"),
             "check the target of the uplink \"c\", creating missing tables");
    CHECK_EQ(logged(R"("skip": true)"), "set aside the failing rows of the uplink \"c\"");
  }
}

}  // namespace ringlet::http
