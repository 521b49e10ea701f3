// Nothing is proposed unless an entry changes, so callers may repeat themselves.
#include "core/features/spec/reminders.h"

#include "core/catalog/catalog_retry.h"

namespace ringlet {
namespace {

constexpr FormatVersion kRemindersFormat{4};
constexpr size_t kRemindersMax = 48;

}  // namespace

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
