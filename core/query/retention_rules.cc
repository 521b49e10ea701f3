// Counters and conditions need all replicas to agree on what a row holds, and replicas cut at slightly different moments.
#include "core/query/retention_rules.h"

#include "core/base/numbers.h"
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

std::optional<RetentionChange> retention_change(const CatalogCommand& command, const Schema& schema) {
  const auto limits_of = [](const KeyspaceOptions& options) {
    return RetentionLimits{options.max_bytes, options.max_age_seconds, true};
  };
  if (command.changes.empty()) return std::nullopt;
  RetentionChange change;
  if (const auto* put = std::get_if<PutKeyspace>(&command.changes.front())) {
    const KeyspaceRef before = schema.keyspace(put->name);
    change = {put->name, "", limits_of(before ? before->options : KeyspaceOptions{}), limits_of(put->options)};
  }
  if (const auto* put = std::get_if<PutTable>(&command.changes.front())) {
    const Table& table = *put->table;
    const TableRef before = schema.table(table.keyspace, table.name);
    const KeyspaceRef keyspace = schema.keyspace(table.keyspace);
    change = {table.keyspace, table.name, before ? retention_limits(before->options) : RetentionLimits{},
              retention_limits(table.options)};
    if (change.after.is_shared && keyspace) change.after = limits_of(keyspace->options);
  }
  return change.before == change.after ? std::nullopt : std::optional(std::move(change));
}

bool is_tighter(const RetentionLimits& after, const RetentionLimits& before) {
  const auto is_lower = [](uint64_t limit, uint64_t was) { return limit != 0 && (was == 0 || limit < was); };
  return is_lower(after.max_age_seconds, before.max_age_seconds) || is_lower(after.max_bytes, before.max_bytes);
}

std::string spelled_max_age(const RetentionChange& change) {
  constexpr std::pair<uint64_t, const char*> kUnits[] = {
      {31'536'000, "year"}, {86400, "day"}, {3600, "hour"}, {60, "minute"}, {1, "second"}};
  const uint64_t age = change.after.max_age_seconds;
  if (age == 0 || age == change.before.max_age_seconds) return {};
  const auto [factor, unit] = *std::ranges::find_if(kUnits, [age](const auto& one) { return age % one.first == 0; });
  return (change.table.empty() ? "The keyspace " + change.keyspace : change.keyspace + "." + change.table) +
         " now keeps rows for " + counted(age / factor, unit) + (factor == 60 ? " (the unit of months is 'mo')" : "");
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

std::string evicted_rows_warning(const Table& table, Timestamp at) {
  return "The write was stored, but max_bytes has evicted rows of " + table.keyspace + "." + table.name +
         " that may have been newer than its timestamp " + std::to_string(at.raw) +
         ", so it may bring back a value that was deleted or overwritten. Write with the present time, or raise "
         "max_bytes";
}

}  // namespace ringlet
