// Name and address are looked at again and again: with others it begins anew, and tells everybody.
#include "cli/gateway/name_server.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "core/os/local_name.h"
#include "net/client/whole_file.h"
#include "net/transport/own_hosts.h"

namespace ringlet::cli {
namespace {

constexpr int kLookEveryMs = 1000;
constexpr unsigned kRetrySeconds = 15;
constexpr int kAnnouncements = 2;  // a second between them: the first may be lost
constexpr size_t kQuestionBytesMax = 1500;

sockaddr_in local_network() {
  sockaddr_in group{};
  group.sin_family = AF_INET;
  group.sin_port = htons(5353);
  inet_pton(AF_INET, "224.0.0.251", &group.sin_addr);
  return group;
}

// The address that the node advertises, not the uplink's.
std::string own_address() {
  const std::string line = read_whole_file("/run/address").value_or("");
  return line.substr(0, line.find('\n'));
}

Result<int> join_at(in_addr address) {
  const int descriptor = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const int yes = 1, far = 255;
  sockaddr_in group = local_network();
  const ip_mreq membership{.imr_multiaddr = group.sin_addr, .imr_interface = address};
  group.sin_addr.s_addr = INADDR_ANY;
  const auto set = [descriptor](int level, int option, const auto& value) {
    return setsockopt(descriptor, level, option, &value, sizeof value) == 0;
  };
  if (set(SOL_SOCKET, SO_REUSEADDR, yes) &&
      bind(descriptor, reinterpret_cast<const sockaddr*>(&group), sizeof group) == 0 &&
      set(IPPROTO_IP, IP_ADD_MEMBERSHIP, membership) && set(IPPROTO_IP, IP_MULTICAST_IF, address) &&
      set(IPPROTO_IP, IP_MULTICAST_TTL, far))
    return descriptor;
  const int error = errno;
  close(descriptor);
  return fail(Errc::io, std::string("cannot answer mDNS queries for this machine's name: ") + std::strerror(error));
}

void send_to(int descriptor, const sockaddr_in& whom, BytesView message) {
  // One that is lost is asked for again.
  (void)sendto(descriptor, message.data(), message.size(), 0, reinterpret_cast<const sockaddr*>(&whom), sizeof whom);
}

void answer_one(int descriptor, const LocalName& own) {
  char buffer[kQuestionBytesMax];
  sockaddr_in asker{};
  socklen_t size = sizeof asker;
  const ssize_t got = recvfrom(descriptor, buffer, sizeof buffer, 0, reinterpret_cast<sockaddr*>(&asker), &size);
  if (got <= 0) return;
  const sockaddr_in all = local_network();
  const bool to_asker = asker.sin_port != all.sin_port;
  const Bytes answer = answer_local_question({buffer, static_cast<size_t>(got)}, own, to_asker);
  if (!answer.empty()) send_to(descriptor, to_asker ? asker : all, answer);
}

}  // namespace

Status answer_for_name() {
  while (true) {
    const std::string text = own_address();
    const auto names = own_names();
    in_addr address{};
    if (names.empty() || inet_pton(AF_INET, text.c_str(), &address) != 1) {
      usleep(kLookEveryMs * 1000);
      continue;
    }
    const LocalName own{names.front(), {reinterpret_cast<const char*>(&address), sizeof address}};
    const auto descriptor = join_at(address);
    if (!descriptor) {
      sleep(kRetrySeconds);
      return fail(descriptor.error());
    }
    for (int announced = 0; own_address() == text && own_names() == names;) {
      if (announced++ < kAnnouncements) send_to(*descriptor, local_network(), announce_local_name(own));
      pollfd waiting{*descriptor, POLLIN, 0};
      if (poll(&waiting, 1, kLookEveryMs) == 1) answer_one(*descriptor, own);
    }
    close(*descriptor);
  }
}

}  // namespace ringlet::cli
