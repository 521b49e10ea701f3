// Like the C library, it sends no EDNS, which some routers drop. A truncated answer is fetched again over TCP.
#include "net/client/io/dns_channel.h"

#include <ares.h>

#include <algorithm>
#include <asio/posix/stream_descriptor.hpp>
#include <map>
#include <ranges>

#include "net/client/io/asio.h"
#include "net/client/io/dns_message.h"

namespace ringlet::client {
namespace {

// Some routers never answer a question for IPv6 addresses. An IPv4 address is worth a longer wait, because many hosts have no IPv6.
constexpr std::chrono::milliseconds kWaitForV6{300}, kWaitForV4{3000};

template <DnsType type>
void take_dns_answer(void* into, ares_status_t status, size_t, const ares_dns_record_t* record) {
  using enum DnsAnswer::Outcome;
  auto& family = *static_cast<DnsAnswer::Family*>(into);
  family.ended = std::chrono::steady_clock::now();
  family.outcome = status == ARES_SUCCESS || status == ARES_ENODATA ? answered
                   : status == ARES_ENOTFOUND                       ? no_such_name
                   : status == ARES_ETIMEOUT                        ? silent
                                                                    : failed;
  if (status != ARES_SUCCESS) return;
  for (const Bytes& address : addresses_in(*record, type)) family.addresses.push_back(dns_address_text(address));
}

}  // namespace

SteadyTime DnsAnswer::settles_at() const {
  if (v4.outcome != Outcome::open && v6.outcome != Outcome::open) return SteadyTime::min();
  if (!v4.addresses.empty() || v4.outcome == Outcome::no_such_name) return v4.ended + kWaitForV6;
  return v6.addresses.empty() ? SteadyTime::max() : v6.ended + kWaitForV4;
}

std::vector<std::string> DnsAnswer::addresses() const {
  std::vector<std::string> all = v4.addresses;
  all.insert(all.end(), v6.addresses.begin(), v6.addresses.end());
  return all;
}

struct DnsChannel::State {
  // c-ares owns the descriptor.
  struct Watch {
    explicit Watch(asio::io_context& context) : socket(context) {}
    ~Watch() { socket.release(); }
    Watch(const Watch&) = delete;

    asio::posix::stream_descriptor socket;
    bool reads = false, writes = false, is_readable = false, is_writable = false;
  };

  static void on_socket_change(void* self, ares_socket_t descriptor, int reads, int writes) {
    State& state = *static_cast<State*>(self);
    if (reads == 0 && writes == 0) {
      state.watches.erase(descriptor);
      return;
    }
    Watch& watch = state.watches.try_emplace(descriptor, state.loop.context()).first->second;
    std::error_code ignored;  // the question then runs into its time limit
    const bool is_open = watch.socket.is_open() || !watch.socket.assign(descriptor, ignored);
    watch.reads = is_open && reads != 0;
    watch.writes = is_open && writes != 0;
  }

  AsioLoop& loop;
  ares_channel_t* channel = nullptr;
  std::map<ares_socket_t, Watch> watches{};
  std::map<std::string, DnsAnswer> answers{};
};

Result<std::unique_ptr<DnsChannel>> DnsChannel::open(AsioLoop& loop, const std::string& servers_file, uint16_t port) {
  auto state = std::make_unique<State>(loop);
  std::string path = servers_file;
  ares_options options{};
  options.resolvconf_path = path.data();
  options.udp_port = options.tcp_port = port;
  options.sock_state_cb = State::on_socket_change;
  options.sock_state_cb_data = state.get();
  const int status = ares_init_options(&state->channel, &options,
                                       ARES_OPT_FLAGS | ARES_OPT_RESOLVCONF | ARES_OPT_UDP_PORT | ARES_OPT_TCP_PORT |
                                           ARES_OPT_SOCK_STATE_CB | ARES_OPT_QUERY_CACHE);
  if (status != ARES_SUCCESS) return fail(Errc::io, "cannot use " + servers_file + ": " + ares_strerror(status));
  return std::unique_ptr<DnsChannel>(new DnsChannel(std::move(state)));
}

DnsChannel::DnsChannel(std::unique_ptr<State> state) : state_(std::move(state)) {}
DnsChannel::~DnsChannel() { ares_destroy(state_->channel); }

std::vector<std::string> DnsChannel::servers() const {
  const std::unique_ptr<char, decltype(&ares_free_string)> list(ares_get_servers_csv(state_->channel),
                                                                ares_free_string);
  std::vector<std::string> servers;
  for (const auto server : std::views::split(std::string_view(list ? list.get() : ""), ','))
    servers.emplace_back(server.begin(), server.end());
  return servers;
}

void DnsChannel::use_only(const std::string& server) {
  ares_cancel(state_->channel);
  state_->answers.clear();
  ares_set_servers_ports_csv(state_->channel, server.c_str());
}

const DnsAnswer& DnsChannel::ask(const std::string& name) {
  const auto [entry, is_new] = state_->answers.try_emplace(name);
  DnsAnswer& answer = entry->second;
  if (!is_new) return answer;
  ares_query_dnsrec(state_->channel, name.c_str(), ARES_CLASS_IN, ARES_REC_TYPE_A, take_dns_answer<DnsType::a>,
                    &answer.v4, nullptr);
  ares_query_dnsrec(state_->channel, name.c_str(), ARES_CLASS_IN, ARES_REC_TYPE_AAAA, take_dns_answer<DnsType::aaaa>,
                    &answer.v6, nullptr);
  return answer;
}

Task<void> DnsChannel::advance(SteadyTime deadline, const std::atomic<bool>* cancelled) {
  State& state = *state_;
  if (timeval due{}; ares_timeout(state.channel, nullptr, &due) != nullptr)
    deadline = std::min(deadline, std::chrono::steady_clock::now() + std::chrono::seconds(due.tv_sec) +
                                      std::chrono::microseconds(due.tv_usec));
  Race race(state.loop, deadline, cancelled, [&state] {
    for (auto& [descriptor, watch] : state.watches) cancel_waits(watch.socket);
  });
  for (auto& [descriptor, watch] : state.watches) {
    watch.is_readable = watch.is_writable = false;
    if (watch.reads) watch.socket.async_wait(asio::posix::descriptor_base::wait_read, race.handler(&watch.is_readable));
    if (watch.writes)
      watch.socket.async_wait(asio::posix::descriptor_base::wait_write, race.handler(&watch.is_writable));
  }
  std::ignore = co_await race;
  std::vector<ares_fd_events_t> events;
  for (const auto& [descriptor, watch] : state.watches) {
    const unsigned ready =
        (watch.is_readable ? ARES_FD_EVENT_READ : 0U) | (watch.is_writable ? ARES_FD_EVENT_WRITE : 0U);
    if (ready != 0) events.push_back({descriptor, ready});
  }
  ares_process_fds(state.channel, events.data(), events.size(), ARES_PROCESS_FLAG_NONE);
}

}  // namespace ringlet::client
