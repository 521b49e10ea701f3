// Keeps the program's unused code out of a node's resident memory, of which it would be most while the node is idle.
//
// On a page fault Linux also maps the cached neighbours of that page, but never beyond the end of its mapping. Giving every second
// piece of the code another access hint makes each piece a mapping of its own.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker defines both, and everything between them is read-only
extern "C" char __executable_start[], etext[];

namespace ringlet::cli {

inline void map_only_used_code() {
  const auto piece = static_cast<uintptr_t>(std::max(sysconf(_SC_PAGESIZE), 16L << 10));
  const uintptr_t pieces =
      (reinterpret_cast<uintptr_t>(etext) - reinterpret_cast<uintptr_t>(__executable_start)) / piece;
  for (uintptr_t i = 0; i < pieces; i += 2) (void)madvise(__executable_start + i * piece, piece, MADV_RANDOM);
  (void)madvise(__executable_start, pieces * piece, MADV_DONTNEED);
}

}  // namespace ringlet::cli
