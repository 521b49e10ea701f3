// The node is known by the process that its words came from: the kernel says which.
#include "cli/gateway/progress_watch.h"

#include <fcntl.h>
#include <linux/watchdog.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <chrono>
#include <csignal>
#include <cstring>
#include <string_view>

#include "cli/gateway/time_client.h"

namespace ringlet::cli {
namespace {

constexpr const char* kSocket = "/run/progress";
constexpr std::string_view kTimeWord = "TIME_US=";
constexpr int kFeedEveryMs = 5000;
constexpr int kBoardSeconds = 60;  // a board that cannot wait so long keeps its own time, which is 15 s at least

struct Word {
  std::string_view text;
  pid_t from = 0;
};

std::unexpected<Error> failed(const char* what) {
  return fail(Errc::io, std::string("cannot ") + what + " " + kSocket + ": " + std::strerror(errno));
}

Result<int> open_socket() {
  const int descriptor = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return failed("make");
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  std::strcpy(address.sun_path, kSocket);
  unlink(kSocket);
  const int yes = 1;
  if (bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 || chmod(kSocket, 0666) != 0 ||
      setsockopt(descriptor, SOL_SOCKET, SO_PASSCRED, &yes, sizeof yes) != 0)
    return failed("listen on");
  return descriptor;
}

Word next_word(int descriptor, char (&buffer)[256]) {
  pollfd waiting{descriptor, POLLIN, 0};
  if (poll(&waiting, 1, kFeedEveryMs) <= 0) return {};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(ucred))];
  iovec part{buffer, sizeof buffer};
  msghdr message{};
  message.msg_iov = &part;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  const ssize_t bytes = recvmsg(descriptor, &message, 0);
  const cmsghdr* const header = bytes > 0 ? CMSG_FIRSTHDR(&message) : nullptr;
  if (header == nullptr || header->cmsg_type != SCM_CREDENTIALS) return {};
  ucred who{};
  std::memcpy(&who, CMSG_DATA(header), sizeof who);
  return {{buffer, static_cast<size_t>(bytes)}, who.pid};
}

}  // namespace

Status watch_progress() {
  using Clock = std::chrono::steady_clock;
  TRY(const int descriptor, open_socket());
  const int board = open("/dev/watchdog", O_WRONLY | O_CLOEXEC);
  int seconds = kBoardSeconds;
  if (board >= 0) ioctl(board, WDIOC_SETTIMEOUT, &seconds);
  pid_t node = 0;  // 0: none is ready
  Clock::time_point heard = Clock::now();
  while (true) {
    char buffer[256];
    if (const Word word = next_word(descriptor, buffer); word.text.starts_with(kTimeWord)) {
      int64_t time_us = 0;
      std::from_chars(word.text.data() + kTimeWord.size(), word.text.data() + word.text.size(), time_us);
      (void)take_time(time_us);  // the node asks again
    } else if (!word.text.empty()) {
      node = word.text == "STOPPING=1" ? 0 : word.from;
      heard = Clock::now();
    }
    const WatchStep step = watch_step(node != 0, (Clock::now() - heard) / std::chrono::seconds(1));
    if (step.feeds_board && board >= 0) ioctl(board, WDIOC_KEEPALIVE, 0);
    if (!step.kills_node) continue;
    kill(node, SIGKILL);
    node = 0;
  }
}

}  // namespace ringlet::cli
