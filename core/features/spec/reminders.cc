// Nothing is proposed unless an entry changes, so callers may repeat themselves.
#include "core/features/spec/reminders.h"

#include "core/base/checksum.h"
#include "core/base/fields.h"
#include "core/catalog/catalog_retry.h"

namespace ringlet {
namespace {

constexpr FormatVersion kRemindersFormat{4};
constexpr size_t kRemindersMax = 48;

void reminder_fields(Fields& f, Reminder& reminder) {
  f.version(1);
  f(reminder.subject, reminder.text);
}

std::string reminder_prefix(std::string_view code) { return "reminder/" + std::string(code) + "/"; }

std::string reminder_name(std::string_view code, const Reminder& reminder) {
  return reminder_prefix(code) + std::to_string(hash64(reminder.subject));
}

}  // namespace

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

Task<Status> add_reminders(Catalog& catalog, std::string code, std::vector<Reminder> reminders) {
  return propose_with_retry(catalog,
                            [&catalog, code = std::move(code), reminders = std::move(reminders)](const Schema& schema) {
                              CatalogCommand command{schema.version, {}};
                              if (catalog.format() < kRemindersFormat) return command;
                              const CatalogEntriesRef entries = catalog.entries();
                              size_t count = reminders_in(*entries, code).size();
                              for (const Reminder& reminder : reminders) {
                                SetEntry entry{reminder_name(code, reminder), encode_reminder(reminder)};
                                const auto known = entries->find(entry.name);
                                if (known == entries->end() ? ++count <= kRemindersMax : known->second != entry.value)
                                  command.changes.emplace_back(std::move(entry));
                              }
                              return command;
                            });
}

Task<Status> remove_reminders(Catalog& catalog, std::string code, std::function<bool(const Reminder&)> is_settled) {
  return propose_with_retry(
      catalog, [&catalog, code = std::move(code), is_settled = std::move(is_settled)](const Schema& schema) {
        CatalogCommand command{schema.version, {}};
        for (const Reminder& reminder : reminders_in(*catalog.entries(), code))
          if (!is_settled || is_settled(reminder))
            command.changes.emplace_back(SetEntry{reminder_name(code, reminder), std::nullopt});
        return command;
      });
}

}  // namespace ringlet
