#include "net/http/http.h"

#include <doctest/doctest.h>

#include "core/base/limits.h"
#include "net/admin/routes.h"
#include "net/http/limits.h"
#include "net/http/request_parser.h"

namespace ringlet::http {
namespace {

using Next = RequestParser::Next;

RequestParser parse(const std::string& bytes) {
  RequestParser parser;
  parser.feed(bytes);
  return parser;
}

int refusal_of(const std::string& bytes) {
  RequestParser parser = parse(bytes);
  return parser.next() == Next::refused ? parser.refusal().status : 0;
}

const std::string kGet = "GET /api/v1/status?a=b HTTP/1.1\r\nHost: 127.0.0.1:8080\r\nX-Y:  z \r\n\r\n";
const std::string kPost = "POST /api/v1/flush HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nhello";

const std::string kChunked =
    "POST /write HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nTransfer-Encoding: Chunked\r\n\r\n";

TEST_SUITE("http requests") {
  TEST_CASE("a chunked body is joined however it is cut, and its client is asked to continue once") {
    RequestParser parser;
    std::string bodies;
    int continued = 0;
    for (const char c : kChunked + "2;x=y\r\nhe\r\nA\r\nllo\r\nworld\r\n0\r\nX: y\r\n\r\n" + kPost) {
      parser.feed({&c, 1});
      if (parser.next() == Next::request) bodies += parser.request().body + "|";
      continued += parser.take_expectation() ? 1 : 0;
    }
    CHECK_EQ(bodies, "hello\r\nworld|hello|");
    CHECK_EQ(continued, 1);
  }
  TEST_CASE("a trailer may end in one read and be followed by a larger one") {
    RequestParser parser = parse(kChunked + "2\r\nhi\r\n0\r\nX: y\r\n");
    REQUIRE(parser.next() == Next::more_bytes);
    parser.feed("Z: " + std::string(900, 'z') + "\r\n\r\n");
    REQUIRE(parser.next() == Next::request);
    CHECK_EQ(parser.request().body, "hi");
  }
  TEST_CASE("a streamed body is handed on in pieces, and has a larger limit") {
    CHECK_EQ(refusal_of(kChunked + "100001\r\n"), 413);
    RequestParser parser([](const Request& head) { return head.path == "/write"; });
    parser.feed(kChunked + "100001\r\nab");
    REQUIRE(parser.next() == Next::streamed);
    Bytes body;
    CHECK(parser.take_body(body) == Next::more_bytes);
    CHECK_EQ(body, "ab");
    parser.feed(Bytes(0x100001 - 2, 'c') + "\r\n2000000\r\n");
    CHECK(parser.take_body(body) == Next::refused);
    CHECK_EQ(parser.refusal().status, 413);
  }
  TEST_CASE("the caller may keep a chunk's data itself, but never the bytes around it") {
    RequestParser parser([](const Request&) { return true; });
    parser.feed(kChunked + "5\r\nab");
    REQUIRE(parser.next() == Next::streamed);
    CHECK_EQ(parser.data_expected(), 0);
    Bytes body;
    CHECK(parser.take_body(body) == Next::more_bytes);
    REQUIRE_EQ(parser.data_expected(), 3);
    parser.pass_data("cde");
    CHECK_EQ(parser.data_expected(), 0);
    parser.feed("\r\n1\r\nf\r\n0\r\n\r\n");
    CHECK(parser.take_body(body) == Next::request);
    CHECK_EQ(body, "abf");
  }
  TEST_CASE("a request is cut into method, path, query, headers and body") {
    RequestParser parser = parse(kGet);
    REQUIRE(parser.next() == Next::request);
    CHECK_EQ(parser.request().method, "GET");
    CHECK_EQ(parser.request().path, "/api/v1/status");
    CHECK_EQ(parser.request().query, "a=b");
    CHECK_EQ(parser.request().header("x-y").value_or(""), "z");
    CHECK(parser.request().keep_alive);
    CHECK(parser.next() == Next::more_bytes);
    CHECK(parser.between_requests());
  }
  TEST_CASE("bytes may arrive one at a time, and requests one behind the other") {
    RequestParser parser;
    int requests = 0;
    for (const char c : kPost + kGet + kPost) {
      parser.feed({&c, 1});
      while (parser.next() == Next::request) {
        if (requests++ != 1) CHECK_EQ(parser.request().body, "hello");
      }
    }
    CHECK_EQ(requests, 3);
    RequestParser at_once = parse(kPost + kGet);
    CHECK(at_once.next() == Next::request);
    CHECK(at_once.next() == Next::request);
    CHECK_EQ(at_once.request().method, "GET");
  }
  TEST_CASE("a few empty lines before each request are skipped, and leave the connection idle") {
    RequestParser parser;
    std::string bodies;
    for (const char c : "\r\n" + kPost + "\r\n\r\n\r\n\r\n" + kPost + "\r\n") {
      parser.feed({&c, 1});
      if (parser.next() == Next::request) bodies += parser.request().body;
    }
    CHECK_EQ(bodies, "hellohello");
    parser.feed(kPost + "\r\n");
    CHECK(parser.next() == Next::request);
    CHECK(parser.between_requests());
    CHECK_EQ(refusal_of("\r\n\r\n\r\n\r\n\r\n" + kGet), 400);
  }
  TEST_CASE("a target in absolute form gives the path and replaces the Host header") {
    const auto parts = [](const std::string& target) {
      RequestParser parser;
      for (const char c : "POST " + target + " HTTP/1.1\r\nHost: a\r\n\r\n") {
        parser.feed({&c, 1});
        if (parser.next() == Next::refused) return std::to_string(parser.refusal().status);
      }
      const Request& request = parser.request();
      return std::string(request.header("host").value_or("")) + " " + request.path + " " + request.query;
    };
    CHECK_EQ(parts("http://localhost:8080/write?db=p"), "localhost:8080 /write db=p");
    CHECK_EQ(parts("HTTPS://[::1]?to=/x"), "[::1] / to=/x");
    CHECK_EQ(parts("http://localhost"), "localhost / ");
    CHECK_EQ(parts("//localhost/write"), "a //localhost/write ");
    for (const char* target :
         {"http://", "http:///write", "http://localhost@localhost/", "http:/b", "ftp://localhost/", "b:80", "http"})
      CHECK_EQ(parts(target), "400");
  }
  TEST_CASE("what two readers could understand differently is refused") {
    CHECK_EQ(refusal_of("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"), 400);
    CHECK_EQ(refusal_of("GET / HTTP/1.1\r\n\r\n"), 400);
    CHECK_EQ(refusal_of("GET / HTTP/1.1\r\nHost : a\r\n\r\n"), 400);
    CHECK_EQ(refusal_of("GET / HTTP/1.1\r\nHost: a\r\n folded: b\r\n\r\n"), 400);
    CHECK_EQ(refusal_of("GET / HTTP/1.1\r\nHost: a\nX: b\r\n\r\n"), 400);
    CHECK_EQ(refusal_of("GET  / HTTP/1.1\r\nHost: a\r\n\r\n"), 400);
    CHECK_EQ(refusal_of("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\nContent-Length: 1\r\n\r\nx"), 400);
    CHECK_EQ(refusal_of("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: +1\r\n\r\nx"), 400);
    CHECK_EQ(refusal_of("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999999999999999\r\n\r\nx"), 400);
    CHECK_EQ(refusal_of("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip, chunked\r\n\r\n"), 501);
    CHECK_EQ(refusal_of("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nContent-Length: 1\r\n\r\n"), 400);
    CHECK_EQ(refusal_of("POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n"), 400);
    for (const char* chunks : {"x\r\n", "\r\n", "-1\r\n", "0x1\r\n", "1 \r\n", "1;\n\r\n", "1\r\nab\r\n"})
      CHECK_EQ(refusal_of(kChunked + chunks), 400);
    CHECK_EQ(refusal_of("GET / HTTP/2.0\r\nHost: a\r\n\r\n"), 505);
  }
  TEST_CASE("what llhttp alone would accept is refused too") {
    for (const char* line :
         {"GET /  HTTP/1.1", "GET /", "\rGET / HTTP/1.1", "DESCRIBE / RTSP/1.0", "OPTIONS * HTTP/1.1",
          "GET / HTTP/1.1\nX: y", "GET / HTTP/1.1\r\nX:\r\n y", "GET / HTTP/1.1\r\nX:\nY: z"}) {
      CAPTURE(line);
      CHECK_EQ(refusal_of(line + std::string("\r\nHost: a\r\n\r\n")), 400);
    }
    CHECK_EQ(refusal_of("GET / HTTP/0.9\r\nHost: a\r\n\r\n"), 505);
    CHECK_EQ(refusal_of("GET / HTTP/1.1\r\nHost: a\r\nExpect: more\r\n\r\n"), 417);
    for (const char* coding : {"gzip", "chunked, gzip", ""})
      CHECK_EQ(refusal_of("POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: " + std::string(coding) + "\r\n\r\n"), 501);
    CHECK_EQ(refusal_of(kChunked + "1;" + std::string(kChunkLineBytesMax, 'x')), 400);
    std::string trailers = kChunked + "0\r\n";
    for (size_t i = 0; i < kHttpHeadersMax; ++i) trailers += "X: y\r\n";
    CHECK_EQ(refusal_of(trailers + "\r\n"), 400);
  }
  TEST_CASE("bytes that cannot become a request are refused without waiting for more") {
    for (const char* bytes : {"GET /ping HTTP/1.0\n\n", "GET / HTTP/1.1\r\nHost: a\n", "hello\r\n", "EHLO x\r\n",
                              "GET / HTTP/1.1\r\n\x01", "\x04", "\n"})
      CHECK_EQ(refusal_of(bytes), 400);
    CHECK_EQ(refusal_of(kChunked + "2\nhi\n0\n\n"), 400);
    CHECK_EQ(refusal_of("\r\n"), 0);
  }
  TEST_CASE("any method reaches the routes, and an offer to switch protocols is ignored") {
    for (const std::string method : {"POST", "CONNECT", "PRI", "BREW"}) {
      RequestParser parser = parse(method + " / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n" +
                                   "Content-Length: 2\r\n\r\nhi" + kGet);
      REQUIRE(parser.next() == Next::request);
      CHECK_EQ(parser.request().method + parser.request().body, method + "hi");
      CHECK(parser.next() == Next::request);
    }
  }
  TEST_CASE("heads, headers and bodies beyond their bounds are refused before they are buffered") {
    CHECK_EQ(refusal_of("GET /" + std::string(kHttpHeadBytesMax, 'a')), 431);
    std::string many = "GET / HTTP/1.1\r\nHost: a\r\n";
    for (size_t i = 0; i < kHttpHeadersMax; ++i) many += "X: y\r\n";
    CHECK_EQ(refusal_of(many + "\r\n"), 431);
    CHECK_EQ(refusal_of("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + std::to_string(kLargeBodyBytesMax + 1) +
                        "\r\n\r\n"),
             413);
  }
  TEST_CASE("after a refusal nothing more comes out") {
    RequestParser parser = parse("nonsense\r\n\r\n" + kGet);
    CHECK(parser.next() == Next::refused);
    parser.feed(kGet);
    CHECK(parser.next() == Next::refused);
  }
  TEST_CASE("a connection is kept unless the client says otherwise, or speaks 1.0") {
    const auto kept = [](const std::string& bytes) {
      RequestParser parser = parse(bytes);
      REQUIRE(parser.next() == Next::request);
      return parser.request().keep_alive;
    };
    CHECK_FALSE(kept("GET / HTTP/1.1\r\nHost: a\r\nConnection: Close\r\n\r\n"));
    CHECK_FALSE(kept("GET / HTTP/1.0\r\n\r\n"));
    CHECK(kept("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"));
  }
  TEST_CASE("an answer says how long it is, and HEAD gets no body") {
    const Bytes whole = encode_response({.body = "{}"}, true, false);
    CHECK(whole.starts_with("HTTP/1.1 200 OK\r\n"));
    CHECK(whole.find("Content-Length: 2\r\n") != Bytes::npos);
    CHECK(whole.ends_with("\r\n\r\n{}"));
    const Bytes head = encode_response({.status = 404, .body = "{}"}, false, true);
    CHECK(head.starts_with("HTTP/1.1 404 Not Found\r\n"));
    CHECK(head.find("Connection: close\r\n") != Bytes::npos);
    CHECK(head.ends_with("\r\n\r\n"));
  }
  TEST_CASE("a node is asked for by address, as localhost or by a name that it knows, by no other") {
    const std::vector<std::string> names = {"gateway", "gateway.local"};
    for (const char* host : {"localhost", "localhost:8080", "127.0.0.1", "127.0.0.1:8080", "[::1]:8080"})
      CHECK(is_own_host(host, {}));
    for (const char* host : {"gateway", "Gateway.Local:8080", "gateway.local.", "10.0.0.7:8080"})
      CHECK(is_own_host(host, names));
    for (const char* host : {"evil.example.com", "127.0.0.1.example.com", "localhost.example.com:8080", "", ":8080",
                             "gateway.example.com", "gateway.localx", "local"})
      CHECK_FALSE(is_own_host(host, names));
  }
}

}  // namespace
}  // namespace ringlet::http
