// Names of hosts: a file, a name server on loopback, and what either may get wrong.
#include "net/client/io/resolver.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <thread>

#include "net/client/io/dns_message.h"

namespace ringlet {
namespace {

// Answers one question with the address 192.0.2.7, named by a pointer to the question.
Bytes answer_to(BytesView question) {
  Bytes answer(question);
  answer[2] = '\x81';
  answer[7] = 1;
  answer += Bytes("\xC0\x0C\x00\x01\x00\x01\x00\x00\x00\x3C\x00\x04\xC0\x00\x02\x07", 16);
  return answer;
}

std::string file_with(const char* name, const std::string& text) {
  const std::string path =
      std::filesystem::temp_directory_path() / ("ringlet-resolver-" + std::to_string(::getpid()) + name);
  std::FILE* file = std::fopen(path.c_str(), "wb");
  REQUIRE(file != nullptr);
  std::fputs(text.c_str(), file);
  std::fclose(file);
  return path;
}

TEST_SUITE("resolver") {
  TEST_CASE("the hosts file names addresses, those of version 4 first") {
    const std::string hosts = "127.0.0.1 localhost # a comment gw\n::2 gw gw.lan\n10.0.0.2\tGW\nnonsense gw\n";
    CHECK_EQ(addresses_in_hosts(hosts, "gw"), std::vector<std::string>{"10.0.0.2", "::2"});
    CHECK(addresses_in_hosts(hosts, "comment").empty());
  }
  TEST_CASE("the ends of short names come from resolv.conf") {
    const SearchList servers =
        search_list_in("# x\nnameserver 10.0.0.1\nnameserver ::1\nsearch lan example.org\noptions x\n");
    CHECK_EQ(servers.domains, std::vector<std::string>{"lan", "example.org"});
  }
  TEST_CASE("the search list applies to names with dots too, before or after the name itself as ndots says") {
    using Names = std::vector<std::string>;
    const SearchList pod = search_list_in("search ns.svc.cluster.local\noptions ndots:5 timeout:99 attempts:3\n");
    CHECK_EQ(names_to_query("ringlet-0.ringlet", pod),
             Names{"ringlet-0.ringlet.ns.svc.cluster.local", "ringlet-0.ringlet"});
    CHECK_EQ(names_to_query("db.example.com.", pod), Names{"db.example.com"});
    const SearchList site = search_list_in("search lan\n");
    CHECK_EQ(names_to_query("gw.plant", site), Names{"gw.plant", "gw.plant.lan"});
    CHECK_EQ(names_to_query("gw", site), Names{"gw.lan", "gw"});
    CHECK(is_multicast_name("gateway-7.LOCAL"));
    CHECK_FALSE(is_multicast_name("ringlet.ns.svc.cluster.local"));
  }
  TEST_CASE("a lost question is repeated, and a host's IPv4 and IPv6 addresses are both returned") {
    const int server = ::socket(AF_INET, SOCK_DGRAM, 0);
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    REQUIRE_EQ(::bind(server, reinterpret_cast<sockaddr*>(&address), size), 0);
    REQUIRE_EQ(::getsockname(server, reinterpret_cast<sockaddr*>(&address), &size), 0);
    std::thread answering([server] {
      Bytes questions[4];  // two are lost
      sockaddr_storage from{};
      socklen_t from_size = sizeof from;
      for (Bytes& question : questions) {
        question.resize(512);
        question.resize(static_cast<size_t>(
            ::recvfrom(server, question.data(), question.size(), 0, reinterpret_cast<sockaddr*>(&from), &from_size)));
      }
      Bytes v6 = answer_to(questions[3]).substr(0, questions[3].size());
      v6 += Bytes("\xC0\x0C\x00\x1C\x00\x01\x00\x00\x00\x3C\x00\x10\x20\x01\x0D\xB8", 16) + Bytes(11, '\0') + "\x07";
      for (const Bytes& answer : {v6, answer_to(questions[2])})
        ::sendto(server, answer.data(), answer.size(), 0, reinterpret_cast<sockaddr*>(&from), from_size);
    });
    const NameSources sources{file_with("hosts", ""), file_with("resolv", "nameserver 127.0.0.1\noptions timeout:2\n"),
                              ntohs(address.sin_port)};
    const auto found = resolve_host("gw.lan", sources);
    answering.join();
    ::close(server);
    CHECK_EQ(found.value(), std::vector<std::string>{"192.0.2.7", "2001:db8::7"});
    ::unlink(sources.hosts_file.c_str());
    ::unlink(sources.servers_file.c_str());
  }
  TEST_CASE("a name server's answer is read, and one that is cut or to another question is refused") {
    const Bytes question = encode_dns_question(0x1234, "gw.lan", DnsType::a).value();
    const Bytes answer = answer_to(question);
    CHECK_EQ(decode_dns_answer(0x1234, DnsType::a, answer).value(), std::vector<Bytes>{Bytes("\xC0\x00\x02\x07", 4)});
    CHECK(decode_dns_answer(0x1234, DnsType::aaaa, answer).value().empty());
    CHECK_FALSE(decode_dns_answer(0x1235, DnsType::a, answer).has_value());
    for (size_t size = 0; size < answer.size(); ++size)
      CHECK_FALSE(decode_dns_answer(0x1234, DnsType::a, BytesView(answer).substr(0, size)).has_value());
    CHECK_FALSE(encode_dns_question(1, "a..b", DnsType::a).has_value());
    CHECK_FALSE(encode_dns_question(1, std::string(64, 'a'), DnsType::a).has_value());
  }
  TEST_CASE("a host is asked of the name server, and one that nobody knows is named in the error") {
    const int server = ::socket(AF_INET, SOCK_DGRAM, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    REQUIRE_EQ(::bind(server, reinterpret_cast<sockaddr*>(&address), size), 0);
    REQUIRE_EQ(::getsockname(server, reinterpret_cast<sockaddr*>(&address), &size), 0);
    std::thread answering([server] {
      char question[512];
      sockaddr_storage from{};
      socklen_t from_size = sizeof from;
      const ssize_t got =
          ::recvfrom(server, question, sizeof question, 0, reinterpret_cast<sockaddr*>(&from), &from_size);
      const Bytes answer = answer_to(BytesView(question, static_cast<size_t>(got)));
      ::sendto(server, answer.data(), answer.size(), 0, reinterpret_cast<sockaddr*>(&from), from_size);
    });
    NameSources sources{file_with("hosts", "10.0.0.9 other\n"), file_with("resolv", "nameserver 127.0.0.1\n"),
                        ntohs(address.sin_port), 10000};
    CHECK_EQ(resolve_host("gw.lan", sources).value(), std::vector<std::string>{"192.0.2.7"});
    answering.join();
    ::close(server);
    CHECK_EQ(resolve_host("other", sources).value(), std::vector<std::string>{"10.0.0.9"});
    CHECK_EQ(resolve_host("::1", sources).value(), std::vector<std::string>{"::1"});
    sources.wait_ms_max = 1;
    const auto unknown = resolve_host("nowhere.lan", sources);
    REQUIRE_FALSE(unknown.has_value());
    CHECK(unknown.error().detail.contains("'nowhere.lan'"));
    ::unlink(sources.hosts_file.c_str());
    ::unlink(sources.servers_file.c_str());
  }
}

}  // namespace
}  // namespace ringlet
