// An LZ4 encoder that looks for the longest match, for metered links. A batch of readings repeats many short sequences, among which the
// library's fast encoder picks badly: its output is a third larger. The library's thorough encoder has 48 KB of code. Pure.
#pragma once

#include "core/base/bytes.h"

namespace ringlet::client {

inline constexpr size_t kDenseLz4BytesMax = 65535;

void append_dense_lz4(BytesView plain, Bytes& out);  // one raw block. REQUIRES: `plain` is within the limit

}  // namespace ringlet::client
