// One question, one answer: half of the time between them is taken for the answer's way.
#include "cli/gateway/time_client.h"

#include <netdb.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <cstring>

#include "cli/gateway/time_answer.h"
#include "cli/version.h"
#include "net/client/io/resolver.h"
#include "net/client/node_address.h"

namespace ringlet::cli {
namespace {

using Clock = std::chrono::steady_clock;
constexpr int kAnswerWithinMs = 3000;
constexpr unsigned kAskEverySeconds = 1800, kRetrySeconds = 15;
constexpr uint16_t kTimePort = 123;
constexpr int64_t kJumpFromUs = 500'000;
constexpr long kErrorOfPeersTimeUs = 499'999;  // no NTP client estimates just this

int64_t microseconds_now() {
  timeval now{};
  gettimeofday(&now, nullptr);
  return int64_t{now.tv_sec} * 1'000'000 + now.tv_usec;
}

Result<Bytes> ask_address(const std::string& address, uint16_t port, const Bytes& question) {
  const addrinfo wanted{.ai_flags = AI_NUMERICHOST, .ai_family = AF_UNSPEC, .ai_socktype = SOCK_DGRAM};
  addrinfo* server = nullptr;
  if (getaddrinfo(address.c_str(), std::to_string(port).c_str(), &wanted, &server) != 0)
    return fail(Errc::invalid, "invalid address: " + address);
  const int descriptor = socket(server->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const bool sent = connect(descriptor, server->ai_addr, server->ai_addrlen) == 0 &&
                    send(descriptor, question.data(), question.size(), 0) > 0;
  freeaddrinfo(server);
  Bytes answer(kTimeMessageBytes, '\0');
  pollfd waiting{descriptor, POLLIN, 0};
  const ssize_t got =
      sent && poll(&waiting, 1, kAnswerWithinMs) == 1 ? recv(descriptor, answer.data(), answer.size(), 0) : -1;
  close(descriptor);
  if (got < 0) return fail(Errc::timeout, "the time server " + address + " does not respond");
  answer.resize(static_cast<size_t>(got));
  return answer;
}

// How far the clock is behind what that server says.
Result<int64_t> ask(const std::string& server) {
  TRY(const HostPort at, parse_host_port(server));
  TRY(const std::vector<std::string> addresses, resolve_host(at.host));
  uint64_t cookie = 0;
  if (getrandom(&cookie, sizeof cookie, 0) != sizeof cookie) return fail(Errc::io, "cannot generate a random number");
  const Clock::time_point asked = Clock::now();
  TRY(const Bytes answer, ask_address(addresses.front(), at.port.value_or(kTimePort), time_question(cookie)));
  const auto way = std::chrono::duration_cast<std::chrono::microseconds>(Clock::now() - asked) / 2;
  TRY(const int64_t time_us, read_time_answer(answer, cookie));
  if (time_us / 1'000'000 < build_info().commit_time)
    return fail(Errc::corrupt, server + " reports a time before this firmware was built");
  return time_us + way.count() - microseconds_now();
}

Result<int64_t> ask_first(std::string servers) {
  Result<int64_t> behind_us = fail(Errc::config, "no time server is configured");
  while (!behind_us && !servers.empty()) {
    const size_t end = std::min(servers.find(','), servers.size());
    behind_us = ask(servers.substr(0, end));
    servers.erase(0, end + 1);
  }
  return behind_us;
}

Status set_clock(int64_t behind_us, long error_us = 0) {
  const int64_t distance_us = std::abs(behind_us);
  timeval to{};
  const int64_t target_us = distance_us < kJumpFromUs ? behind_us : microseconds_now() + behind_us;
  to.tv_sec = static_cast<time_t>(target_us / 1'000'000);
  to.tv_usec = static_cast<suseconds_t>(target_us % 1'000'000);
  const int done = distance_us < kJumpFromUs ? adjtime(&to, nullptr) : settimeofday(&to, nullptr);
  timex right{};
  right.modes = ADJ_STATUS | ADJ_MAXERROR | ADJ_ESTERROR;  // a status without STA_UNSYNC
  right.esterror = error_us;
  if (done != 0 || adjtimex(&right) < 0)
    return fail(Errc::io, std::string("cannot set the clock: ") + std::strerror(errno));
  if (behind_us <= -kJumpFromUs) (void)!std::system("/etc/time-went-back");
  return {};
}

}  // namespace

Status take_time(int64_t time_us) {
  timex kernel{};
  if (adjtimex(&kernel) != TIME_ERROR) return {};
  if (time_us / 1'000'000 < build_info().commit_time)
    return fail(Errc::corrupt, "a peer reports a time before this firmware was built");
  return set_clock(time_us - microseconds_now(), kErrorOfPeersTimeUs);
}

bool has_time_of_peer() {
  timex kernel{};
  return adjtimex(&kernel) != TIME_ERROR && kernel.esterror == kErrorOfPeersTimeUs;
}

Status follow_time(const std::string& servers) {
  Status followed;
  while (followed) {
    const auto behind_us = ask_first(servers);
    followed = behind_us ? set_clock(*behind_us) : Status(fail(behind_us.error()));
    sleep(followed ? kAskEverySeconds : kRetrySeconds);
  }
  return followed;
}

}  // namespace ringlet::cli
