// The times of the windows that lack readings, as reminders in the catalog. So every node's answers warn about them, until an
// administrator dismisses the finding. Pure.
//
// A reminder's subject is "ID FIRST LAST": the roll-up's table in hexadecimal, and milliseconds since 1970. Until the catalog has it, a node keeps
// the reminder in the setting "rollup_loss/ID" of metadata.db.
//
// Always holds: a roll-up has one span, which only grows. It may therefore include complete windows.
#pragma once

#include <map>
#include <optional>

#include "core/catalog/catalog.h"
#include "core/query/origins.h"

namespace ringlet {

inline constexpr const char* kRollupIncomplete = "rollup_incomplete";  // the code of the finding and its reminders

using RollupLosses = std::map<TableId, TimeSpan>;  // by target

void add_rollup_loss(RollupLosses& losses, const TableId& target, TimeSpan span);
RollupLosses rollup_losses_in(const CatalogEntries& entries, const Schema& schema);  // without those of dropped tables
std::string rollup_loss_setting(const TableId& target);
Bytes encode_rollup_loss(const TableId& target, TimeSpan span);
std::optional<TimeSpan> decode_rollup_loss(BytesView bytes);
std::string rollup_loss_text(const Table& target, TimeSpan span);
// Widens the stored spans by `more`, and forgets those of dropped tables. It has no changes if they are stored already.
CatalogCommand plan_rollup_losses(const CatalogEntries& entries, const Schema& schema, const RollupLosses& more);

}  // namespace ringlet
