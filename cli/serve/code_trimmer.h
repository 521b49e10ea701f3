// CodeTrimmer: unmaps the program's code pages once a minute, for a witness. Most of them were mapped by the start or only as neighbours
// of other pages, and would otherwise be four fifths of its resident memory. Those in use come back from the page cache.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include "core/env/periodic_task.h"

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker defines both, and everything between them is read-only
extern "C" char __executable_start[], etext[];

namespace ringlet::cli {

class CodeTrimmer final : public PeriodicService {
 public:
  explicit CodeTrimmer(const Clock& clock) : PeriodicService(clock, seconds(60), PeriodicTask::FirstRun::now) {}

 private:
  Task<void> run() override {
    const auto page = static_cast<uintptr_t>(sysconf(_SC_PAGESIZE));
    const uintptr_t bytes = reinterpret_cast<uintptr_t>(etext) - reinterpret_cast<uintptr_t>(__executable_start);
    (void)madvise(__executable_start, bytes / page * page, MADV_DONTNEED);
    co_return;
  }
};

}  // namespace ringlet::cli
