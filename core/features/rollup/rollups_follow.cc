// The part of Rollups that follows the source's schema: it adds columns, copies tags, and decides how long max_age waits for both.
#include <algorithm>

#include "core/catalog/catalog.h"
#include "core/data/retention_limits.h"
#include "core/features/rollup/rollups.h"
#include "core/node/node.h"
#include "core/query/processor.h"

namespace ringlet {
namespace {

constexpr Duration kAlterAgainAfter = seconds(60);  // without a majority, each attempt stalls all roll-ups for seconds
// How long max_age waits for missing columns. A roll-up that is known to want them may outlast a long loss of the majority.
constexpr Duration kWaitForOperator = seconds(86400), kWaitForWantedColumns = seconds(int64_t{7} * 86400);
constexpr Duration kWaitOnFullDisk = seconds(300);
constexpr Duration kCatalogCatchUp = seconds(10);  // from a leader's first message until this node has its schema
constexpr size_t kNamesShownMax = 20;

Duration column_wait_limit(const Table& target) {
  return rollup_definition(target).scope == ColumnScope::all ? kWaitForWantedColumns : kWaitForOperator;
}

std::string listed_columns(const std::vector<std::string>& names) {
  std::string text = names.size() == 1 ? "the column " : "the columns ";
  for (size_t i = 0; i < std::min(names.size(), kNamesShownMax); ++i) text += (i == 0 ? "" : ", ") + names[i];
  if (names.size() > kNamesShownMax) text += " and " + std::to_string(names.size() - kNamesShownMax) + " more";
  return text;
}

std::string wait_outlook(Duration limit, Duration waited) {
  constexpr int64_t kHourNanos = seconds(3600).nanos;
  if (waited >= limit) return "max_age no longer waits, so retention removes these values";
  return "max_age waits for up to " + std::to_string((limit.nanos - waited.nanos + kHourNanos - 1) / kHourNanos) +
         " h more";
}

}  // namespace

ColumnCoverage Rollups::coverage_of(const Table& source, const Table& target) const {
  return column_coverage(source, target, node_.catalog().format());
}

Task<void> Rollups::add_missing_columns(const TableRef& target, Work& work) {
  const Clock& clock = node_.env().clock;
  const TableRef source = source_of(*target);
  if (!source || rollup_definition(*target).scope != ColumnScope::all) co_return;
  const std::vector<ColumnCoverage::Missing> missing = coverage_of(*source, *target).missing;
  if (missing.empty()) work.alter_error.clear();
  // A restore fails if a table that it replaces is altered meanwhile.
  if (missing.empty() || clock.now() < work.next_alter || (is_restoring_ && is_restoring_())) co_return;

  std::string all;
  for (const auto& column : missing) all += (all.empty() ? "" : ", ") + column.definitions;
  Result<Page> added = co_await query(add_columns_statement(*target, all));
  // A limit on the number of columns may still leave room for some.
  const bool is_rejected = !added && added.error().code == Errc::invalid;
  for (size_t i = 0; is_rejected && i + 1 < missing.size(); ++i)
    if (!co_await query(add_columns_statement(*target, missing[i].definitions))) break;
  if (!added && work.alter_error.empty() && !task().is_stopping())
    node_.env().log.warning("roll-up", work.name + " cannot add its source's new columns: " + added.error().detail);
  work.alter_error = added ? "" : added.error().detail;
  if (!added) work.next_alter = clock.now() + kAlterAgainAfter;
}

bool Rollups::has_gained_columns(const Rollup& rollup) const {
  const TableRef source = node_.catalog().schema()->table(rollup.source->id);
  const auto is_new = [&rollup](const Column& column) { return rollup.source->find(column.id) == nullptr; };
  return rollup.takes_all_columns && source && std::ranges::any_of(source->regulars, is_new);
}

// A series without a window gets its tags with the first one.
Task<Status> Rollups::copy_tags(const Rollup& rollup, Cells partition) {
  if (rollup.tags.empty()) co_return Status{};
  partition.resize(rollup.source->partition_key.size());
  int64_t stamp = node_.shards()[ShardId{0}].stamps.next().raw;
  const Result<Page> stored = co_await query(rollup.select_stored_tags, partition);
  if (stored && (stored->rows.empty() || !stored->rows.front().back())) co_return Status{};
  Result<Page> current = stored;
  if (stored) current = co_await query(rollup.select_tags, partition);
  // No later attempt would get past the tombstones, and the series' next window brings the tags.
  if (!current) co_return current.error().code == Errc::tombstones ? Status{} : fail(current.error());
  if (current->rows.empty()) co_return Status{};
  rollup.complete_tags(partition, current->rows.front());
  bool differs = false;
  for (size_t i = 0; i < rollup.tags.size(); ++i) {
    const std::optional<Bytes>& tag = current->rows.front()[i];
    differs |= tag && tag != stored->rows.front()[2 * i];
    stamp = std::max(stamp, std::min(number_in(stored->rows.front()[(2 * i) + 1]), INT64_MAX - 1) + 1);
    partition.push_back(tag);
  }
  partition.emplace_back(number_bytes(stamp));
  const Write tags{&rollup.insert_tags, std::move(partition)};
  if (differs) CO_TRY_STATUS(co_await write(tags));
  co_return Status{};
}

void Rollups::watch_majority() {
  const Instant now = node_.env().clock.now();
  if (node_.is_alone() || !node_.catalog().leader()) {
    schema_known_from_.reset();
  } else if (!schema_known_from_) {
    schema_known_from_ = now + kCatalogCatchUp;
  }
}

bool Rollups::awaits_columns(const Table& source, const Table& target, const Work& work) const {
  // A node that is cut off does not learn of new columns, and its horizon would later apply to the whole ring.
  const bool knows_schema = node_.is_alone() || (node_.catalog().leader() && schema_known_from_ &&
                                                 *schema_known_from_ <= node_.env().clock.now());
  if (!knows_schema && rollup_definition(target).scope != ColumnScope::chosen) return true;
  const ColumnCoverage coverage = coverage_of(source, target);
  return !coverage.missing.empty() || !std::ranges::includes(work.columns, coverage.marks());
}

bool Rollups::holds_for_columns(const Table& source, const Table& target, const Work& work) const {
  return work.waited < column_wait_limit(target) && awaits_columns(source, target, work);
}

void Rollups::count_wait(const Table& target, Work& work) {
  const Instant now = node_.env().clock.now();
  const Duration elapsed = now - std::exchange(work.wait_counted_at, now);
  const TableRef source = source_of(target);
  if (!source || !awaits_columns(*source, target, work)) {
    work.waited = {};
    return;
  }
  const Duration limit = column_wait_limit(target);
  work.waited = std::min(limit, Duration{work.waited.nanos + elapsed.nanos});
  if (work.waited >= kWaitOnFullDisk && node_.local().reserve().full()) work.waited = limit;
}

void Rollups::report_columns(const Table& target, const Work* work, RollupStatus& status) const {
  status.scope = rollup_definition(target).scope;
  const TableRef source = source_of(target);
  if (!source || status.scope == ColumnScope::chosen) return;
  const bool follows = status.scope == ColumnScope::all;
  if (follows && (work == nullptr || work->alter_error.empty())) return;  // the next pass adds what is missing
  const ColumnCoverage coverage = coverage_of(*source, target);
  for (const auto& column : coverage.missing) status.missing_columns.push_back(column.name);
  if (coverage.missing.empty()) return;

  status.gap = "it lacks " + listed_columns(status.missing_columns) + " of " + source->keyspace + "." + source->name;
  if (follows) status.gap += " (" + work->alter_error + ")";
  if (retention_limits(source->options).max_age_seconds != 0)
    status.gap += ". " + wait_outlook(column_wait_limit(target), work != nullptr ? work->waited : Duration{});
  status.gap_advice =
      follows ? "Fix the cause, and the roll-up adds the columns within two minutes."
              : "To take these and all later columns, run `" + rollup_add_command(target, coverage.keep) + "`.";
  if (const std::vector<std::string> present = coverage.aggregated(); !present.empty())
    status.gap_advice +=
        " To keep only the present columns, run `" + rollup_add_command(target, coverage.keep, present) + "`.";
}

}  // namespace ringlet
