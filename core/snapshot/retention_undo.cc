// In a ring, each node plans for its own files. A change that another node has made already is harmless when it is made again.
#include "core/snapshot/retention_undo.h"

#include "core/data/horizon_reset.h"
#include "core/data/keyspace_retention.h"
#include "core/query/retention_rules.h"
#include "core/snapshot/expired_rows.h"
#include "core/snapshot/snapshot_folder.h"

namespace ringlet {
namespace {

std::string reverted_note(const std::string& name, const RetentionLimits& limits) {
  std::string entries;
  for (const auto& [key, value] : retention_option(limits))
    entries += (entries.empty() ? "'" : ", '") + key + "': '" + value + "'";
  return name + " has its earlier retention again: " + (entries.empty() ? "no limit" : "{" + entries + "}");
}

}  // namespace

bool undoes_retention(const RestoreRequest& request) {
  return is_expiry_snapshot(request.snapshot) && !request.replace && request.as_table.empty();
}

CatalogCommand RetentionUndo::revert_limits(const Schema& schema, std::vector<std::string>& notes) const {
  MUST(undoes_retention(request));
  CatalogCommand command{schema.version, {}};
  uint64_t all_bytes = 0;  // such a snapshot has one table, or those that share a keyspace's limits
  for (const SavedRows& rows : saved) all_bytes += rows.bytes;
  bool has_keyspace = false;
  for (const SavedRows& rows : saved) {
    const TableRef there = table_in_place_of(*rows.table, request, schema);
    if (!there) continue;
    const RetentionLimits limits = retention_limits(there->options);
    RetentionLimits earlier = retention_limits(rows.table->options);
    earlier.is_shared = follows_keyspace(*rows.table);
    const bool removes_rows =
        rows.oldest < horizon_by_age(limits, now) || (limits.max_bytes != 0 && all_bytes > limits.max_bytes);
    if (!removes_rows || !is_tighter(limits, earlier)) continue;
    if (!limits.is_shared || !earlier.is_shared) {
      auto table = std::make_shared<Table>(*there);
      set_retention_limits(table->options, earlier);
      command.changes.emplace_back(PutTable{std::move(table)});
      notes.push_back(reverted_note(there->keyspace + "." + there->name, earlier));
    } else if (!std::exchange(has_keyspace, true)) {
      const KeyspaceRef keyspace = schema.keyspace(there->keyspace);
      PutKeyspace put{keyspace->name, keyspace->replication, keyspace->durable_writes, keyspace->options};
      put.options.max_bytes = earlier.max_bytes;
      put.options.max_age_seconds = earlier.max_age_seconds;
      command.changes.emplace_back(std::move(put));
      notes.push_back(reverted_note("the keyspace " + keyspace->name, earlier));
    }
  }
  return command;
}

CatalogCommand RetentionUndo::reset_horizons(const Schema& schema, const Horizons& horizons) const {
  CatalogCommand command{schema.version, {}};
  for (const SavedRows& rows : saved) {
    const TableRef there = table_in_place_of(*rows.table, request, schema);
    if (!there || rows.bytes == 0) continue;
    const RetentionLimits limits = retention_limits(there->options), earlier = retention_limits(rows.table->options);
    const Timestamp aged = horizon_by_age(limits, now);
    const bool may_be_full = limits.max_bytes != 0 && (earlier.max_bytes == 0 || limits.max_bytes <= earlier.max_bytes);
    const bool is_refused = rows.oldest < aged && !request.incomplete;
    const bool is_needless = horizons.of(there->id) > std::max(rows.oldest, aged) && !may_be_full && !is_refused;
    // An undo always resets, because a peer may have a higher horizon than this node has heard of.
    if (!is_needless && !undoes_retention(request)) continue;
    auto table = std::make_shared<Table>(*there);
    add_horizon_reset(*table, rows.oldest);
    command.changes.emplace_back(PutTable{std::move(table)});
  }
  return command;
}

}  // namespace ringlet
