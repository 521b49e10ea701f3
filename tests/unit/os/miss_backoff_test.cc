#include "core/os/miss_backoff.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

// Of `reads` reads, how many try the page cache, where each try misses that `misses` says so of.
template <class Misses>
int tries_of(MissBackoff& backoff, int reads, Misses misses) {
  int tries = 0;
  for (int read = 0; read < reads; ++read) {
    if (!backoff.tries_now()) continue;
    misses(++tries) ? backoff.missed() : backoff.hit();
  }
  return tries;
}

TEST_SUITE("miss_backoff") {
  TEST_CASE("a file that is mostly not in the page cache is seldom tried there, and always again once it is") {
    MissBackoff backoff;
    CHECK_LT(tries_of(backoff, 10'000, [](int tries) { return tries % 7 != 0; }), 300);
    CHECK_GE(tries_of(backoff, 10'000, [](int) { return false; }), 10'000 - MissBackoff::kPauseMax);
  }

  TEST_CASE("a rare miss keeps one read from trying") {
    MissBackoff backoff;
    CHECK_GE(tries_of(backoff, 10'000, [](int tries) { return tries % 100 == 0; }), 9'900);
  }
}

}  // namespace
}  // namespace ringlet
