// Following a corrupt stack can fault. The handler then runs a second time, and ends the report with the addresses so far.
#include "core/os/crash_report.h"

#include <fcntl.h>
#include <link.h>
#include <unistd.h>
#include <unwind.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <charconv>
#include <climits>
#include <cstring>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/must.h"

namespace ringlet {
namespace {

constexpr size_t kReportBytes = 1024, kAddressesMax = 32;
constexpr size_t kHandlerFrames = 2;  // the handler and the kernel's return path
constexpr unsigned kHandlerSecondsMax = 2;
constexpr int kCrashFileFlags = O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
constexpr int kFatalSignals[] = {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT, SIGTRAP, SIGSYS};

using ReportBlock = std::array<char, kReportBytes>;

// The handler may find the heap corrupt, so nothing of this is there.
struct CrashContext {
  char program[100];
  char build_id[65];
  char path[PATH_MAX];
  uintptr_t load_address;
  std::atomic_flag is_reporting;
} crash_context;

struct CrashLine {
  ReportBlock text{};
  size_t bytes = 0, frames = 0;
  int file = -1, signal_number = 0;

  void add(std::string_view more) { bytes += more.copy(text.data() + bytes, text.size() - 1 - bytes); }
  void store() const { (void)!pwrite(file, text.data(), text.size(), 0); }
};

constinit thread_local CrashLine* unfinished_line = nullptr;

std::string build_id_in(BytesView notes) {
  const auto padded = [](size_t bytes) { return (bytes + 3) / 4 * 4; };
  for (ElfW(Nhdr) note{}; notes.size() >= sizeof note;) {
    std::memcpy(&note, notes.data(), sizeof note);
    const size_t content_at = sizeof note + padded(note.n_namesz), end = content_at + padded(note.n_descsz);
    if (end > notes.size()) break;
    if (note.n_type == NT_GNU_BUILD_ID) return to_hex(notes.substr(content_at, note.n_descsz));
    notes.remove_prefix(end);
  }
  return {};
}

int learn_executable(dl_phdr_info* executable, size_t, void*) {
  crash_context.load_address = executable->dlpi_addr;
  for (size_t i = 0; i < executable->dlpi_phnum; ++i) {
    const auto& segment = executable->dlpi_phdr[i];
    if (segment.p_type != PT_NOTE) continue;
    const BytesView notes(reinterpret_cast<const char*>(executable->dlpi_addr + segment.p_vaddr), segment.p_memsz);
    build_id_in(notes).copy(crash_context.build_id, sizeof crash_context.build_id - 1);
  }
  return 1;  // the executable is the first object
}

int open_crash_file(const char* path) { return ::open(path, O_RDWR | O_CREAT | kCrashFileFlags, 0600); }

_Unwind_Reason_Code add_address(_Unwind_Context* frame, void* argument) {
  CrashLine& line = *static_cast<CrashLine*>(argument);
  const uintptr_t address = _Unwind_GetIP(frame);
  if (++line.frames <= kHandlerFrames || address == 0) return _URC_NO_REASON;
  char digits[2 * sizeof address];
  line.add(" 0x");
  line.add({digits, std::to_chars(digits, digits + sizeof digits, address - crash_context.load_address, 16).ptr});
  return line.frames < kHandlerFrames + kAddressesMax ? _URC_NO_REASON : _URC_END_OF_STACK;
}

void unblock_signal(int number) {
  sigset_t only;
  sigemptyset(&only);
  sigaddset(&only, number);
  pthread_sigmask(SIG_UNBLOCK, &only, nullptr);
}

[[noreturn]] void end_by_signal(int number) {
  signal(number, SIG_DFL);
  unblock_signal(number);
  raise(number);
  _exit(128 + number);  // the first process of a container survives its own signals
}

// Returns the signal that the report is about.
int finish_report(CrashLine& line) {
  line.add("\n");
  line.store();
  ::close(line.file);  // the address sanitizer needs a descriptor before a call that does not return
  (void)!::write(STDERR_FILENO, line.text.data(), line.bytes);
  return line.signal_number;
}

void on_fatal_signal(int number) {
  if (CrashLine* line = std::exchange(unfinished_line, nullptr)) end_by_signal(finish_report(*line));
  if (crash_context.is_reporting.test_and_set()) {  // by another thread
    sleep(kHandlerSecondsMax);
    end_by_signal(number);
  }
  signal(SIGALRM, [](int) { end_by_signal(SIGABRT); });
  alarm(kHandlerSecondsMax);  // the disk or stderr may block
  CrashLine line{.file = open_crash_file(crash_context.path), .signal_number = number};
  if (line.file < 0 && errno == EMFILE && ::close(STDIN_FILENO) == 0) line.file = open_crash_file(crash_context.path);
  const char* assertion = failed_assertion();
  const char* const parts[] = {"ringlet ",
                               crash_context.program,
                               " received SIG",
                               sigabbrev_np(number),
                               *assertion != 0 ? "; assertion " : "",
                               assertion,
                               "; build ID ",
                               crash_context.build_id,
                               "; addresses"};
  for (const char* part : parts) line.add(part);
  line.store();
  unfinished_line = &line;
  for (const int fatal : kFatalSignals) unblock_signal(fatal);  // the thread sanitizer would ignore SA_NODEFER
  _Unwind_Backtrace(add_address, &line);
  unfinished_line = nullptr;
  end_by_signal(finish_report(line));
}

}  // namespace

void report_crashes(std::string_view program) {
  program.copy(crash_context.program, sizeof crash_context.program - 1);
  dl_iterate_phdr(learn_executable, nullptr);
  struct sigaction action{};
  action.sa_handler = on_fatal_signal;
  action.sa_flags = SA_ONSTACK;
  for (const int number : kFatalSignals) MUST(sigaction(number, &action, nullptr) == 0);
}

void store_crashes_in(const std::string& path) {
  if (path.size() < sizeof crash_context.path) std::memcpy(crash_context.path, path.c_str(), path.size() + 1);
}

std::string stored_crash(const std::string& path) {
  const int file = ::open(path.c_str(), O_RDONLY | kCrashFileFlags);
  if (file < 0) return {};
  ReportBlock block{};
  (void)!pread(file, block.data(), block.size(), 0);
  ::close(file);
  const std::string text(block.begin(), std::ranges::find_if(block, [](char c) { return c < ' ' || c > '~'; }));
  return text.starts_with("ringlet ") ? text : std::string();
}

void clear_stored_crash(const std::string& path) {
  const CrashLine empty{.file = open_crash_file(path.c_str())};
  if (empty.file < 0) return;
  ReportBlock block{};
  if (pread(empty.file, block.data(), block.size(), 0) != std::ssize(block) || block != empty.text) empty.store();
  ::close(empty.file);
}

SignalStack::SignalStack() {
  const stack_t own{.ss_sp = memory_.data(), .ss_size = memory_.size()};
  sigaltstack(&own, &previous_);
}

SignalStack::~SignalStack() { sigaltstack(&previous_, nullptr); }

}  // namespace ringlet
