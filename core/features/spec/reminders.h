// Reminders: things that a command has left for a person to do. The catalog stores them, so health shows them on every node and after a
// restart, until their feature removes them or an administrator dismisses their finding.
#pragma once

#include "core/catalog/catalog.h"
#include "core/catalog/reminder_entry.h"

namespace ringlet {

// Each replaces the one with its subject. Only the first few dozen of a code are kept, and none before format version 4.
Task<Status> add_reminders(Catalog& catalog, std::string code, std::vector<Reminder> reminders);
// Without `is_settled`, it removes all of the code.
Task<Status> remove_reminders(Catalog& catalog, std::string code, std::function<bool(const Reminder&)> is_settled = {});

}  // namespace ringlet
