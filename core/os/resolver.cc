// Each server is asked for IPv4 and IPv6 addresses at the same time. If no server responds for one name, the search ends.
#include "core/os/resolver.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <optional>

#include "core/base/ascii.h"
#include "core/os/dns_message.h"

namespace ringlet {
namespace {

constexpr size_t kFileBytesMax = 1u << 20, kServersMax = 3, kSearchMax = 6, kMessageBytesMax = 4096;
constexpr const char* kLocalNetwork = "224.0.0.251";  // of mDNS
constexpr uint16_t kLocalNetworkPort = 5353;

using Millis = std::chrono::milliseconds;
using Deadline = std::chrono::steady_clock::time_point;
constexpr int kCancelCheckMillis = 100;
constexpr Millis kLocalNetworkWait{1000};
constexpr Millis kSecondAnswerWait{300};  // some routers never answer a question for IPv6 addresses

Deadline now() { return std::chrono::steady_clock::now(); }

std::string read_text(const std::string& path) {
  std::FILE* file = std::fopen(path.c_str(), "rbe");
  if (file == nullptr) return "";
  std::string text;
  for (char piece[4096]; text.size() < kFileBytesMax && std::feof(file) == 0 && std::ferror(file) == 0;)
    text.append(piece, std::fread(piece, 1, sizeof piece, file));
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
  bool is_multicast = false;
};

Server server_at(const std::string& text, uint16_t port) {
  Server server{.is_multicast = text == kLocalNetwork};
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

struct Question {
  DnsType type;
  uint16_t id = 0;
  std::optional<std::vector<Bytes>> answer;
};

// The default route may be missing, or lead to another network than that of the host which is sought.
bool send_on_every_interface(int fd, const Server& group, BytesView message) {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return false;
  bool is_sent = false;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    if ((one->ifa_flags & (IFF_UP | IFF_MULTICAST | IFF_POINTOPOINT)) != (IFF_UP | IFF_MULTICAST)) continue;
    const in_addr from = reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr;
    is_sent |= ::setsockopt(fd, IPPROTO_IP, IP_MULTICAST_IF, &from, sizeof from) == 0 &&
               ::sendto(fd, message.data(), message.size(), 0, reinterpret_cast<const sockaddr*>(&group.address),
                        group.size) >= 0;
  }
  ::freeifaddrs(all);
  return is_sent;
}

bool send_question(int fd, const Server& server, const std::string& name, Question& question) {
  if (::getrandom(&question.id, sizeof question.id, 0) != sizeof question.id) return false;
  const auto bytes = encode_dns_question(question.id, name, question.type);
  if (bytes && server.is_multicast && send_on_every_interface(fd, server, *bytes)) return true;
  const auto* to = reinterpret_cast<const sockaddr*>(&server.address);
  return bytes && ::sendto(fd, bytes->data(), bytes->size(), 0, to, server.size) >= 0;
}

// nullopt: the server did not respond in time. Empty: it knows no address.
std::optional<std::vector<std::string>> ask(const Server& server, const std::string& name, Deadline deadline,
                                            const std::atomic<bool>* cancelled) {
  const int fd = ::socket(server.address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return std::nullopt;
  Question questions[] = {{DnsType::a}, {DnsType::aaaa}};
  size_t open = 0;
  for (Question& question : questions) open += send_question(fd, server, name, question) ? 1 : 0;
  Bytes message(kMessageBytesMax, '\0');
  while (open > 0 && (cancelled == nullptr || !*cancelled)) {
    const auto left_ms = std::chrono::ceil<Millis>(deadline - now()).count();
    pollfd ready{fd, POLLIN, 0};
    const int events = left_ms <= 0 ? -1 : ::poll(&ready, 1, std::min(static_cast<int>(left_ms), kCancelCheckMillis));
    if (events < 0) break;
    if (events == 0) continue;
    const ssize_t got = ::recv(fd, message.data(), message.size(), 0);
    if (got < 0) break;
    const BytesView response = BytesView(message).substr(0, static_cast<size_t>(got));
    const auto asked = std::ranges::find_if(questions, [response](const Question& question) {
      return !question.answer && ByteReader(response).big<uint16_t>() == question.id;
    });
    if (asked == std::end(questions)) continue;
    asked->answer = decode_dns_answer(asked->id, asked->type, response).value_or(std::vector<Bytes>{});
    --open;
    if (!asked->answer->empty()) deadline = std::min(deadline, now() + kSecondAnswerWait);
  }
  ::close(fd);
  std::vector<std::string> found;
  for (const Question& question : questions)
    for (const Bytes& address : question.answer.value_or(std::vector<Bytes>{})) found.push_back(text_of(address));
  if (found.empty() && !questions[0].answer) return std::nullopt;
  return found;
}

// The addresses from the first server that knows any. nullopt: no server responded.
std::optional<std::vector<std::string>> ask_all(const std::vector<Server>& servers, const std::string& name,
                                                Millis wait, int attempts, Deadline deadline,
                                                const std::atomic<bool>* cancelled) {
  std::optional<std::vector<std::string>> found;
  for (int attempt = 0; attempt < attempts && !found; ++attempt)
    for (const Server& server : servers) {
      if (now() >= deadline) return found;
      if (auto answer = ask(server, name, std::min(deadline, now() + wait), cancelled)) found = std::move(answer);
      if (found && !found->empty()) return found;
    }
  return found;
}

// "ndots:2". The limits are those of resolv.conf(5).
void read_option(std::string_view word, NameServers& servers) {
  const auto read = [word](std::string_view prefix, int least, int most, int& into) {
    if (word.starts_with(prefix)) std::from_chars(word.data() + prefix.size(), word.data() + word.size(), into);
    into = std::clamp(into, least, most);
  };
  read("ndots:", 0, 15, servers.ndots);
  read("timeout:", 1, 30, servers.timeout_s);
  read("attempts:", 1, 5, servers.attempts);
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
    if (words[0] == "options")
      for (const std::string_view word : words) read_option(word, servers);
    if (words[0] != "search" && words[0] != "domain") return;
    servers.search.assign(words.begin() + 1, words.end());
    servers.search.resize(std::min(servers.search.size(), kSearchMax));
  });
  return servers;
}

std::vector<std::string> names_to_query(const std::string& host, const NameServers& servers) {
  if (host.ends_with('.')) return {host.substr(0, host.size() - 1)};
  std::vector<std::string> names;
  for (const std::string& domain : servers.search)
    if (domain != ".") names.push_back(host + "." + domain);
  names.insert(std::ranges::count(host, '.') >= servers.ndots ? names.begin() : names.end(), host);
  return names;
}

bool is_multicast_name(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  const size_t dot = host.find('.');
  return dot != std::string_view::npos && equal_ignoring_case(host.substr(dot + 1), "local");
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
  const Deadline deadline = now() + Millis(sources.wait_ms_max);
  if (is_multicast_name(host)) {
    asked = "this network" + (asked.empty() ? "" : ", " + asked);
    const auto answer = ask_all({server_at(kLocalNetwork, kLocalNetworkPort)}, names_to_query(host, {}).front(),
                                kLocalNetworkWait, 2, deadline, sources.cancelled);
    if (answer && !answer->empty()) return *answer;
  }
  for (const std::string& name : names_to_query(host, known)) {
    const auto answer =
        ask_all(servers, name, std::chrono::seconds(known.timeout_s), known.attempts, deadline, sources.cancelled);
    if (!answer) break;
    if (!answer->empty()) return *answer;
  }
  return fail(Errc::not_found, "cannot resolve the host '" + host + "' (tried: " + sources.hosts_file +
                                   (asked.empty() ? "" : ", " + asked) + "): use its IP address");
}

}  // namespace ringlet
