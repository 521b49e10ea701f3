// The HTTP server while all of its places wait, as they do for a disk that hangs.
#include "net/http/http_server.h"

#include <doctest/doctest.h>

#include "core/base/limits.h"
#include "core/os/os_clock.h"

namespace ringlet::http {
namespace {

struct HeldServer {
  Task<Response> handle(const Request& request) {
    if (request.path != "/write") co_return Response{};
    most_held = std::max(most_held, ++held);
    while (!is_released) co_await released.wait();
    --held;
    co_return Response{};
  }

  Task<std::unique_ptr<Stream>> send(std::string line) {
    auto stream = (co_await tcp_connect(loop, "127.0.0.1", server->port())).value();
    const std::string request = line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
    CHECK(co_await stream->write_all(request));
    co_return stream;
  }

  static Task<bool> succeeds(std::unique_ptr<Stream> stream) {
    std::string response(1024, '\0');
    co_return (co_await stream->read_some(response)).has_value() && response.starts_with("HTTP/1.1 200");
  }

  Task<void> probe_behind_writers(size_t count) {
    co_await loop.hop();
    server = HttpServer::open(loop, "127.0.0.1", 0, [this](const Request& request) { return handle(request); }).value();
    server->run();
    std::vector<std::unique_ptr<Stream>> writers;
    while (writers.size() < count) writers.push_back(co_await send("POST /write"));
    for (const char* probe : {"GET /livez", "HEAD /livez", "GET /healthz", "GET /readyz"})
      CHECK(co_await succeeds(co_await send(probe)));
    is_released = true;
    released.notify_all();
    size_t written = 0;
    for (auto& writer : writers) written += co_await succeeds(std::move(writer)) ? 1 : 0;
    CHECK_EQ(written, count);
    CHECK_LE(most_held, kHttpConnectionsMax);
    server->stop();
    co_await server->join();
    server.reset();
    loop.stop();
  }

  OsClock clock;
  LoopExecutor loop{clock};
  std::unique_ptr<HttpServer> server;
  Event released;
  bool is_released = false;
  size_t held = 0, most_held = 0;
};

}  // namespace

TEST_CASE("probes are answered while writers hold every place of the HTTP port, and no writer is turned away") {
  HeldServer held;
  TaskGroup test;
  test.spawn(held.probe_behind_writers(3 * kHttpConnectionsMax));
  held.loop.run();
}

}  // namespace ringlet::http
