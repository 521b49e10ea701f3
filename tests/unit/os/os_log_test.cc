// The node's log as it leaves a process: whole, in order, and never at the cost of who writes it.
#include "core/os/os_log.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <unistd.h>

#include <charconv>

#include "core/base/must.h"

namespace ringlet {
namespace {

std::string plain(const LogLine& line) { return line.text + "\n"; }

struct Pipe {
  int ends[2] = {-1, -1};
  Pipe() { MUST(pipe(ends) == 0); }
  ~Pipe() {
    close(ends[0]);
    close(ends[1]);
  }
  std::string read_until(std::string_view last) const {
    std::string all;
    char part[4096];
    while (!all.ends_with(last)) {
      const ssize_t got = read(ends[0], part, sizeof part);
      MUST(got > 0);
      all.append(part, static_cast<size_t>(got));
    }
    return all;
  }
};

}  // namespace

TEST_SUITE("the log on standard error") {
  TEST_CASE("a reader who takes nothing holds up nobody, and is told how many lines he missed") {
    const Pipe pipe;
    OsLog log({.format = plain, .descriptor = pipe.ends[1], .bytes_kept = 4096});
    constexpr size_t kLines = 2000;
    for (size_t i = 0; i < kLines; ++i) log.info("test", std::string(99, 'x'));  // three times what a pipe holds
    log.info("test", "the last one");
    const std::string all = pipe.read_until("the last one\n");
    size_t seen = 0, missing = 0;
    for (size_t at = 0; at < all.size(); at = all.find('\n', at) + 1) {
      if (all[at] == 'x') ++seen;
      if (all[at] < '0' || all[at] > '9') continue;
      size_t count = 0;
      std::from_chars(all.data() + at, all.data() + all.size(), count);
      missing += count;
    }
    CHECK_GT(missing, 0);
    CHECK_EQ(seen + missing, kLines);
  }

  TEST_CASE("lines still go out while the disk of the log's file hangs") {
    const Pipe terminal, disk;
    const std::string filling(static_cast<size_t>(fcntl(disk.ends[1], F_GETPIPE_SZ)), 'x');
    REQUIRE_EQ(write(disk.ends[1], filling.data(), filling.size()), static_cast<ssize_t>(filling.size()));
    OsLog log({.format = plain, .descriptor = terminal.ends[1]});
    log.keep_in("/proc/self/fd/" + std::to_string(disk.ends[1]));
    log.error("test", "the disk hangs");
    CHECK_EQ(terminal.read_until("\n"), "the disk hangs\n");
    CHECK(disk.read_until("\n").contains("the disk hangs"));
  }

  TEST_CASE("what was written before the end is written out, and what is below the level is not there at all") {
    const Pipe pipe;
    {
      OsLog log({.format = plain, .least = LogLevel::warning, .descriptor = pipe.ends[1]});
      log.info("test", "left out");
      log.warning("test", "first");
      log.error("test", "second");
    }
    CHECK_EQ(pipe.read_until("second\n"), "first\nsecond\n");
  }

  TEST_CASE("the newest lines can be read back after any number, and an old one makes room") {
    OsLog log({.bytes_kept = 2000});
    for (int i = 0; i < 100; ++i) log.info("test", std::to_string(i));
    const auto all = log.lines_after(0);
    REQUIRE_FALSE(all.empty());
    CHECK_LT(all.size(), 100);
    CHECK_EQ(all.back().text, "99");
    const auto after = log.lines_after(all.front().number);
    REQUIRE_EQ(after.size() + 1, all.size());
    CHECK_GT(after.front().number, all.front().number);
    CHECK(log.lines_after(all.back().number).empty());
  }
}

}  // namespace ringlet
