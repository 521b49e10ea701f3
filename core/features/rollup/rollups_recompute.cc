// The part of Rollups that shows the owner the windows that were left as they were, and recomputes windows on request.
//
// A request has its own Work, so it shares no pending window with the loop. The two may write one window, as two nodes of a ring may.
#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/data/identifier.h"
#include "core/data/text_value.h"
#include "core/features/rollup/rollups.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

constexpr Duration kRecomputeAtOnce = seconds(2);
constexpr char kHasKeptNone = 'a', kHasKeptSome = 'b';  // begins RecomputeReport::next, before the paging state

bool has_text_form(const Column& column) { return column.type->parameters.empty(); }

struct WindowSelection {
  std::string statement;
  Cells markers;
};

// Appends the condition for "COLUMN=VALUE". In a table of line protocol, a tag set such as "room=a" is enough.
Status select_series_value(const Rollup& rollup, const std::string& given, WindowSelection& selection) {
  series::Columns columns = rollup.target->star();
  columns.resize(rollup.series_columns + 1);
  columns.erase(columns.begin() + static_cast<ptrdiff_t>(rollup.leading_columns()));
  auto column =
      std::ranges::find_if(columns, [&given](const Column* one) { return given.starts_with(one->name + "="); });
  std::string_view value = given;
  if (column != columns.end())
    value.remove_prefix((*column)->name.size() + 1);
  else
    column = std::ranges::find(columns, series::kTagSetColumn, &Column::name);
  if (column == columns.end() || !has_text_form(**column)) {
    std::string names;
    for (const Column* one : columns)
      if (has_text_form(*one)) names += " " + one->name;
    return invalid("a series must be given as COLUMN=VALUE, with one of these key columns:" + names);
  }
  TRY(Bytes bytes, parse_text((*column)->type->kind, value));
  selection.statement += " AND " + quote_if_needed((*column)->name) + " = ?";
  selection.markers.emplace_back(std::move(bytes));
  return {};
}

Result<WindowSelection> wished_windows(const Rollup& rollup, const RecomputeWish& wish) {
  if (wish.from_ms && wish.to_ms && *wish.from_ms >= *wish.to_ms)
    return invalid("the period must begin before it ends");
  const std::string time = quote_if_needed(rollup.target->star()[rollup.leading_columns()]->name);
  const int64_t after_ms = std::max(wish.from_ms.value_or(INT64_MIN), INT64_MIN + rollup.every_ms) - rollup.every_ms;
  WindowSelection selection{rollup.select_all_windows + " WHERE " + time + " > ? AND " + time + " < ?",
                            {number_bytes(after_ms), number_bytes(wish.to_ms.value_or(INT64_MAX))}};
  for (const std::string& given : wish.series) TRY_STATUS(select_series_value(rollup, given, selection));
  selection.statement += " ALLOW FILTERING";
  return selection;
}

}  // namespace

std::vector<LeftStatus> Rollups::left_windows(const std::string& keyspace, const std::string& target) const {
  const TableRef table = node_.catalog().schema()->table(keyspace, target);
  const auto found = table ? left_.find(table->id) : left_.end();
  if (found == left_.end()) return {};
  const series::Columns columns = table->star();
  std::vector<LeftStatus> all;
  for (const LeftSpan& span : found->second.spans) {
    LeftStatus one{{}, span.reason, span.first_ms, span.last_ms + (rollup_seconds(*table) * kMillisPerSecond)};
    for (size_t i = 0; i < std::min(span.series.size(), columns.size()); ++i)
      if (has_text_form(*columns[i]))
        one.series.push_back(columns[i]->name + "=" + show_text(columns[i]->type->kind, span.series[i]));
    all.push_back(std::move(one));
  }
  std::ranges::sort(all, {}, [](const LeftStatus& one) { return std::tie(one.series, one.from_ms, one.reason); });
  return all;
}

Task<Result<RecomputeReport>> Rollups::recompute(RecomputeWish wish) {
  const SchemaRef schema = node_.catalog().schema();
  const TableRef target = schema->table(wish.keyspace, wish.table);
  if (!target || rollup_seconds(*target) == 0)
    co_return fail(Errc::not_found, "no roll-up writes to the table " + wish.keyspace + "." + wish.table +
                                        ": name one of the tables in the first column of `ringlet rollup list`");
  if (is_restoring_ && is_restoring_())
    co_return fail(Errc::unavailable,
                   "a restore is running, so the source may be incomplete: try again when it has ended");
  CO_TRY(const Rollup rollup, Rollup::of(*schema, target, node_.catalog().format()));
  CO_TRY(const WindowSelection selection, wished_windows(rollup, wish));
  Work work;
  work.name = wish.keyspace + "." + wish.table;
  work.request = {wish.discards_history ? Excuse::everything : Excuse::deletions, wish.is_dry_run, {}};
  RecomputeReport& report = work.request->report;
  Page page;
  if (!wish.next.empty()) page.next = wish.next.substr(1);
  const Instant until = node_.env().clock.now() + kRecomputeAtOnce;
  do {
    CO_TRY(page, co_await query(selection.statement, selection.markers, page.next));
    for (const Cells& key : page.rows)
      if (rollup.is_beginning(number_in(key.back())))
        std::ignore = pending_for(rollup, work, key, number_in(key.back()), true);
    report.kept += work.windows.size();  // until they are computed
    CO_TRY_STATUS(co_await write_windows(rollup, work, true));
  } while (page.next && node_.env().clock.now() < until);

  report.has_kept = report.kept > 0 || wish.next.starts_with(kHasKeptSome);
  if (page.next) report.next = (report.has_kept ? kHasKeptSome : kHasKeptNone) + *page.next;
  if (const auto own = work_.find(target->id); own != work_.end()) own->second.written += work.written;
  if (!page.next && !wish.is_dry_run) note_recomputed(wish, report.has_kept);
  co_return report;
}

void Rollups::note_recomputed(const RecomputeWish& wish, bool has_kept) {
  const SchemaRef schema = node_.catalog().schema();
  const TableRef target = schema->table(wish.keyspace, wish.table);
  const auto work = target && rollup_seconds(*target) != 0 ? work_.find(target->id) : work_.end();
  if (work == work_.end()) return;
  work->second.has_found_recomputed = true;
  work->second.next_pass = {};
  task().wake();
  // No single window takes anything out of a span of several series.
  const Result<Rollup> rollup = Rollup::of(*schema, target, node_.catalog().format());
  if (!rollup || has_kept || !wish.series.empty()) return;
  const int64_t first_ms = rollup->beginning_at(wish.from_ms.value_or(INT64_MIN));
  const int64_t last_ms = rollup->beginning_at(std::max(wish.to_ms.value_or(INT64_MAX), INT64_MIN + 1) - 1);
  left_[target->id].remove({}, first_ms, last_ms, rollup->every_ms);
}

}  // namespace ringlet
