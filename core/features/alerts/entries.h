// What the catalog entries of rules and of destinations have in common. Pure.
#pragma once

#include <string>

#include "core/catalog/entry_kind.h"

namespace ringlet::alerts {

inline constexpr FormatVersion kAlertsFormat{3};
inline constexpr int64_t kDayMillis = 86'400'000;

using Id = uint64_t;

Status check_name_and_interval(std::string_view name, int64_t every_ms);
// `room` is the number of such entries that may still be added, and `format` is the version that this one needs.
void restore_entry(const EntryRestore& restore, const std::string& what, SetEntry entry, size_t& room,
                   const std::string& remark, FormatVersion format = kAlertsFormat);

}  // namespace ringlet::alerts
