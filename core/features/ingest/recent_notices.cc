// An entry ends an hour after it was last seen.
#include "core/features/ingest/recent_notices.h"

#include <algorithm>

#include "core/base/numbers.h"
#include "core/features/ingest/limits.h"
#include "core/features/ingest/line_protocol.h"

namespace ringlet::ingest {

void RecentNotices::note(const TableNotice& seen, Instant now) {
  std::vector<Entry>& entries = entries_.at(static_cast<size_t>(seen.notice));
  std::erase_if(entries, [now](const Entry& entry) { return entry.until <= now; });
  const std::string table = seen.table->keyspace + "." + seen.table->name;
  auto entry = std::ranges::find(entries, table, &Entry::table);
  if (entry == entries.end()) {
    if (entries.size() == kRejectionCausesKept) entries.erase(std::ranges::min_element(entries, {}, &Entry::until));
    entry = entries.insert(entries.end(), {.table = table});
  }
  if (seen.column != nullptr) entry->column = seen.column->name;
  entry->count += seen.count;
  entry->until = now + seconds(kRejectionRecentSeconds);
}

std::string RecentNotices::places(Notice notice, Instant now) const {
  std::string text;
  for (const Entry& entry : entries_.at(static_cast<size_t>(notice))) {
    if (entry.until <= now) continue;
    if (!text.empty()) text += ", ";
    text += entry.column.empty() ? counted(entry.count, "reading") : "the column " + excerpt(entry.column);
    text += " of " + entry.table;
  }
  return text;
}

}  // namespace ringlet::ingest
