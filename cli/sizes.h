// Bytes as people write them: 64M, 1G, 512KiB, or a plain number; spans of time: 90s, 5m; and parts of a whole: 2/3. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/result.h"

namespace ringlet::cli {

Result<size_t> parse_size(const std::string& text);       // at least 1
Result<uint64_t> parse_rate(const std::string& text);     // the same, or 0 for no bound
Result<uint64_t> parse_seconds(const std::string& text);  // 90s, 5m, 2h, 1d

struct PartOf {
  uint32_t part = 1, parts = 1;
};
Result<PartOf> parse_part(const std::string& text);  // "2/3": the second of three

}  // namespace ringlet::cli
