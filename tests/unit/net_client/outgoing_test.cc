// The address rule and the proxy's messages, as pure functions. Nothing here opens a socket.
#include <doctest/doctest.h>

#include "net/client/address_rule.h"
#include "net/client/proxy.h"

namespace ringlet::client {

TEST_SUITE("outgoing") {
  TEST_CASE("alerts go to no link-local or metadata address, however it is written") {
    for (const std::string host : {"169.254.0.0",
                                   "169.254.169.254",
                                   "169.254.255.255",
                                   "169.254.1.1.",
                                   "fe80::1",
                                   "FEBF::1",
                                   "fe80::1%eth0",
                                   "::ffff:169.254.1.1",
                                   "::ffff:a9fe:101",
                                   "::169.254.1.1",
                                   "::ffff:0:a9fe:101",
                                   "64:ff9b::a9fe:101",
                                   "2002:a9fe:101::1",
                                   "2851995905",
                                   "0xa9fe0101",
                                   "0251.0376.1.1",
                                   "169.254.257",
                                   "fd00:ec2::254",
                                   "100.100.100.200",
                                   "0.0.0.0",
                                   "::",
                                   "224.0.0.1",
                                   "ff02::1",
                                   "255.255.255.255"})
      CHECK_MESSAGE(!check_destination_address(host), host);
    for (const std::string host :
         {"169.253.255.255", "169.255.0.0", "10.0.0.7", "127.0.0.1", "::1", "::ffff:10.0.0.7", "64:ff9b::c000:207",
          "fd00::7", "2001:db8::a9fe:101", "example.com", "169.254.example.com"})
      CHECK_MESSAGE(check_destination_address(host).has_value(), host);
  }

  TEST_CASE("CONNECT names the target and carries the decoded login") {
    CHECK(*connect_request(*parse_proxy("me:a%2Fb@proxy:3128", ""), "hub", 443) ==
          "CONNECT hub:443 HTTP/1.1\r\nHost: hub:443\r\nProxy-Authorization: Basic bWU6YS9i\r\n\r\n");
    CHECK(*connect_request(*parse_proxy("http://localhost:3128", ""), "fd00::7", 80) ==
          "CONNECT [fd00::7]:80 HTTP/1.1\r\nHost: [fd00::7]:80\r\n\r\n");
    CHECK(!connect_request({}, "hub\r\nX:y", 443));
  }

  TEST_CASE("a tunnel opens at the last byte of a 2xx head, and an error repeats nothing that the proxy sent") {
    for (const BytesView head :
         {"HTTP/1.0 200 Connection established\r\n\r\n", "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n"}) {
      HttpResponseParser parser;
      for (size_t at = 0; at < head.size(); ++at)
        CHECK(read_connect_response(parser, head.substr(at, 1)).value() == (at + 1 == head.size()));
    }
    for (const Bytes& response :
         std::vector<Bytes>{"", "hush", "HTTP/1.1 407 hush\r\n\r\nhush", "HTTP/1.1 200 OK\r\n\r\nhush",
                            "HTTP/1.1 200 OK\r\nA: " + Bytes(kHttpHeadBytesMax, 'a')}) {
      HttpResponseParser parser;
      const auto is_open = read_connect_response(parser, response);
      REQUIRE(!is_open);
      CHECK(!is_open.error().detail.contains("hush"));
    }
  }

  TEST_CASE("domains, addresses and subnets bypass a proxy") {
    const Proxy proxy = *parse_proxy("proxy:3128", "Plant.example, *.lan,10.0.0.0/8,[fd00::7],2.7");
    for (const std::string host : {"plant.example", "NAS.plant.example.", "a.lan", "10.9.8.7", "fd00:0::7"})
      CHECK_MESSAGE(!proxy.is_used_for(host), host);
    for (const std::string host : {"otherplant.example", "plant.example.com", "192.0.2.7", "localhost"})
      CHECK_MESSAGE(proxy.is_used_for(host), host);
    CHECK(!parse_proxy("", "")->is_used_for("hub"));
  }

  TEST_CASE("a wrong proxy setting is rejected without its password") {
    for (const char* url :
         {"https://localhost:3128", "socks5://me:hush@p", "me:hush/@p:1", "me:1#hush@p:1", "me:hush@p:0", "me:hush"}) {
      const auto proxy = parse_proxy(url, "");
      REQUIRE(!proxy);
      CHECK(!proxy.error().detail.contains("hush"));
    }
    for (const char* bypass : {"*", "nas:80", "10.*", "10.0.0.1/8"}) CHECK(!parse_proxy("p:1", bypass));
  }
}

}  // namespace ringlet::client
