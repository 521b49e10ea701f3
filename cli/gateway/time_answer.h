// What a time server is asked, and its answer: 48 bytes each (SNTP, RFC 4330).
//
//   0   leap indicator (2 bits; 3: it does not know the time), version (3), mode (3; 3 asks, 4 answers)
//   1   stratum: 0 refuses, 16 and more know nothing
//   24  what the question had at 40: only who saw that can answer
//   40  its time: seconds since 1900 (32 bits, which wrap in 2036) and their fraction (32)
#pragma once

#include <cstdint>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet::cli {

inline constexpr size_t kTimeMessageBytes = 48;

Bytes time_question(uint64_t cookie);
Result<int64_t> read_time_answer(BytesView answer, uint64_t cookie);  // microseconds since 1970

}  // namespace ringlet::cli
