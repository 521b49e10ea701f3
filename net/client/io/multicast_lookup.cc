// The answer comes from another address than the question went to, which c-ares does not accept.
#include "net/client/io/multicast_lookup.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <asio/ip/multicast.hpp>
#include <asio/ip/udp.hpp>

#include "net/client/io/asio.h"
#include "net/client/io/dns_message.h"

namespace ringlet::client {
namespace {

using asio::ip::udp;

constexpr int kMulticastAttempts = 2;
constexpr std::chrono::milliseconds kMulticastWait{1000}, kOtherFamilyWait{300};

struct MulticastQuestion {
  DnsType type;
  uint16_t id = 0;
  std::optional<std::vector<Bytes>> answer{};
};

// The default route may be missing, or lead to another network than that of the host which is sought.
bool send_on_every_interface(udp::socket& socket, BytesView message) {
  const udp::endpoint group(asio::ip::address_v4({224, 0, 0, 251}), 5353);
  const auto send = [&] {
    std::error_code error;
    socket.send_to(asio::buffer(message), group, 0, error);
    return !error;
  };
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return send();
  bool is_sent = false;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    if ((one->ifa_flags & (IFF_UP | IFF_MULTICAST | IFF_POINTOPOINT)) != (IFF_UP | IFF_MULTICAST)) continue;
    const asio::ip::address_v4 from(ntohl(reinterpret_cast<const sockaddr_in*>(one->ifa_addr)->sin_addr.s_addr));
    std::error_code error;
    is_sent |= !socket.set_option(asio::ip::multicast::outbound_interface(from), error) && send();
  }
  ::freeifaddrs(all);
  return is_sent || send();
}

Task<std::vector<std::string>> ask_group(AsioLoop& loop, const std::string& name, SteadyTime deadline,
                                         const std::atomic<bool>* cancelled) {
  std::vector<std::string> found;
  udp::socket socket(loop.context());
  std::error_code error;
  const int descriptor = ::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) co_return found;
  if (socket.assign(udp::v4(), descriptor, error)) ::close(descriptor);
  if (error || socket.non_blocking(true, error)) co_return found;

  std::array<MulticastQuestion, 2> questions{{{DnsType::a}, {DnsType::aaaa}}};
  for (MulticastQuestion& question : questions) {
    if (::getrandom(&question.id, sizeof question.id, 0) != sizeof question.id) co_return found;
    const Result<Bytes> message = encode_dns_question(question.id, name, question.type);
    if (!message || !send_on_every_interface(socket, *message)) co_return found;
  }
  Bytes message(9000, '\0');  // the largest that mDNS allows
  while ((!questions[0].answer || !questions[1].answer) && std::chrono::steady_clock::now() < deadline) {
    Race race(loop, deadline, cancelled, [&socket] { cancel_waits(socket); });
    socket.async_wait(udp::socket::wait_read, race.handler());
    if (co_await race) break;
    const size_t size = socket.receive(asio::buffer(message), 0, error);
    for (MulticastQuestion& question : questions) {
      auto addresses = decode_dns_answer(question.id, question.type, BytesView(message).substr(0, size));
      if (question.answer || !addresses) continue;
      if (!addresses->empty()) deadline = std::min(deadline, std::chrono::steady_clock::now() + kOtherFamilyWait);
      question.answer = *std::move(addresses);
    }
  }
  for (const MulticastQuestion& question : questions)
    for (const Bytes& address : question.answer.value_or(std::vector<Bytes>{}))
      found.push_back(dns_address_text(address));
  co_return found;
}

}  // namespace

Task<std::vector<std::string>> look_up_multicast(AsioLoop& loop, std::string name, SteadyTime deadline,
                                                 const std::atomic<bool>* cancelled) {
  std::vector<std::string> found;
  for (int attempt = 0; attempt < kMulticastAttempts && found.empty() && !loop.is_cancelled(cancelled); ++attempt)
    found = co_await ask_group(loop, name, std::min(deadline, std::chrono::steady_clock::now() + kMulticastWait),
                               cancelled);
  co_return found;
}

}  // namespace ringlet::client
