// A restore never replaces an entry that exists.
#include "core/features/alerts/entries.h"

namespace ringlet::alerts {

Status check_name_and_interval(std::string_view name, int64_t every_ms) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
  if (name.empty() || name.size() > 48 || name.find_first_not_of(kAllowed) != name.npos)
    return invalid("a name must have 1 to 48 letters, digits, underscores or hyphens");
  if (every_ms < 1000 || every_ms > kDayMillis) return invalid("--every must be from 1 second to 1 day");
  return {};
}

void restore_entry(const EntryRestore& restore, const std::string& what, SetEntry entry, size_t& room,
                   const std::string& remark, FormatVersion format) {
  Status allowed = require_format(restore.active, format, "it");
  if (room == 0) allowed = invalid("there are too many");
  if (restore.existing.contains(entry.name)) allowed = invalid("one of that name exists");
  restore.notes.push_back(allowed ? "restored " + what + remark
                                  : what + " was not restored: " + allowed.error().detail);
  if (!allowed) return;
  --room;
  restore.changes.emplace_back(std::move(entry));
}

}  // namespace ringlet::alerts
