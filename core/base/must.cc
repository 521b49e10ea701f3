// How the process ends on a bug of its own: one line on stderr, then abort().
#include "core/base/must.h"

#include <cstdio>
#include <cstdlib>

namespace ringlet {
namespace {

constinit thread_local char failure[256] = {};

}  // namespace

void must_failed(const char* condition, const char* file, int line) {
  std::snprintf(failure, sizeof failure, "%s:%d: %s", file, line, condition);
  // Straight to stderr: the log may be what is broken.
  std::fprintf(stderr, "ringlet: internal error: %s does not hold (%s:%d)\n", condition, file, line);
  std::abort();
}

const char* failed_assertion() { return failure; }

}  // namespace ringlet
