#include "net/admin/routes.h"

#include <doctest/doctest.h>

#include "core/env/task_group.h"
#include "net/admin/answers.h"

namespace ringlet::http {
namespace {

Task<Response> say(std::string text) { co_return Response{.body = std::move(text)}; }

RouteSpec spec(const char* method, const char* path, Need need) {
  return RouteSpec(method, path, need, "A route.").returns("A text.");
}

struct Port {  // lets in whoever sends an Authorization header, and tells what was needed
  Need needed = Need::nothing;
  Exposure exposure = Exposure::everything;
  Routes routes{[this](const Request& request, Need need) { return let_in(request, need); }};

  Task<std::expected<Identity, Response>> let_in(const Request& request, Need need) {
    needed = need;
    if (need != Need::nothing && !request.header("authorization"))
      co_return std::unexpected(refuse(401, "log in first"));
    co_return Identity{.name = "ada"};
  }
  Task<void> answer(const Request& request, Response& response) {
    response = co_await routes.handle(request, exposure);
  }
  Response ask(const std::string& method, const std::string& path, bool known = true) {
    Request request{.method = method, .path = path};
    if (known) request.headers.emplace_back("authorization", "yes");
    Response response;
    TaskGroup asked;  // nothing here waits: it is done when spawn() returns
    asked.spawn(answer(request, response));
    return response;
  }
};

TEST_SUITE("http routes") {
  TEST_CASE("a path answers the methods that it has, and HEAD like GET") {
    Port port;
    port.routes.add(spec("GET", "/a", Need::login), [](const Request&) { return say("got"); });
    port.routes.add(spec("DELETE", "/a", Need::administrator), [](const Request&) { return say("deleted"); });
    CHECK_EQ(port.ask("GET", "/a").body, "got");
    CHECK_EQ(port.ask("HEAD", "/a").body, "got");
    CHECK_EQ(port.ask("DELETE", "/a").body, "deleted");
    CHECK_EQ(port.ask("GET", "/b").status, 404);
    const Response refused = port.ask("POST", "/a");
    CHECK_EQ(refused.status, 405);
    CHECK_EQ(refused.headers.front().second, "GET, HEAD, DELETE");
  }
  TEST_CASE("a path that ends with a slash answers everything below it, and not itself") {
    Port port;
    port.routes.add(spec("GET", "/", Need::login), [](const Request&) { return say("page"); });
    port.routes.add(spec("GET", "/a/", Need::login), [](const Request& request) { return say(request.path); });
    CHECK_EQ(port.ask("GET", "/a/b").body, "/a/b");
    CHECK_EQ(port.ask("GET", "/a/").status, 404);
    CHECK_EQ(port.ask("GET", "/b").status, 404);
    CHECK_EQ(port.ask("GET", "/").body, "page");
  }
  TEST_CASE("nobody gets to a handler whom the gate has not let in") {
    Port port;
    bool asked = false;
    port.routes.add(spec("POST", "/a", Need::administrator), [&asked](const Request&) {
      asked = true;
      return say("done");
    });
    CHECK_EQ(port.ask("POST", "/a", false).status, 401);
    CHECK_FALSE(asked);
    CHECK_EQ(port.ask("POST", "/a").body, "done");
  }
  TEST_CASE("the gate is asked for the access level of the route, and files are public") {
    Port port;
    port.routes.add(spec("GET", "/a", Need::login), [](const Request&) { return say(""); });
    port.routes.add(spec("POST", "/a", Need::administrator), [](const Request&) { return say(""); });
    port.routes.add_file("/page", [](const Request&) { return say(""); });
    port.routes.add_for_caller(spec("POST", "/who", Need::login),
                               [](const Request&, const Identity& who) { return say(who.name); });
    port.ask("GET", "/a");
    CHECK(port.needed == Need::login);
    port.ask("POST", "/a");
    CHECK(port.needed == Need::administrator);
    CHECK_EQ(port.ask("GET", "/page", false).status, 200);
    CHECK_EQ(port.ask("POST", "/who").body, "ada");
  }
  TEST_CASE("a client with limited exposure reaches only the routes that are marked for it") {
    Port port;
    const auto handler = [](const Request&) { return say(""); };
    port.routes.add_file("/page", handler);
    port.routes.add(spec("GET", "/a", Need::login).exposed_for(Exposure::monitoring), handler);
    port.routes.add(spec("POST", "/a", Need::administrator).exposed_for(Exposure::maintenance), handler);
    port.routes.add(spec("GET", "/unmarked", Need::login), handler);
    const auto statuses = [&port](Exposure exposure) {
      port.exposure = exposure;
      return std::vector{port.ask("GET", "/page").status, port.ask("GET", "/a").status, port.ask("POST", "/a").status,
                         port.ask("GET", "/unmarked").status};
    };
    CHECK(statuses(Exposure::monitoring) == std::vector{200, 200, 403, 403});
    CHECK(statuses(Exposure::maintenance) == std::vector{200, 200, 200, 403});
    CHECK(statuses(Exposure::everything) == std::vector{200, 200, 200, 200});
  }
}

}  // namespace
}  // namespace ringlet::http
