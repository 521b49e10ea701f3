// Counters and conditions need all replicas to agree on what a row holds, and replicas cut at slightly different moments.
#include "core/query/retention_rules.h"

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

Status check_retention(std::span<const cql::BoundModify> writes, ShardHorizons& horizons,
                       std::vector<std::string>& warnings) {
  bool has_warned = false;
  for (const cql::BoundModify& write : writes) {
    const Table& table = *write.plan->table();
    if (write.plan->conditional() && retention_limits(table.options).any())
      return fail(Errc::invalid, "Conditional writes are not supported on " + table.keyspace + "." + table.name +
                                     ", because retention may remove a row while its condition is checked: leave out "
                                     "the IF clause, or use a table without retention");
    const Timestamp horizon = horizons.current->of(table.id);
    if (write.timestamp >= horizon) continue;
    ++horizons.writes_below[table.id];
    if (std::exchange(has_warned, true)) continue;
    warnings.push_back("The write timestamp " + std::to_string(write.timestamp.raw) +
                       " is below the retention horizon of " + table.keyspace + "." + table.name + " (" +
                       timestamp_text(horizon.raw / 1000) +
                       "), so the row is not kept unless it has newer cells. Timestamps are microseconds since 1970; "
                       "check the writer's clock");
  }
  return {};
}

}  // namespace ringlet
