// Reminders: things that a command has left for a person to do. The catalog stores them, so health shows them on every node and after a
// restart, until their feature removes them or an administrator dismisses their finding.
//
// The entry "reminder/CODE/HASH", version 1, from format version 4 on: u8 version, sized subject, sized text.
#pragma once

#include "core/catalog/catalog.h"

namespace ringlet {

struct Reminder {
  std::string subject;  // what its feature knows it by
  std::string text;     // a sentence without its full stop
};

Bytes encode_reminder(const Reminder& reminder);
Result<Reminder> decode_reminder(BytesView bytes);
std::vector<Reminder> reminders_in(const CatalogEntries& entries,
                                   std::string_view code);  // `code` is that of the finding

// Each replaces the one with its subject. Only the first few dozen of a code are kept, and none before format version 4.
Task<Status> add_reminders(Catalog& catalog, std::string code, std::vector<Reminder> reminders);
// Without `is_settled`, it removes all of the code.
Task<Status> remove_reminders(Catalog& catalog, std::string code, std::function<bool(const Reminder&)> is_settled = {});

}  // namespace ringlet
