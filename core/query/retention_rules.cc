// Counters and conditions need all replicas to agree on what a row holds, and replicas cut at slightly different moments.
#include "core/query/retention_rules.h"

#include "core/data/keyspace_retention.h"
#include "core/data/retention_limits.h"
#include "core/data/time_text.h"

namespace ringlet {

Status check_retention(const CatalogCommand& command, FormatVersion format) {
  for (const CatalogChange& change : command.changes) {
    const auto* put = std::get_if<PutTable>(&change);
    if (put == nullptr || !may_have_horizon(put->table->options)) continue;
    if (put->table->is_counter)
      return fail(Errc::invalid,
                  "Cannot set retention on a table with counters: a counter that was removed cannot be updated "
                  "again safely");
    TRY_STATUS(require_format(format, kRetentionFormat, "retention"));
  }
  return {};
}

void keep_retention_choice(CatalogCommand& command, const Schema& schema, bool names_retention, FormatVersion format) {
  auto* const put = command.changes.empty() ? nullptr : std::get_if<PutTable>(&command.changes.front());
  if (put == nullptr || may_have_horizon(put->table->options) || format < kKeyspaceOptionsFormat) return;
  const TableRef before = schema.table(put->table->keyspace, put->table->name);
  const bool follows = !names_retention && follows_keyspace(before ? *before : *put->table);
  if (follows == follows_keyspace(*put->table)) return;
  auto table = std::make_shared<Table>(*put->table);
  if (follows)
    set_retention_limits(table->options, {.is_shared = true});
  else
    set_own_retention(table->options);
  put->table = std::move(table);
}

Status check_retention(const cql::ModifyPlan& plan) {
  const Table& table = *plan.table();
  if (!plan.conditional() || !retention_limits(table.options).any()) return {};
  return fail(Errc::invalid, "Conditional writes are not supported on " + table.keyspace + "." + table.name +
                                 ", because retention may remove a row while its condition is checked: leave out "
                                 "the IF clause, or use a table without retention");
}

std::string below_horizon_warning(const Table& table, Timestamp at, Timestamp horizon) {
  return "The write timestamp " + std::to_string(at.raw) + " is below the retention horizon of " + table.keyspace +
         "." + table.name + " (" + timestamp_text(horizon.raw / 1000) +
         "), so the row is not kept unless it has newer cells. Timestamps are microseconds since 1970; "
         "check the clocks of the writer and the node";
}

}  // namespace ringlet
