// A reminder that cannot be decoded is left out.
#include "core/catalog/reminder_entry.h"

#include "core/base/checksum.h"
#include "core/base/fields.h"

namespace ringlet {
namespace {

void reminder_fields(Fields& f, Reminder& reminder) {
  f.version(1);
  f(reminder.subject, reminder.text);
}

std::string reminder_prefix(std::string_view code) { return "reminder/" + std::string(code) + "/"; }

}  // namespace

std::string reminder_name(std::string_view code, const Reminder& reminder) {
  return reminder_prefix(code) + std::to_string(hash64(reminder.subject));
}

Bytes encode_reminder(const Reminder& reminder) { return encode_record(reminder, reminder_fields); }

Result<Reminder> decode_reminder(BytesView bytes) {
  return decode_record<Reminder>(bytes, reminder_fields, "a reminder");
}

std::vector<Reminder> reminders_in(const CatalogEntries& entries, std::string_view code) {
  std::vector<Reminder> all;
  for (const auto& [name, bytes] : entries_under(entries, reminder_prefix(code)))
    if (auto reminder = decode_reminder(bytes)) all.push_back(*std::move(reminder));
  return all;
}

}  // namespace ringlet
