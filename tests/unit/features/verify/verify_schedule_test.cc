// When the background verification reads and writes, under right and wrong clocks.
#include "core/features/verify/verify_schedule.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

constexpr uint64_t kDaySeconds = 86400;
Timestamp on_day(int64_t day) { return Timestamp{day * 86400 * 1'000'000}; }

VerifyProgress finished_on(int64_t day, bool is_trusted) {
  VerifyProgress progress;
  finish_pass(progress, on_day(day), is_trusted);
  return progress;
}

}  // namespace

TEST_SUITE("verify schedule") {
  TEST_CASE("the progress of a verification has golden bytes") {
    const VerifyProgress progress{.has_finished = true,
                                  .is_in_pass = true,
                                  .finished_at = Timestamp{1},
                                  .running_seconds = 3,
                                  .next = {FileId{4}, uuid_from_bytes("0123456789abcdef")},
                                  .position = 5,
                                  .last = FileId{6},
                                  .corrupt_copies = {"x"}};
    const Bytes golden = Bytes("\x01\x05\x02\x03\x04") + "0123456789abcdef" + "\x05\x06\x01\x01x";
    CHECK_EQ(encode_verify_progress(progress), golden);
    CHECK(decode_verify_progress(golden) == progress);
    CHECK_FALSE(decode_verify_progress(golden.substr(0, golden.size() - 1)));
  }

  TEST_CASE("a verification is due after a month of running time or of the clock, whichever comes first") {
    CHECK(is_pass_due({}, kVerifyEverySeconds, on_day(0)));
    CHECK_FALSE(is_pass_due({}, 0, on_day(0)));
    VerifyProgress progress = finished_on(20000, false);
    CHECK_FALSE(is_pass_due(progress, kVerifyEverySeconds, on_day(20029)));
    CHECK(is_pass_due(progress, kVerifyEverySeconds, on_day(20030)));
    CHECK_FALSE(is_pass_due(progress, kVerifyEverySeconds, on_day(0)));
    progress.running_seconds = 30 * kDaySeconds;
    CHECK(is_pass_due(progress, kVerifyEverySeconds, on_day(0)));
  }

  TEST_CASE("a clock that returns to 1970 at every boot does not start a verification each time it is set") {
    VerifyProgress progress = finished_on(20000, true);
    finish_pass(progress, on_day(0), false);
    CHECK_FALSE(is_pass_due(progress, kVerifyEverySeconds, on_day(20001)));
    progress = finished_on(90000, false);
    finish_pass(progress, on_day(20000), true);
    CHECK(is_pass_due(progress, kVerifyEverySeconds, on_day(20030)));
  }

  TEST_CASE("a verification slows down on a busy disk, and speeds up for more data than fits its period") {
    constexpr uint64_t kMiB = 1U << 20;
    CHECK_EQ(pause_after_step(kMiB, millis(1), kMiB, kVerifyEverySeconds), seconds(1));
    CHECK_EQ(pause_after_step(kMiB, millis(500), kMiB, kVerifyEverySeconds), millis(4500));
    CHECK_EQ(pause_after_step(kMiB, millis(1), kMiB * kVerifyEverySeconds, kVerifyEverySeconds), millis(250));
  }

  TEST_CASE("health takes the age of the last verification from the clock only if that is trusted") {
    VerifyProgress progress = finished_on(20000, true);
    progress.running_seconds = 3 * kDaySeconds;
    CHECK_EQ(describe_verification(progress, kVerifyEverySeconds, on_day(20009), true), "last finished 9 days ago");
    CHECK_EQ(describe_verification(progress, kVerifyEverySeconds, on_day(90000), false),
             "last finished 3 days of running time ago");
    CHECK_EQ(describe_verification({}, 0, on_day(0), true), "off");
  }
}

}  // namespace ringlet
