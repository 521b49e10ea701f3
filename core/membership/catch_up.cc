// Paxos state is rows of a table too, so the journals also name the partitions whose state must be sent.
#include "core/membership/catch_up.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/catalog/catalog.h"
#include "core/data/data_set.h"
#include "core/data/token_range.h"
#include "core/peer/peer_envelope.h"
#include "core/replication/rules/current_copies.h"

namespace ringlet {
namespace {

constexpr Duration kJournalPeriod = seconds(kPeerSecondsMax + 5);  // by then a write has arrived or become a hint
constexpr Duration kReportTimeout = seconds(2);
constexpr size_t kRangesAtOnce = 8, kMemoryPerJournalByte = 128;
constexpr int kPartBits = 58;                                      // all tokens are compared in 64 parts
constexpr const char* kComparedLossesSetting = "compared-losses";  // the loss marks at the last full comparison

}  // namespace

void keep_journal(Shard& shard, const Ring& ring, const NodeInfo& self, bool was_serving) {
  const auto is_steady = [](const RingNode& node) {
    return node.tokens.empty() || node.state == RingNode::State::normal;
  };
  std::shared_ptr<WriteJournal>& journal = shard.engine.journal();
  if (!ring.witness() || partner_of(ring, self.host_id) == nullptr || !std::ranges::all_of(ring.nodes(), is_steady))
    journal.reset();
  else if (!journal)
    journal = std::make_shared<WriteJournal>(self.memory_bytes / kMemoryPerJournalByte / self.shards, was_serving);
}

void CatchUp::stop() {
  is_stopping_ = true;
  transfer_.stop();
}

void CatchUp::follow_schema() {
  const Schema& schema = *replicas_.context().shard().schema;
  if (std::exchange(schema_, schema.version) == schema.version) return;
  std::erase_if(unlogged_, [&](const TableId& table) { return !schema.table(table); });
  for (const auto& [name, keyspace] : schema.keyspaces)
    for (const auto& [table_name, table] : keyspace->tables)
      if (!table->durable_writes) unlogged_.insert(table->id);
}

Task<bool> CatchUp::visit_journals(JournalStep step) {
  using enum JournalStep;
  bool is_empty = true;
  journals_.resize(replicas_.context().shards.count());
  auto visit = [&](Shard& shard) -> Task<void> {
    const auto& journal = shard.engine.journal();
    journals_[shard.id.raw] = journal;
    if (!journal) co_return;
    if (step == forget || step == forget_and_close) journal->forget_closed();
    if (step == close || step == forget_and_close) journal->close();
    is_empty &= journal->empty();
  };
  co_await replicas_.context().shards.visit_all(visit);
  co_return is_empty;
}

// The files come first, because a scrub turns a damaged file into a loss mark.
Task<CopyReport> CatchUp::own_report() {
  const RingMember& member = replicas_.member();
  CopyReport report;
  auto check_files = [&report](Shard& shard) -> Task<void> {
    const EngineCounts counts = shard.engine.counts();
    report.is_damaged |= counts.damaged_sstables + counts.lost_sstables > 0;
    co_return;
  };
  co_await replicas_.context().shards.visit_all(check_files);
  const auto mark = co_await local_.setting(kLossMarkSetting);
  if (mark && *mark) report.loss_mark = hash64(**mark, hash64(member.info.host_id.bytes(), 0));
  if (member.paxos.unsynced != nullptr) report.unsynced_run = member.info.counter_epoch;
  report.is_damaged |= !mark || !member.counts_for_quorums();
  report.owes_repair = member.owes_repair || member.has_unhinted_write || suspects_gaps_() || repairs_.has_unfinished();
  report.ring = replicas_.ring()->version();
  co_return report;
}

Task<Result<CatchUp::Evidence>> CatchUp::gather_evidence(RingRef ring, NodeId partner, bool* owes_repair) {
  if (replicas_.member().catalog.format() < kCopyReportFormat) co_return Evidence{};
  Bytes request = begin_envelope(PeerTag::copies);
  seal_envelope(request);
  CO_TRY(const Bytes reply, co_await replicas_.context().env.net.call(partner, Traffic::data, std::move(request),
                                                                      replicas_.now() + kReportTimeout));
  const auto theirs = decode_copy_report(reply);
  if (!theirs) co_return Evidence{};
  const CopyReport own = co_await own_report();
  if (std::max(own.ring, theirs->ring) > ring->version()) co_return fail(Errc::stale_ring, "the ring has changed");
  if (owes_repair != nullptr)
    *owes_repair = (own.owes_repair || theirs->owes_repair) && !PLANTED(journal_trimmed_too_soon);
  co_return Evidence{partner, theirs->unsynced_run, own.loss_mark ^ theirs->loss_mark, true,
                     own.is_damaged || theirs->is_damaged};
}

// A hint may become a note of its loss, and that a repair which the partner owes, so they are checked in this order.
Task<void> CatchUp::trim(RingRef ring, NodeId partner) {
  Hints& hints = replicas_.member().hints;
  trim_at_ = replicas_.now() + kJournalPeriod;
  if (!hints.empty() || co_await visit_journals(JournalStep::look)) co_return;
  const uint64_t forgotten = hints.forgotten();
  if (!(co_await hints.lost_for()).empty()) co_return;
  bool owes_repair = true;
  const auto evidence = co_await gather_evidence(std::move(ring), partner, &owes_repair);
  if (!evidence || owes_repair || evidence->is_damaged || !hints.empty() || hints.forgotten() != forgotten) co_return;
  trusted_ = *evidence;
  co_await visit_journals(JournalStep::forget_and_close);
  trim_at_ = replicas_.now() + kJournalPeriod;
}

const char* CatchUp::find_doubt(const Evidence& now, bool has_new_losses) const {
  const auto is_complete = [](const auto& journal) { return journal && journal->closed().is_complete; };
  if (!now.is_known) return "the upgrade is not finalized, or that node sent no report of its copy";
  if (!std::ranges::all_of(journals_, is_complete))
    return "this node's record of recent writes does not reach back far enough";
  if (PLANTED(journal_trusted_after_restart) || PLANTED(partner_losses_ignored)) return nullptr;
  if (now.is_damaged || has_new_losses) return "one of the nodes has had damaged files or a restore";
  if (now.partner != trusted_.partner) return "that node is new";
  if (now.unsynced_run != trusted_.unsynced_run)
    return "that node may have lost writes that its commit log had not synced";
  return nullptr;
}

Status CatchUp::check_running() const {
  if (is_stopping_) return fail(Errc::cancelled, "the node is shutting down");
  if (replicas_.ring()->version() != attempt_.ring->version()) return fail(Errc::stale_ring, "the ring has changed");
  return attempt_.problem;
}

// Writes that this node acknowledged alone were visible before every shard had `ring`, so the closed periods cover them. Later writes,
// and tables that are created later, have both nodes in their quorums.
Task<Status> CatchUp::send(RingRef ring, NodeIndex partner) {
  const RingNode& node = ring->node(partner);
  Log& log = replicas_.context().env.log;
  CO_TRY(const Evidence evidence, co_await gather_evidence(ring, node.id));
  const Bytes losses = std::to_string(evidence.loss_marks);
  const auto compared = co_await local_.setting(kComparedLossesSetting);
  const bool has_new_losses = !compared || compared->value_or("0") != losses;
  if (attempt_.ring != ring || attempt_.evidence != evidence) {
    co_await visit_journals(JournalStep::close);
    attempt_ = {ring, partner, evidence, find_doubt(evidence, has_new_losses)};
    if (attempt_.doubt != nullptr)
      log.info("ring", "comparing all tables with node " + node.address + " because " + attempt_.doubt);
  }
  attempt_.problem = {};
  follow_schema();
  const SchemaRef schema = replicas_.context().shard().schema;
  for (const auto& [name, keyspace] : schema->keyspaces)
    for (const auto& [table_name, table] : keyspace->tables) {
      if (is_data_set(table->id) || attempt_.sent.contains(table->id)) continue;
      CO_TRY_STATUS(co_await send_table(table));
      attempt_.sent.insert(table->id);
    }
  if (!PLANTED(paxos_state_not_caught_up)) CO_TRY_STATUS(co_await send_table(paxos_table()));

  CO_TRY(const Evidence after, co_await gather_evidence(ring, node.id));
  if (after != evidence) co_return fail(Errc::busy, "a node may have lost rows during the comparison");
  log.info("ring", "compared with node " + node.address + ": ranges of recent writes " +
                       std::to_string(attempt_.ranges) + ", whole tables " + std::to_string(attempt_.whole_tables));
  if (!evidence.is_known || evidence.is_damaged) co_return Status{};
  trusted_ = evidence;
  co_await visit_journals(JournalStep::forget);
  if (has_new_losses)
    std::ignore = co_await local_.set_setting(kComparedLossesSetting, losses);  // or it is compared again
  co_return Status{};
}

Task<Status> CatchUp::send_table(TableRef table) {
  CO_TRY_STATUS(check_running());
  const bool is_paxos = table == paxos_table();
  bool is_whole =
      attempt_.doubt != nullptr || unlogged_.contains(table->id) || (!is_paxos && !repairs_.was_repaired(table->id));
  std::vector<const WrittenRows*> written;
  std::optional<Slice> everywhere;
  for (size_t shard = 0; !is_whole && shard < journals_.size(); ++shard) {
    const auto& tables = journals_[shard]->closed().tables;
    const auto found = tables.find(table->id);
    if (found == tables.end()) continue;
    const WrittenRows& rows = *written.emplace_back(&found->second);
    is_whole = is_paxos ? rows.is_everywhere : rows.is_whole_table();
    if (!rows.is_everywhere) continue;
    const Slice before = everywhere.value_or(rows.shared);
    everywhere = Slice{std::min(before.start, rows.shared.start), std::max(before.end, rows.shared.end)};
  }
  if (is_whole && !is_paxos) {
    CO_TRY(const RepairReport report, co_await repairs_.repair(table));
    attempt_.whole_tables += report.parts > 0 ? 1 : 0;
    co_return Status{};
  }
  if (is_whole)
    co_return co_await transfer_.send_paxos_state(replicas_, attempt_.ring, attempt_.partner, Token{INT64_MIN},
                                                  Token{INT64_MAX});

  TaskGroup running;
  const auto start = [&](int64_t first, int64_t last, const Slice& slice) -> Task<void> {
    if (check_running()) running.spawn(send_range(table->id, Token{first}, Token{last}, slice));
    if (running.running() >= kRangesAtOnce) co_await running.join();
  };
  for (int64_t part = INT64_MIN >> kPartBits; everywhere && part <= INT64_MAX >> kPartBits; ++part)
    co_await start(part << kPartBits, part << kPartBits | ((int64_t{1} << kPartBits) - 1), *everywhere);
  for (const WrittenRows* rows : written) {
    for (const auto& [token, slice] : rows->exact) co_await start(token, token, slice);
    for (const Token token : rows->others) co_await start(token.raw, token.raw, rows->shared);
  }
  co_await running.join();
  co_return check_running();
}

// With two data nodes, all tokens of a table that both hold have the same owners.
Task<void> CatchUp::send_range(TableId table, Token first, Token last, Slice slice) {
  ++attempt_.ranges;
  Status sent;
  if (table == paxos_table()->id) {
    sent = co_await transfer_.send_paxos_state(replicas_, attempt_.ring, attempt_.partner, first, last);
  } else if (const PlacementRef placement = replicas_.placement_of(table)) {
    ReadRange range = range_of_tokens(first, last);
    range.slices.assign(slice.start < slice.end ? 1 : 0, slice);
    const std::function<Status()> check = [this] { return check_running(); };
    const auto repaired =
        co_await repair_range(replicas_, placement, placement->replicas_of(first), table, std::move(range), check);
    if (!repaired) sent = fail(repaired.error());
  }
  if (attempt_.problem) attempt_.problem = std::move(sent);
}

}  // namespace ringlet
