// Each page is compared by digest first, because a gap is usually far wider than what was lost.
#include "core/replication/repair/gap_fill.h"

#include <algorithm>
#include <set>

#include "core/base/error_payload.h"
#include "core/base/planted.h"
#include "core/data/token_range.h"
#include "core/replication/page_digest.h"
#include "core/replication/page_merge.h"
#include "core/replication/repair/copy_writes.h"
#include "core/replication/repair/lone_values.h"
#include "core/replication/rules/gap_sources.h"
#include "core/storage/compaction/tombstone_gc.h"

namespace ringlet {
namespace {

constexpr uint32_t kGapPageRows = 1024;
constexpr Duration kGapStepTimeout = seconds(5);  // a stop waits behind it

// Tokens of a gap that the same nodes hold.
struct GapPart {
  TokenSpan tokens;
  ReplicaNodes nodes;
};

// Leaves out the tokens of which this node is no replica.
std::vector<GapPart> parts_of(const Placement& placement, TokenSpan gap, NodeIndex self) {
  std::vector<GapPart> parts;
  Token next{INT64_MIN};
  for (const Placement::Range& range : placement.ranges()) {
    const TokenSpan tokens{std::max(next, gap.first), std::min(range.last, gap.last)};
    if (range.last.raw != INT64_MAX) next = Token{range.last.raw + 1};
    const ReplicaNodes nodes = placement.replicas_of(range);
    const bool is_replica = std::ranges::count(nodes.owners, self) + std::ranges::count(nodes.joining, self) > 0;
    if (tokens.first > tokens.last || !is_replica) continue;
    if (!parts.empty() && parts.back().tokens.last.raw + 1 == tokens.first.raw &&
        std::ranges::is_permutation(parts.back().nodes.owners, nodes.owners) &&
        std::ranges::is_permutation(parts.back().nodes.joining, nodes.joining))
      parts.back().tokens.last = tokens.last;
    else
      parts.push_back({tokens, nodes});
  }
  return parts;
}

// A replica refuses a client's kind of read unless it vouches for the range, so that is tried first. One that has a gap there, or is an older
// copy, is then asked for what it has. Only a node that has refused for a gap gets `despite_gaps`, which earlier releases do not know.
bool ask_for_what_it_has(const Error& refusal, PageCommand& command) {
  const auto* cause = refusal.payload.get<CannotVouch>();
  if (cause == nullptr || (cause->is_older_copy ? command.traffic == Traffic::bulk : command.range.despite_gaps))
    return false;
  command.range.despite_gaps |= !cause->is_older_copy;
  command.traffic = Traffic::bulk;
  return true;
}

// The responses of a part's other replicas to one command.
struct SourceReplies {
  void note(const Ring& ring, NodeIndex from, const PageCommand& answered, const Status& status) {
    who.answered[from.raw] = status.has_value();
    who.sound[from.raw] = status && answered.traffic == Traffic::data;
    if (status) return;
    is_too_large |= status.error().code == Errc::would_block;
    missing += (missing.empty() ? "" : "; ") + ring.node(from).address + " (" + status.error().detail + ")";
  }

  GapAnswers who;
  std::map<NodeIndex, ReplicaAnswer> answers;
  std::string missing;  // those that did not answer, and why
  bool is_too_large = false;
};

Task<void> ask_source(Replicas& replicas, const Ring& ring, NodeIndex from, PageCommand command,
                      SourceReplies& replies) {
  const Instant deadline = replicas.now() + kGapStepTimeout;
  Result<ReplicaAnswer> answer = co_await replicas.read(ring.node(from), command, deadline);
  while (!answer && ask_for_what_it_has(answer.error(), command))
    answer = co_await replicas.read(ring.node(from), command, deadline);
  replies.note(ring, from, command, answer ? Status{} : fail(answer.error()));
  if (answer) replies.answers.emplace(from, *std::move(answer));
}

// Succeeds if the fill may go on with these replies.
Task<Status> accept_replies(Replicas& replicas, const Placement& placement, ReplicaNodes nodes, NodeIndex self,
                            const SourceReplies& replies, LostWrites lost, GapFillHost& host) {
  if (!replicas.view().is_current(placement)) co_return fail(Errc::stale_ring, "the ring has changed");
  const GapVerdict verdict = judge_gap_answers(placement, nodes, self, replies.who, lost);
  if (verdict == GapVerdict::wait) co_return fail(Errc::unavailable, "waiting for " + replies.missing);
  if (verdict == GapVerdict::doubtful) co_return co_await host.doubt(GapFillHost::Doubt::rows_missing);
  co_return Status{};
}

class PartFill {
 public:
  PartFill(Replicas& replicas, PlacementRef placement, NodeIndex self, TableRef table, const Gap& gap, GapPart part,
           GapFillHost& host)
      : replicas_(replicas),
        placement_(std::move(placement)),
        self_(self),
        table_(std::move(table)),
        gap_(gap),
        part_(part),
        host_(host),
        command_{table_->id, range_of_tokens(part.tokens.first, part.tokens.last), kGapPageRows},
        permit_(replicas.load(), kOrdinaryPageBytesMax) {}

