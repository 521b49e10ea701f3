// Follows the columns that the target lacks, and fills the outbox from the table for the backlog's periods.
#include <algorithm>
#include <numeric>
#include <set>

#include "core/base/must.h"
#include "core/features/uplink/sender.h"
#include "core/features/uplink/table_page.h"
#include "core/features/uplink/target_columns.h"

namespace ringlet {
namespace {

constexpr Duration kPassRetry = seconds(10);

}  // namespace

// --- the target's columns -----------------------------------------------------------------------------------------------

// Shard 0 compares after each change of the table, and the others when they have something to send.
Instant UplinkSender::match_due_at(const Lane& lane) const {
  const UplinkBacklog::OfTable& of = *lane.of;
  if (backlog_->here().shard.id.raw != 0 && of.is_idle() && of.periods.is_empty()) return kNever;
  const TableRef table = backlog_->definition_of(of);
  const bool is_matched = table && lane.matched
                              ? table->id == lane.matched->id && table->version == lane.matched->version
                              : table == lane.matched;
  return is_matched ? lane.match_at : Instant{};
}

// Nobody is there to run `uplink check` when a wildcard finds a new table, or a site's hub has lost one.
bool UplinkSender::creates_table(const Lane& lane) const {
  return !is_stopping_ && settings().adds_columns && (lane.of->is_of_wildcard || !settings().site.empty());
}

Task<void> UplinkSender::match_columns(Lane& lane) {
  if (!co_await connect()) co_return;
  const TableRef table = backlog_->definition_of(*lane.of);
  Result<ColumnMatch> match = ColumnMatch{};
  Status created;
  if (const auto teller = table ? RouteTeller::make(table, lane.of->wanted.route) : fail(Errc::not_found, "")) {
    match = co_await match_target_columns(*target_, teller->table_there(), settings().adds_columns);
    if (match && match->lacks_table && creates_table(lane)) created = co_await target_->create(teller->table_there());
  }
  if (is_stopping_) co_return;
  if (!match) {
    note_link_failure(match.error());
    co_return;
  }
  log_added_columns(lane, match->added);
  const bool has_changed = std::exchange(lane.matched, table) != table || !match->added.empty();
  lane.match_at = match->missing.empty() && created ? kNever : clock().now() + retry_pause();
  lane.create_refusal = created ? "" : "the table cannot be created on the target: " + created.error().detail;
  lane.of->alter_refusal = match->refusal;
  backlog_->set_missing_columns(*lane.of, std::move(match->missing));
  follow_missing_columns(lane);
  if (has_changed) {
    lane.check_at = {};
    lane.has_outdated_rows |=
        !lane.blocked.why.empty() || !lane.outbox.rows().empty() || backlog_->reading().table == lane.of;
  }
}

// No table holds the rows of a dropped one, so they cannot be sent in parts. They wait whole until the target has their columns.
Task<void> UplinkSender::match_misfits(Lane& lane) {
  if (!co_await connect()) co_return;
  std::vector<TableRef> tables;
  for (const UplinkRow& row : lane.outbox.rows())
    if (row.is_misfit) add_distinct_table(tables, row.table);
  std::string advice;
  for (const TableRef& table : tables) {
    const Result<ColumnMatch> match = co_await match_target_columns(*target_, table, settings().adds_columns);
    if (is_stopping_) co_return;
    if (!match) {
      note_link_failure(match.error());
      co_return;
    }
    log_added_columns(lane, match->added);
    if (!match->added.empty()) lane.outbox.retry_now();
    if (!match->missing.empty()) advice = describe_missing_columns(settings().name, *table, *match).advice;
    if (!match->lacks_table || !creates_table(lane)) continue;
    if (!co_await target_->create(table)) break;  // the connection may be closed
    lane.outbox.retry_now();
  }
  lane.misfit_advice = std::move(advice);
  lane.wants_misfit_match = false;
}

void UplinkSender::log_added_columns(const Lane& lane, const std::vector<std::string>& added) {
  if (added.empty()) return;
  backlog_->here().env.log.info("uplink", settings().name + " added " + named_columns(added) + " to " +
                                              lane.of->wanted.name_there() + " on its target");
}

// Before format version 3 no period can be stored, so rows wait whole for their columns.
void UplinkSender::follow_missing_columns(Lane& lane) {
  const std::vector<std::string>& missing = lane.of->periods.stored().missing_columns;
  if (lane.withheld == missing || !backlog_->keeps_periods()) return;
  lane.withheld = missing;
  lane.check_at = {};
  retake_rows(lane);
}

void UplinkSender::retake_rows(Lane& lane) {
  Outbox::Selection all(lane.outbox.rows().size());
  std::iota(all.begin(), all.end(), size_t{0});
  lane.outbox.take(all);
  lane.teller.reset();
  lane.has_outdated_rows = false;
  lane.blocked = {};
  lane.blocked_until = {};
  backlog_->rewind(*lane.of);
}

// --- the pass -----------------------------------------------------------------------------------------------------------

// Returns whether it has made progress.
Task<bool> UplinkSender::resend(Lane& lane, PlacementRef placement) {
  using Stage = Pass::Stage;
  PeriodLedger& periods = lane.of->periods;
  if (!periods.has_work() || clock().now() < lane.pass_at) co_return false;
  // Each pass reads the whole table, so one that has got nowhere starts again with the periods that have come since.
  const bool is_stuck = is_failing(lane) && periods.stored().cursor == TableCursor{};
  if (periods.has(UplinkPeriod::State::due) && (is_stuck || !periods.has(UplinkPeriod::State::in_pass)))
    periods.begin_pass();
  follow_pass(lane);
  Pass& pass = lane.pass;
  const bool have_peers_passed =
      !placement || (pass.stage == Stage::awaits_peers &&
                     lane.duties.have_all_passed(placement->ring(), periods.rows_in(UplinkPeriod::State::in_pass),
                                                 pass.began, false));
  if (pass.stage < Stage::reads_all && have_peers_passed) {
    pass.stage = Stage::reads_all;
    pass.next = periods.stored().cursor;
    follow_pass(lane);
  }

  Outbox::Room room = lane.outbox.room();
  if (!lane.of->lane.is_empty()) room = {room.rows / 2, room.bytes / 2};
  Status done;
  if (pass.stage == Stage::sends_all && pass.pages.empty()) {
    done = co_await backlog_->review(lane.of);
    if (done && !is_stopping_ && pass.number == periods.pass_number()) backlog_->end_pass(*lane.of);
  } else if ((pass.stage == Stage::reads_own_rows || pass.stage == Stage::reads_all) && room.any()) {
    done = co_await read_page(lane, placement, room);
  } else {
    co_return false;
  }
  if (is_stopping_) co_return false;
  if (done) {
    lane.unreadable = {};
  } else {
    lane.unreadable.set(done.error().detail, clock());
    lane.pass_at = clock().now() + kPassRetry;
  }
  follow_pass(lane);
  co_return done.has_value();
}

Task<Status> UplinkSender::read_page(Lane& lane, PlacementRef placement, Outbox::Room room) {
  UplinkShard& here = backlog_->here();
  Pass& pass = lane.pass;
  const TableRef table = backlog_->definition_of(*lane.of);
  if (!table) co_return fail(Errc::not_found, "the table was dropped");
  CO_TRY(RouteTeller teller, RouteTeller::make(table, lane.of->wanted.route, lane.withheld));
  const std::vector<UplinkPeriod> periods = lane.of->periods.in_state(UplinkPeriod::State::in_pass);
  const bool spans_shards = std::ranges::any_of(periods, &UplinkPeriod::spans_shards);
  const bool is_early = pass.stage == Pass::Stage::reads_own_rows;
  const uint64_t copy =
      std::ranges::any_of(periods, &UplinkPeriod::is_copy) ? std::max<uint64_t>(settings().copies, 1) : 0;
  const Seconds now = to_seconds(clock().wall());
  const uint64_t page = ++pass.last_page;
  const TableCursor from =
      spans_shards || pass.next.shard == here.shard.id.raw ? pass.next : TableCursor{here.shard.id.raw};
  MUST(from.shard < here.shard_count);

  std::vector<UplinkRow> rows;
  Status converted;
  const TakeChange take = [&](const OwedChange& owed) {
    if (is_early && placement && lane.duties.sender_of(*placement, owed.change.token)) return true;
    auto row = row_of(teller, owed, now, copy);
    if (!row) converted = fail(row.error());
    if (!row) return false;
    row->position = page;
    row->is_early = is_early;
    row->is_copy = true;  // the ledger counts those that expire
    room.use(*row);
    rows.push_back(*std::move(row));
    return room.any();
  };
  const Clock& time = clock();
  const auto read = [&](Shard& shard) { return read_table_page(shard, time, {teller, periods, from, take}); };
  CO_TRY(std::optional<TableCursor> next, co_await here.shards.run_on(ShardId{from.shard}, read));
  CO_TRY_STATUS(converted);
  if (is_stopping_ || pass.number != lane.of->periods.pass_number()) co_return Status{};

  if (!next && spans_shards && from.shard + 1 < here.shard_count)
    next = TableCursor{static_cast<uint16_t>(from.shard + 1)};
  if (!is_early) pass.pages[page] = pass.next;
  if (next)
    pass.next = *std::move(next);
  else
    pass.stage = is_early ? Pass::Stage::sends_own_rows : Pass::Stage::sends_all;
  if (rows.empty()) lane.of->progress_at = clock().now();
  admit(lane, std::move(rows));
  co_return Status{};
}

// Drops the rows of a pass or a reading that is over, and advances the cursor to the first page that has rows in the outbox.
void UplinkSender::follow_pass(Lane& lane) {
  using Stage = Pass::Stage;
  PeriodLedger& periods = lane.of->periods;
  Pass& pass = lane.pass;
  const bool is_void = pass.number != periods.pass_number();
  if (is_void) pass = {.number = periods.pass_number(), .began = clock().now(), .next = periods.stored().cursor};
  Outbox::Selection obsolete;
  std::set<uint64_t> open_pages;
  bool is_sending_own = false;
  for (size_t i = 0; i < lane.outbox.rows().size(); ++i) {
    const UplinkRow& row = lane.outbox.rows()[i];
    if (!row.is_from_table()) continue;
    if (is_void || (row.is_early && pass.stage >= Stage::reads_all))
      obsolete.push_back(i);
    else if (row.is_early)
      is_sending_own |= !lane.outbox.is_passed(row);
    else
      open_pages.insert(row.position);
  }
  lane.outbox.take(obsolete);
  if (pass.stage == Stage::sends_own_rows && !is_sending_own) pass.stage = Stage::awaits_peers;
  lane.of->has_sent_own_rows = pass.stage >= Stage::awaits_peers || !lane.unreadable.why.empty();
  if (pass.stage < Stage::reads_all) return;
  std::erase_if(pass.pages, [&open_pages](const auto& page) { return !open_pages.contains(page.first); });
  periods.advance(pass.pages.empty() ? pass.next : pass.pages.begin()->second);
}

}  // namespace ringlet
