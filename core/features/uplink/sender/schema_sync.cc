// A step whose connection fails changes nothing, and is due again.
#include "core/features/uplink/sender/schema_sync.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace ringlet {

// Shard 0 compares after each change of the table, and the others when they have something to send.
Instant SchemaSync::match_at() const {
  if (account_.here.shard.id.raw != 0 && table_.is_idle() && table_.backfill.is_empty()) return kNever;
  const TableRef table = table_.definition();
  const bool is_matched =
      table && matched_ ? table->id == matched_->id && table->version == matched_->version : table == matched_;
  return std::max(connection_.ready_at(), is_matched ? match_at_ : Instant{});
}

// Nobody is there to run `uplink check` when a wildcard finds a new table, or a site's hub has lost one.
bool SchemaSync::creates_table() const {
  return account_.settings->adds_columns && (table_.is_of_wildcard() || !account_.settings->site.empty());
}

Task<std::optional<ColumnMatch>> SchemaSync::compare(TableRef table) {
  Result<ColumnMatch> match =
      co_await match_target_columns(connection_.target(), table, account_.settings->adds_columns);
  if (!match) connection_.note_failure(match.error());
  if (!match || connection_.is_stopped()) co_return std::nullopt;
  if (!match->added.empty())
    account_.here.env.log.info("uplink", account_.settings->name + " added " + named_columns(match->added) + " to " +
                                             table_.wanted().name_there() + " on its target");
  co_return *std::move(match);
}

Task<bool> SchemaSync::match_columns() {
  if (!co_await connection_.connect()) co_return false;
  const TableRef table = table_.definition();
  std::optional<ColumnMatch> match = ColumnMatch{};
  Status created;
  if (const auto mapper = table ? RowMapper::make(table, table_.wanted().route) : fail(Errc::not_found, "")) {
    match = co_await compare(mapper->target_table());
    if (match && match->lacks_table && creates_table())
      created = co_await connection_.target().create(mapper->target_table());
  }
  if (!match || connection_.is_stopped()) co_return false;
  const bool has_changed = std::exchange(matched_, table) != table || !match->added.empty();
  if (has_changed) check_soon();
  match_at_ = match->missing.empty() && created ? kNever : account_.now() + connection_.retry_pause();
  create_refusal_ = created ? "" : "the table cannot be created on the target: " + created.error().detail;
  table_.set_missing_columns(std::move(match->missing), std::move(match->refusal));
  co_return has_changed;
}

Task<bool> SchemaSync::match_orphans(const UplinkRows& rows) {
  if (!co_await connection_.connect()) co_return false;
  std::vector<TableRef> tables;
  for (const UplinkRow& row : rows)
    if (row.is_orphan()) add_distinct_table(tables, row.table);
  std::string advice;
  bool may_fit = false;
  for (const TableRef& table : tables) {
    const std::optional<ColumnMatch> match = co_await compare(table);
    if (!match) co_return may_fit;
    may_fit |= !match->added.empty();
    if (!match->missing.empty()) advice = describe_missing_columns(account_.settings->name, *table, *match).advice;
    if (!match->lacks_table || !creates_table()) continue;
    if (!co_await connection_.target().create(table)) break;  // the connection may be closed
    may_fit = true;
  }
  orphan_advice_ = std::move(advice);
  has_new_orphans_ = false;
  co_return may_fit;
}

Instant SchemaSync::check_at() {
  if (!is_checked()) return std::max(connection_.ready_at(), check_at_);
  mismatch_ = {};
  return kNever;
}

Task<void> SchemaSync::check() {
  if (!co_await connection_.connect()) co_return;
  Status fits;
  if (const TableRef table = table_.definition()) {
    if (const auto mapper = RowMapper::make(table, table_.wanted().route, table_.backfill.stored().missing_columns))
      fits = co_await connection_.target().check(mapper->target_table());
    else
      fits = fail(Errc::config, mapper.error().detail);
  }
  if (connection_.is_stopped()) co_return;
  if (!fits && fits.error().code != Errc::not_found && blame_for(fits.error()) != Blame::table) {
    connection_.note_failure(fits.error());
    co_return;
  }
  connection_.note_answer();
  check_at_ = account_.now() + connection_.retry_pause();
  if (fits)
    table_.set_accepted(true);
  else
    mismatch_.set(fits.error().detail, account_.here.env.clock);
}

}  // namespace ringlet