  Task<Status> run() {
    constexpr int kRepeatsMax = 16;  // of one page
    CO_TRY(const Timestamp repaired_below, co_await host_.repaired_below());
    lost_ = {.were_repaired = gap_.newest < repaired_below, .replicas = gap_.replicas};
    for (int repeats = 0; repeats < kRepeatsMax; ++repeats) {
      CO_TRY_STATUS(co_await permit_.acquire(command_, deadline()));
      const Result<bool> is_filled = co_await fill_page();
      if (!is_filled && !permit_.is_too_small(is_filled.error())) co_return fail(is_filled.error());
      if (!is_filled.value_or(false)) continue;
      if (!end_ || !resume_after(command_.range, *end_)) co_return Status{};
      CO_TRY_STATUS(co_await host_.filled_below(token_of_prefix(end_->prefix)));
      repeats = 0;
    }
    co_return fail(Errc::overloaded, "the table changes faster than its replicas can be compared");
  }

 private:
  const Ring& ring() const { return placement_->ring(); }
  Instant deadline() const { return replicas_.now() + kGapStepTimeout; }

  Task<Result<SourceReplies>> ask_sources(bool digest) {
    PageCommand command = command_;
    command.digest = digest;
    SourceReplies replies;
    TaskGroup asked;
    for (const NodeIndex source : gap_sources(*placement_, part_.nodes, self_))
      asked.spawn(ask_source(replicas_, ring(), source, command, replies));
    co_await asked.join();
    if (replies.is_too_large) co_return fail(Errc::would_block, "the page is larger than expected");
    CO_TRY_STATUS(co_await accept_replies(replicas_, *placement_, part_.nodes, self_, replies, lost_, host_));
    co_return replies;
  }

  // Sets end_. Returns false if the page must be read again.
  Task<Result<bool>> fill_page() {
    const Timestamp horizon = replicas_.horizon_of(table_->id);
    PageCommand of_own = command_;
    of_own.range.despite_gaps = true;
    CO_TRY(ReplicaAnswer answer, co_await replicas_.read(ring().node(self_), of_own, deadline()));
    auto& own = std::get<ReplicaPage>(answer);
    permit_.record(command_, own.fragments.bytes());
    const uint64_t hash = digest_of(own, *table_, replicas_.context().wall_seconds(), false);
    CO_TRY(const SourceReplies digests, co_await ask_sources(true));
    end_ = own.end;
    const auto is_equal = [hash](const auto& other) { return std::get<PageDigest>(other.second).hash == hash; };
    if (std::ranges::all_of(digests.answers, is_equal)) co_return true;

    CO_TRY(SourceReplies replies, co_await ask_sources(false));
    if (replicas_.horizon_of(table_->id) != horizon || replies.answers.empty()) co_return false;
    std::vector<NodeIndex> from;
    std::vector<ReplicaPage> pages;
    for (auto& [node, page] : replies.answers) {
      from.push_back(node);
      pages.push_back(std::get<ReplicaPage>(std::move(page)));
    }
    const bool looks_for_deleted = gap_.may_lack_tombstones && !PLANTED(deleted_rows_healed_back);
    const FragmentPage others =
        looks_for_deleted ? merge_pages(pages, table_->id, false).page.fragments : FragmentPage();
    pages.push_back(std::move(own));
    MergedPage merged = merge_pages(std::move(pages), table_->id, false);
    end_ = merged.page.end;
    permit_.record(command_, merged.page.fragments.bytes());
    if (looks_for_deleted) {
      CO_TRY(const bool has_deleted, co_await delete_again(merged.page.fragments, others, replies.who.sound.any()));
      if (has_deleted) co_return false;
    }
    CO_TRY_STATUS(co_await write(self_, std::move(merged.lacking.back())));
    // A peer that cannot take its rows now gets them by repair.
    for (size_t i = 0; i < from.size(); ++i) std::ignore = co_await write(from[i], std::move(merged.lacking[i]));
    co_return true;
  }

