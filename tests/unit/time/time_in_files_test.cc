// Which timestamps of restored files move the node's time.
#include "core/time/time_in_files.h"

#include <doctest/doctest.h>

namespace ringlet {

TEST_CASE("restored files move an untrusted clock up to the time of their backup, and a trusted one not at all") {
  const auto minute = [](int64_t n) { return Timestamp{(1'767'225'600 + 60 * n) * 1'000'000}; };
  const Timestamp files[] = {minute(-5), minute(30), minute(590), minute(620), minute(9000), Timestamp{INT64_MAX}};
  const auto finds = [&](Timestamp saved_at, ClockTrust trust, int64_t newest, int64_t ahead) {
    const TimeInFiles found = time_in_files(files, saved_at, minute(0), trust);
    return found.newest == minute(newest) && found.newest_ahead == minute(ahead);
  };
  CHECK(finds(minute(600), ClockTrust::unconfirmed, 600, 620));
  CHECK(finds(minute(600), ClockTrust::trusted, -5, 30));
  CHECK(finds(minute(600), ClockTrust::behind_data, 9000, 9000));
  for (const Timestamp unknown : {Timestamp{0}, Timestamp{INT64_MAX}})
    CHECK(finds(unknown, ClockTrust::unconfirmed, 9000, 9000));
}

}  // namespace ringlet
