// A server that does not answer in time is asked no second time: the next one is.
#include "core/os/resolver.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstring>

#include "core/base/ascii.h"
#include "core/os/dns_message.h"

namespace ringlet {
namespace {

constexpr size_t kFileBytesMax = 1u << 20, kServersMax = 3, kSearchMax = 6, kMessageBytesMax = 4096;
constexpr const char* kLocalNetwork = "224.0.0.251";  // of mDNS
constexpr uint16_t kLocalNetworkPort = 5353;

std::string read_text(const std::string& path) {
  std::FILE* file = std::fopen(path.c_str(), "rbe");
  if (file == nullptr) return "";
  std::string text(kFileBytesMax, '\0');
  text.resize(std::fread(text.data(), 1, text.size(), file));
  std::fclose(file);
  return text;
}

std::vector<std::string_view> words_of(std::string_view line) {
  line = line.substr(0, line.find_first_of("#;"));
  std::vector<std::string_view> words;
  for (size_t at = 0; (at = line.find_first_not_of(" \t\r", at)) != std::string_view::npos;) {
    const size_t end = std::min(line.find_first_of(" \t\r", at), line.size());
    words.push_back(line.substr(at, end - at));
    at = end;
  }
  return words;
}

template <class Visit>
void each_line(std::string_view text, Visit visit) {
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    if (const auto words = words_of(text.substr(at, end - at)); !words.empty()) visit(words);
    at = end + 1;
  }
}

bool is_address(const std::string& host) {
  char bytes[16];
  return inet_pton(AF_INET, host.c_str(), bytes) == 1 ||
         inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), bytes) == 1;
}

std::string text_of(const Bytes& address) {
  char text[INET6_ADDRSTRLEN] = "";
  inet_ntop(address.size() == 4 ? AF_INET : AF_INET6, address.data(), text, sizeof text);
  return text;
}

// Where to ask; its size is 0 for what is no address.
struct Server {
  sockaddr_storage address{};
  socklen_t size = 0;
};

Server server_at(const std::string& text, uint16_t port) {
  Server server;
  auto* v4 = reinterpret_cast<sockaddr_in*>(&server.address);
  auto* v6 = reinterpret_cast<sockaddr_in6*>(&server.address);
  if (inet_pton(AF_INET, text.c_str(), &v4->sin_addr) == 1) {
    v4->sin_family = AF_INET;
    v4->sin_port = htons(port);
    server.size = sizeof *v4;
  } else if (inet_pton(AF_INET6, text.c_str(), &v6->sin6_addr) == 1) {
    v6->sin6_family = AF_INET6;
    v6->sin6_port = htons(port);
    server.size = sizeof *v6;
  }
  return server;
}

Result<std::vector<Bytes>> ask(const Server& server, const std::string& name, DnsType type, int wait_ms) {
  uint16_t id = 0;
  if (::getrandom(&id, sizeof id, 0) != sizeof id) return fail(Errc::io, "cannot get a random number from the kernel");
  TRY(const Bytes question, encode_dns_question(id, name, type));
  const int fd = ::socket(server.address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return fail(Errc::io, std::strerror(errno));
  Result<std::vector<Bytes>> answer = fail(Errc::timeout, "no response in time");
  if (::sendto(fd, question.data(), question.size(), 0, reinterpret_cast<const sockaddr*>(&server.address),
               server.size) < 0)
    answer = fail(Errc::io, std::strerror(errno));
  else if (pollfd ready{fd, POLLIN, 0}; ::poll(&ready, 1, wait_ms) > 0) {
    Bytes message(kMessageBytesMax, '\0');
    const ssize_t got = ::recv(fd, message.data(), message.size(), 0);
    answer = got < 0 ? fail(Errc::io, std::strerror(errno))
                     : decode_dns_answer(id, type, BytesView(message).substr(0, static_cast<size_t>(got)));
  }
  ::close(fd);
  return answer;
}

// Its addresses of version 4, or of version 6 where it has none; empty where no server knows it.
std::vector<std::string> ask_all(const std::vector<Server>& servers, const std::string& name, int wait_ms) {
  std::vector<std::string> found;
  for (const Server& server : servers) {
    for (const DnsType type : {DnsType::a, DnsType::aaaa}) {
      const auto answer = ask(server, name, type, wait_ms);
      if (!answer) break;
      for (const Bytes& address : *answer) found.push_back(text_of(address));
      if (!found.empty()) return found;
    }
  }
  return found;
}

}  // namespace

std::vector<std::string> addresses_in_hosts(std::string_view hosts_text, std::string_view host) {
  std::vector<std::string> found;
  each_line(hosts_text, [&](const std::vector<std::string_view>& words) {
    for (size_t i = 1; i < words.size(); ++i)
      if (equal_ignoring_case(words[i], host) && is_address(std::string(words[0])))
        return found.emplace_back(words[0]), void();
  });
  std::ranges::sort(found, {}, [](const std::string& address) { return address.contains(':'); });
  return found;
}

NameServers name_servers_in(std::string_view resolv_text) {
  NameServers servers;
  each_line(resolv_text, [&](const std::vector<std::string_view>& words) {
    if (words[0] == "nameserver" && words.size() > 1 && servers.addresses.size() < kServersMax)
      servers.addresses.emplace_back(words[1]);
    if (words[0] != "search" && words[0] != "domain") return;
    servers.search.assign(words.begin() + 1, words.end());
    servers.search.resize(std::min(servers.search.size(), kSearchMax));
  });
  return servers;
}

Result<std::vector<std::string>> resolve_host(const std::string& host, const NameSources& sources) {
  if (is_address(host)) return std::vector<std::string>{host};
  auto found = addresses_in_hosts(read_text(sources.hosts_file), host);
  if (!found.empty()) return found;
  if (equal_ignoring_case(host, "localhost")) return std::vector<std::string>{"127.0.0.1"};
  const NameServers known = name_servers_in(read_text(sources.servers_file));
  std::vector<Server> servers;
  std::string asked;
  for (const std::string& address : known.addresses) {
    servers.push_back(server_at(address, sources.port));
    asked += (asked.empty() ? "" : ", ") + address;
  }
  std::erase_if(servers, [](const Server& server) { return server.size == 0; });
  if (equal_ignoring_case(std::string_view(host).substr(host.rfind('.') + 1), "local")) {
    servers.insert(servers.begin(), server_at(kLocalNetwork, kLocalNetworkPort));
    asked = "this network" + (asked.empty() ? "" : ", " + asked);
  }
  std::vector<std::string> names{host};
  if (!host.contains('.'))
    for (const std::string& end : known.search) names.insert(names.end() - 1, host + "." + end);
  for (const std::string& name : names) {
    found = ask_all(servers, name, sources.wait_ms);
    if (!found.empty()) return found;
  }
  return fail(Errc::not_found, "cannot resolve the host '" + host + "' (tried: " + sources.hosts_file +
                                   (asked.empty() ? "" : ", " + asked) + "): use its IP address");
}

}  // namespace ringlet
