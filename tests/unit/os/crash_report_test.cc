// Child processes crash, and their parent reads what they stored.
#include "core/os/crash_report.h"

#include <doctest/doctest.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "core/base/must.h"

namespace ringlet {
namespace {

struct CrashScene {
  std::string folder = (std::filesystem::temp_directory_path() / "ringlet-crash-XXXXXX").string();
  std::string path = std::string(mkdtemp(folder.data())) + "/crash-report";
  ~CrashScene() { std::filesystem::remove_all(folder); }

  int ending_signal(void (*crash)()) const {
    const pid_t child = fork();
    if (child == 0) {
      const rlimit no_core{}, small_stack{8u << 20, 8u << 20}, few_files{64, 64};
      setrlimit(RLIMIT_CORE, &no_core);
      setrlimit(RLIMIT_STACK, &small_stack);
      dup2(::open("/dev/null", O_WRONLY), STDERR_FILENO);
      setrlimit(RLIMIT_NOFILE, &few_files);
      const SignalStack signal_stack;
      report_crashes("1.2.3 (abc)");
      store_crashes_in(path);
      crash();
      _exit(0);
    }
    int status = 0;
    REQUIRE_EQ(waitpid(child, &status, 0), child);
    return WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  }
};

[[gnu::noinline]] char recurse_deeply(const volatile char* outer) {
  volatile char frame[1024] = {*outer};
  if (frame[0] != 0) frame[1] = recurse_deeply(frame);
  return frame[1];
}

TEST_CASE("a failed assertion stores its place and condition, also when no file descriptor is free") {
  const CrashScene scene;
  const int ended = scene.ending_signal([] {
    while (dup(STDERR_FILENO) >= 0) continue;
    MUST(getpid() == 0);
  });
  CHECK_EQ(ended, SIGABRT);
  const std::string report = stored_crash(scene.path);
  CAPTURE(report);
  CHECK(report.starts_with("ringlet 1.2.3 (abc) received SIGABRT; assertion "));
  CHECK(report.contains("crash_report_test.cc:"));
  CHECK(report.contains(": getpid() == 0; build ID "));
  CHECK(report.contains("; addresses 0x"));
  clear_stored_crash(scene.path);
  CHECK_EQ(stored_crash(scene.path), "");
}

TEST_CASE("a stack overflow stores a report") {
  const CrashScene scene;
  CHECK_EQ(scene.ending_signal([] { recurse_deeply("x"); }), SIGSEGV);
  const std::string report = stored_crash(scene.path);
  CAPTURE(report);
  CHECK(report.starts_with("ringlet 1.2.3 (abc) received SIGSEGV; build ID "));
  CHECK(report.contains("; addresses 0x"));
}

TEST_CASE("a jump to an unmapped address stores a whole line, although the stack cannot be followed") {
  const CrashScene scene;
  CHECK_EQ(scene.ending_signal([] {
    auto* volatile nowhere = reinterpret_cast<void (*)()>(uintptr_t{64});
    nowhere();
  }),
           SIGSEGV);
  std::ifstream file(scene.path);
  std::string line;
  CHECK(std::getline(file, line).good());
  CHECK(line.contains("received SIGSEGV; build ID "));
}

TEST_CASE("a missing or corrupt crash file yields no report, or its printable beginning") {
  const CrashScene scene;
  CHECK_EQ(stored_crash(scene.path), "");
  std::ofstream(scene.path) << std::string(5000, 'x');
  CHECK_EQ(stored_crash(scene.path), "");
  std::ofstream(scene.path) << "ringlet " << std::string(5000, 'x');
  CHECK_EQ(stored_crash(scene.path).size(), 1024);
  for (const char* rest : {"\x1b[2J", "\xff", "\nmore"}) {
    std::ofstream(scene.path) << "ringlet 1 received" << rest;
    CHECK_EQ(stored_crash(scene.path), "ringlet 1 received");
  }
}

}  // namespace
}  // namespace ringlet
