// c-ares ends its own search at the first domain that fails, so the search list is walked here.
#include "net/client/io/resolver.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdio>

#include "core/base/ascii.h"
#include "net/client/io/dns_channel.h"
#include "net/client/io/multicast_lookup.h"

namespace ringlet {
namespace {

using client::DnsAnswer;
using client::SteadyTime;
using Addresses = std::vector<std::string>;

constexpr size_t kFileBytesMax = 1U << 20, kSearchDomainsMax = 32;
constexpr std::chrono::seconds kSearchDomainPatience{3};  // enough for a question that was lost once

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

std::string without_final_dot(const std::string& host) {
  return host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
}

// Empty if somebody must be asked.
Addresses known_addresses(const std::string& host, const NameSources& sources) {
  if (is_address(host)) return {host};
  const std::string name = without_final_dot(host);
  Addresses found = addresses_in_hosts(read_text(sources.hosts_file), name);
  if (found.empty() && equal_ignoring_case(name, "localhost")) found.emplace_back("127.0.0.1");
  return found;
}

std::string without_port(std::string server) {
  server.erase(std::min(server.rfind(':'), server.size()));
  std::erase_if(server, [](char c) { return c == '[' || c == ']'; });
  return server;
}

struct NameSearch {
  bool is_over() const { return loop.is_cancelled(cancelled) || std::chrono::steady_clock::now() >= deadline; }

  Task<Addresses> run() {
    const std::string itself = without_final_dot(host);
    for (const std::string& name : names) {
      if (is_over()) break;
      const DnsAnswer& answer = channel.ask(name);
      co_await settle(answer, std::chrono::steady_clock::now() + kSearchDomainPatience);
      if (!answer.is_settled() && !is_over()) {
        const DnsAnswer& fallback = channel.ask(itself);
        co_await settle(answer, deadline, &fallback);
        if (!answer.is_settled() && answer.addresses().empty()) co_return fallback.addresses();
      }
      if (!answer.addresses().empty()) co_return answer.addresses();
      if (answer.v4.outcome != DnsAnswer::Outcome::silent || name == itself) continue;
      const DnsAnswer& last = channel.ask(itself);
      co_await settle(last, deadline);
      co_return last.addresses();
    }
    co_return Addresses{};
  }

  // Also returns once `rival` has settled with an address.
  Task<void> settle(const DnsAnswer& answer, SteadyTime until, const DnsAnswer* rival = nullptr) {
    while (!is_over()) {
      const bool has_rival = rival != nullptr && !rival->addresses().empty();
      const SteadyTime next = std::min({until, deadline, answer.settles_at(), has_rival ? rival->settles_at() : until});
      if (next <= std::chrono::steady_clock::now()) break;
      co_await channel.advance(next, cancelled);
    }
  }

  const client::AsioLoop& loop;
  client::DnsChannel& channel;
  const std::string& host;
  Addresses names;
  SteadyTime deadline;
  const std::atomic<bool>* cancelled;
};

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

SearchList search_list_in(std::string_view resolv_text) {
  constexpr std::string_view kDots = "ndots:";
  SearchList search;
  each_line(resolv_text, [&](const std::vector<std::string_view>& words) {
    for (const std::string_view word : words)
      if (words[0] == "options" && word.starts_with(kDots))
        std::from_chars(word.data() + kDots.size(), word.data() + word.size(), search.ndots);
    if (words[0] == "search" || words[0] == "domain") search.domains.assign(words.begin() + 1, words.end());
  });
  search.domains.resize(std::min(search.domains.size(), kSearchDomainsMax));
  return search;
}

std::vector<std::string> names_to_query(const std::string& host, const SearchList& search) {
  if (host.ends_with('.')) return {without_final_dot(host)};
  std::vector<std::string> names;
  for (const std::string& domain : search.domains)
    if (domain != ".") names.emplace_back(host).append(".").append(domain);
  names.insert(std::ranges::count(host, '.') >= search.ndots ? names.begin() : names.end(), host);
  return names;
}

bool is_multicast_name(std::string_view host) {
  if (host.ends_with('.')) host.remove_suffix(1);
  const size_t dot = host.find('.');
  return dot != std::string_view::npos && equal_ignoring_case(host.substr(dot + 1), "local");
}

Task<Result<Addresses>> resolve_host(client::AsioLoop& loop, std::string host, NameSources sources) {
  Addresses found = known_addresses(host, sources);
  if (!found.empty()) co_return found;
  const SteadyTime deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(sources.wait_ms_max);
  std::string asked = sources.hosts_file;
  if (is_multicast_name(host)) {
    found = co_await client::look_up_multicast(loop, without_final_dot(host), deadline, sources.cancelled);
    if (!found.empty()) co_return found;
    asked += ", this network";
  }
  CO_TRY(const auto channel, client::DnsChannel::open(loop, sources.servers_file, sources.port));
  const SearchList list = search_list_in(read_text(sources.servers_file));
  NameSearch search{loop, *channel, host, names_to_query(host, list), deadline, sources.cancelled};
  const Addresses servers = channel->servers();
  found = co_await search.run();
  // A box with two networks has the name servers of both, and only one of them may know the plant's names.
  for (size_t i = 1; i < servers.size() && found.empty() && !search.is_over(); ++i) {
    channel->use_only(servers[i]);
    found = co_await search.run();
  }
  if (!found.empty()) co_return found;
  for (const std::string& server : servers) asked.append(", ").append(without_port(server));
  co_return fail(Errc::not_found, "cannot resolve the host '" + host + "' (tried: " + asked + "): use its IP address");
}

Result<Addresses> resolve_host(const std::string& host, const NameSources& sources) {
  if (Addresses found = known_addresses(host, sources); !found.empty()) return found;
  TRY(const auto loop, client::AsioLoop::open());
  return loop->run(resolve_host(*loop, host, sources));
}

}  // namespace ringlet
