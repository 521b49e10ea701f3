// RetentionLimits: the table option `retention`, as CQL writes it and as a table's definition stores it. Pure.
//
// The limits are kept in the extension "ringlet.retention": vint max_bytes, vint max_age in seconds; 0 means no limit. The extension stays
// when both limits are removed, because the table keeps its horizon. From format version 3 on, a byte 1 follows if the limits are the keyspace's.
#pragma once

#include <map>
#include <string>

#include "core/data/schema.h"

namespace ringlet {

inline constexpr uint64_t kRetentionBytesMin = uint64_t{1} << 20, kRetentionBytesMax = uint64_t{1} << 50;
inline constexpr uint64_t kRetentionSecondsMax = uint64_t{36500} * 86400;

struct RetentionLimits {
  uint64_t max_bytes = 0;  // of the table's files and indexes on each node
  uint64_t max_age_seconds = 0;
  bool is_shared = false;  // they are the keyspace's, and max_bytes is for all such tables together
  bool any() const { return max_bytes != 0 || max_age_seconds != 0; }
  friend bool operator==(const RetentionLimits&, const RetentionLimits&) = default;
};

RetentionLimits retention_limits(const TableOptions& options);
void set_retention_limits(TableOptions& options, const RetentionLimits& limits);
void set_own_retention(TableOptions& options);       // its limits, or its lack of them, no longer follow the keyspace
bool may_have_horizon(const TableOptions& options);  // the table has limits, or has had some

// From and to the option's map. An empty map means no limits. Errc::config says which value is wrong.
Result<RetentionLimits> parse_retention(const std::map<std::string, std::string>& option);
std::map<std::string, std::string> retention_option(const RetentionLimits& limits);

}  // namespace ringlet