  // Deletes the values that are visible only because their tombstones were lost. Returns whether there were any.
  Task<Result<bool>> delete_again(const FragmentPage& all, const FragmentPage& others, bool has_sound_peer) {
    const Seconds now = replicas_.context().wall_seconds();
    if (find_lone_values(all, others, table_->id, kNoTimestamp, now).oldest > gap_.newest) co_return false;
    // Asked after the pages were read, so that it covers every write that they hold.
    CO_TRY(Timestamp below, co_await host_.repaired_below());
    if (!has_sound_peer || !table_->durable_writes) below = kNoTimestamp;
    if (PLANTED(new_rows_dropped_by_healing)) below = Timestamp{INT64_MAX};
    if (below > gap_.newest) below = Timestamp{gap_.newest.raw + 1};
    LoneValues lone = find_lone_values(all, others, table_->id, below, now);
    if (!lone.deletions.empty()) {
      CO_TRY_STATUS(co_await write(self_, std::move(lone.deletions)));
      co_return true;
    }
    // A value that stays was not deleted if it is younger than every tombstone that a peer can have purged.
    const Seconds purged_before = gc_before_shared(*table_, now, Seconds{now.raw - kHintSecondsMax});
    if (lone.oldest.raw != INT64_MAX && lone.oldest <= gap_.newest && to_seconds(lone.oldest) < purged_before)
      CO_TRY_STATUS(co_await host_.doubt(GapFillHost::Doubt::deleted_rows_back));
    co_return false;
  }

  Task<Status> write(NodeIndex to, std::vector<Mutation> mutations) {
    CopyWrites writes(replicas_, deadline(), Traffic::bulk);
    co_await writes.send(ring().node(to), std::move(mutations));
    co_return co_await writes.finish();
  }

  Replicas& replicas_;
  const PlacementRef placement_;
  const NodeIndex self_;
  const TableRef table_;
  const Gap& gap_;
  const GapPart part_;
  GapFillHost& host_;
  PageCommand command_;  // what is still to be filled
  PagePermit permit_;
  std::optional<ReadPosition> end_;  // of the last page
  LostWrites lost_;
};

Task<Status> fill_paxos_part(Replicas& replicas, RangeTransfer& transfer, const Placement& placement, NodeIndex self,
                             GapPart part, LostWrites lost, GapFillHost& host) {
  SourceReplies replies;
  for (const NodeIndex source : gap_sources(placement, part.nodes, self)) {
    PageCommand command{paxos_table()->id, range_of_tokens(part.tokens.first, part.tokens.last), kGapPageRows};
    Status learned = co_await transfer.fetch_paxos_state(replicas, placement, source, command);
    while (!learned && ask_for_what_it_has(learned.error(), command))
      learned = co_await transfer.fetch_paxos_state(replicas, placement, source, command);
    replies.note(placement.ring(), source, command, learned);
  }
  co_return co_await accept_replies(replicas, placement, part.nodes, self, replies, lost, host);
}

}  // namespace

Task<Status> fill_gap(Replicas& replicas, TableRef table, Gap gap, GapFillHost& host) {
  const PlacementRef placement = replicas.placement_of(table->id);
  const auto self = replicas.ring()->find(replicas.member().info.host_id);
  if (!placement || !self) co_return fail(Errc::stale_ring, "the ring or the table has changed");
  for (const GapPart& part : parts_of(*placement, gap.tokens, *self)) {
    CO_TRY_STATUS(co_await host.filled_below(part.tokens.first));
    PartFill fill(replicas, placement, *self, table, gap, part, host);
    CO_TRY_STATUS(co_await fill.run());
  }
  if (!replicas.view().is_current(*placement)) co_return fail(Errc::stale_ring, "the ring has changed");
  co_return Status{};
}

Task<Status> fill_paxos_gap(Replicas& replicas, RangeTransfer& transfer, Gap gap, GapFillHost& host) {
  const SchemaRef schema = replicas.context().shard().schema;
  const RingRef ring = replicas.ring();
  const auto self = ring->find(replicas.member().info.host_id);
  if (!self) co_return fail(Errc::stale_ring, "this node is not in the ring");
  std::set<std::map<std::string, std::string>> done;
  for (const auto& [name, keyspace] : schema->keyspaces) {
    for (const auto& [table_name, table] : keyspace->tables) {
      const PlacementRef placement = replicas.ring() == ring ? replicas.placement_of(table->id) : nullptr;
      if (!placement || placement->factors().total < 2 || !done.insert(placement->replication()).second) continue;
      const LostWrites lost{.replicas = std::min(gap.replicas, placement->factors().total)};
      for (const GapPart& part : parts_of(*placement, gap.tokens, *self))
        CO_TRY_STATUS(co_await fill_paxos_part(replicas, transfer, *placement, *self, part, lost, host));
    }
  }
  if (replicas.ring() != ring) co_return fail(Errc::stale_ring, "the ring has changed");
  co_return Status{};
}

}  // namespace ringlet
