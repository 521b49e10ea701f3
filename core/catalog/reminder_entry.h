// A reminder (core/features/spec/reminders.h) as the catalog stores it. Pure.
//
// The entry "reminder/CODE/HASH", version 1, from format version 4 on: u8 version, sized subject, sized text.
#pragma once

#include <string>
#include <vector>

#include "core/catalog/catalog_entries.h"

namespace ringlet {

struct Reminder {
  std::string subject;  // what its feature knows it by
  std::string text;     // a sentence without its full stop
};

Bytes encode_reminder(const Reminder& reminder);
Result<Reminder> decode_reminder(BytesView bytes);
std::vector<Reminder> reminders_in(const CatalogEntries& entries,
                                   std::string_view code);                   // `code` is that of the finding
std::string reminder_name(std::string_view code, const Reminder& reminder);  // of its entry

}  // namespace ringlet
