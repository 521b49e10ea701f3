// The boot number follows from the kernel's boot_id: times of the monotonic clock compare within one boot alone.
#include "core/os/os_clock.h"

#include <fcntl.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

#include "core/base/checksum.h"
#include "core/os/os_rng.h"

namespace ringlet {

static uint64_t read_boot_number() {
  char text[64];
  const int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
  const ssize_t got = fd < 0 ? -1 : read(fd, text, sizeof text);
  if (fd >= 0) close(fd);
  return got > 0 ? hash64({text, static_cast<size_t>(got)}) : kernel_random();
}

static timespec read_clock(clockid_t which) {
  timespec at{};
  clock_gettime(which, &at);
  return at;
}

OsClock::OsClock() : boot_(read_boot_number()) {}

Instant OsClock::now() const {
  const timespec at = read_clock(CLOCK_MONOTONIC);
  return {static_cast<int64_t>(at.tv_sec) * 1000000000 + at.tv_nsec};
}

Timestamp OsClock::wall() const { return corrected(system_wall()); }

Timestamp OsClock::system_wall() const {
  const timespec at = read_clock(CLOCK_REALTIME);
  return Timestamp{static_cast<int64_t>(at.tv_sec) * 1000000 + at.tv_nsec / 1000};
}

// The kernel's word is for its own clock: where this process sees another one, it is not for that.
bool OsClock::synchronized() const {
  timex kernel{};
  const int state = adjtimex(&kernel);
  if (state < 0 || state == TIME_ERROR || (kernel.status & STA_UNSYNC) != 0) return false;
  const int64_t off = read_clock(CLOCK_REALTIME).tv_sec - static_cast<int64_t>(kernel.time.tv_sec);
  return off >= -1 && off <= 1;
}

}  // namespace ringlet
