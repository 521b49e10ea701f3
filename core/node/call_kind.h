// The kinds of calls (calls.h). The numbers are on the wire, and are frozen.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringlet {

enum class CallKind : uint8_t {
  columns = 0,
  blocks = 1,
  enrol = 2,
  report = 3,
  update_chunk = 4,
  marked_blocks = 5,
  progress = 6
};
inline constexpr size_t kCallKinds = 7;
inline constexpr size_t kCallBytesMax = 1u << 20;  // of a request's payload

}  // namespace ringlet
