// Seconds below the middle of their range are of the time after 2036.
#include "cli/gateway/time_answer.h"

namespace ringlet::cli {
namespace {

constexpr size_t kEchoAt = 24, kTimeAt = 40;
constexpr int64_t kFrom1900To1970 = 2'208'988'800, kSecondsOfEra = int64_t{1} << 32;

}  // namespace

Bytes time_question(uint64_t cookie) {
  Bytes question(kTimeMessageBytes, '\0');
  question[0] = 4 << 3 | 3;
  store_big(question.data() + kTimeAt, cookie);
  return question;
}

Result<int64_t> read_time_answer(BytesView answer, uint64_t cookie) {
  if (answer.size() < kTimeMessageBytes) return fail(Errc::corrupt, "the time server's response is too short");
  const auto first = static_cast<uint8_t>(answer[0]), stratum = static_cast<uint8_t>(answer[1]);
  if ((first & 7) != 4 || load_big<uint64_t>(answer.data() + kEchoAt) != cookie)
    return fail(Errc::corrupt, "the time server's response does not match the request");
  if (first >> 6 == 3 || stratum == 0 || stratum > 15) return fail(Errc::busy, "the time server is not synchronized");
  int64_t seconds = load_big<uint32_t>(answer.data() + kTimeAt);
  if (seconds < kSecondsOfEra / 2) seconds += kSecondsOfEra;
  const uint64_t fraction = load_big<uint32_t>(answer.data() + kTimeAt + 4);
  return (seconds - kFrom1900To1970) * 1'000'000 + static_cast<int64_t>(fraction * 1'000'000 >> 32);
}

}  // namespace ringlet::cli
