// load() fetches one page; next() passes it on, without what a partition that goes on repeats.
#include "core/replication/replicated_read.h"

#include <algorithm>

#include "core/base/ring_limits.h"
#include "core/data/keys.h"
#include "core/replication/index_sweep.h"
#include "core/replication/paxos/paxos_turns.h"
#include "core/replication/paxos/serial_scan.h"
#include "core/replication/quorum_page.h"
#include "core/replication/replica_trace.h"

namespace ringlet {
namespace {

constexpr uint32_t kRowsAtOnceMax = 1024, kRowsAfterSkip = 32;

// Tokens that one set of nodes holds, beginning with the range's first.
struct Part {
  ReplicaNodes nodes;
  Bytes next_prefix;  // where the next part begins; empty: there is none
};

bool same_nodes(const ReplicaNodes& a, const ReplicaNodes& b) {
  return std::ranges::is_permutation(a.owners, b.owners) && std::ranges::is_permutation(a.joining, b.joining);
}

Part first_part(const Placement& placement, const ReadRange& range) {
  const Token first = range.first_prefix.empty() ? Token{INT64_MIN} : token_of_prefix(range.first_prefix);
  if (range.one_partition) return {placement.replicas_of(first), {}};
  auto at = std::ranges::lower_bound(placement.ranges(), first, {}, &Placement::Range::last);
  Part part{placement.replicas_of(*at), {}};
  while (at + 1 != placement.ranges().end() && same_nodes(placement.replicas_of(*(at + 1)), part.nodes)) ++at;
  if (at + 1 != placement.ranges().end()) append_token_prefix(Token{at->last.raw + 1}, part.next_prefix);
  if (!range.last_prefix.empty() && part.next_prefix >= range.last_prefix) part.next_prefix.clear();
  return part;
}

class ReplicatedStream final : public FragmentStream {
 public:
  ReplicatedStream(Replicas& replicas, PlacementRef placement, TableId table, ReadRange range, Consistency level,
                   uint32_t rows_hint)
      : replicas_(replicas),
        placement_(std::move(placement)),
        table_(table),
        range_(std::move(range)),
        level_(level),
        rows_wanted_(std::clamp(rows_hint, 1u, kRowsAtOnceMax)),
        permit_(replicas.load(), kSmallReadBytesMax) {
    range_.counts = nullptr;
    if (is_serial(level) && range_.one_partition) range_.values.clear();
    // Each replica may hold the newest value of another column: a row that meets all conditions on none of them alone has to be found.
    if (placement_ && range_.values.size() > 1 && replicas_needed(level, placement_->factors().total) > 1)
      range_.values.resize(1);
    sweeps_ = placement_ && !range_.values.empty() && !range_.one_partition && !is_serial(level);
  }

  Result<Step> next(Fragment& out) override {
    while (!reader_.at_end()) {
      reader_.next(out);
      if (out.kind == Fragment::Kind::partition) {
        const bool goes_on = begun_ && out.prefix == prefix_;
        if (!goes_on) skipping_ = false;
        repeated_ = goes_on;
        begun_ = true;
        dropped_ = 0;
        prefix_ = out.prefix;
        if (goes_on) continue;
      }
      if (!skipping_ && !(repeated_ && out.kind == Fragment::Kind::static_row)) return Step::fragment;
      ++dropped_;
    }
    return at_end_ ? Step::end : Step::blocked;
  }

  Task<Status> load(const RequestContext& context) override {
    if (!reader_.at_end() || at_end_) co_return Status{};
    if (skipping_ && !resume_after(range_, {prefix_, std::nullopt})) {
      at_end_ = true;
      co_return Status{};
    }
    // A reader that skips wide partitions would drop most of a large page.
    if (skipping_ && dropped_ >= kRowsAfterSkip && 4 * dropped_ >= page_rows_ * 3)
      rows_wanted_ = std::max(2 * kRowsAfterSkip, page_rows_ / 2);
    page_rows_ = rows_wanted_;
    drop_page();
    while (true) {
      Part part = placement_ ? first_part(*placement_, range_) : Part{};
      PageCommand command{table_, range_, rows_wanted_};
      if (placement_) command.trace = traced_session(replicas_, &context);
      CO_TRY_STATUS(co_await permit_.acquire(command, context.deadline, &context));
      if (sweeps_ && !part.next_prefix.empty() && !reads_by_part_) {
        if (co_await sweep(part, std::move(command), context)) break;
        continue;
      }
      if (!part.next_prefix.empty()) command.range.last_prefix = part.next_prefix;
      auto page = co_await read_page(part, command, context);
      if (page) {
        page_ = *std::move(page);
        permit_.record(command, page_.fragments.bytes());
        at_end_ = !go_on(part);
        break;
      }
      if (permit_.is_too_small(page.error())) continue;
      PlacementRef newer;
      if (placement_ && page.error().code == Errc::stale_ring) {
        page.error().code = Errc::timeout;
        newer = co_await replicas_.view().placement_after(placement_, table_, context.deadline);
      }
      if (!newer) co_return fail(std::move(page).error());
      placement_ = std::move(newer);
    }
    reader_.open(page_.fragments);
    rows_wanted_ = std::min(rows_wanted_ * 2, kRowsAtOnceMax);
    co_return Status{};
  }

  void skip_partition() override { skipping_ = true; }
  void drop_page() {
    (void)std::exchange(page_, {});
    permit_.release();
  }

 private:
  Task<Result<ReplicaPage>> read_page(Part& part, PageCommand& command, const RequestContext& context) {
    if (!placement_) return read_trace_page(replicas_, command, context);
    if (!is_serial(level_)) return read_quorum_page(replicas_, placement_, part.nodes, level_, command, context);
    if (range_.one_partition) return read_serial_page(replicas_, placement_, part.nodes, level_, command, context);
    return scan_serial_page(replicas_, placement_, part.nodes, level_, command, context, part.next_prefix);
  }

  // False: the sweep gave no rows, and the current part has to be read by itself.
  Task<bool> sweep(const Part& part, PageCommand command, const RequestContext& context) {
    ++command.rows_max;  // a page's last partition may be incomplete, and is not used
    auto swept = co_await sweep_indexes(replicas_, placement_, level_, command, context);
    if (!swept) co_return sweeps_ = false;
    permit_.record(command, swept->fragments.bytes());
    page_.fragments = std::move(swept->fragments);
    at_end_ = swept->next_prefix.empty();
    if (at_end_) co_return true;
    // Matches are so dense that a page ends within one part, and asking other nodes than its replicas is a waste.
    if (swept->next_prefix < part.next_prefix && !swept->replicas_differ && rows_wanted_ == kRowsAtOnceMax)
      sweeps_ = false;
    if (swept->next_prefix != range_.first_prefix) range_.slices_of_first.reset();
    range_.first_prefix = std::move(swept->next_prefix);
    reads_by_part_ = swept->replicas_differ || page_.fragments.empty();
    co_return !page_.fragments.empty();
  }

  // Moves the range past the page. False: that was all of it.
  bool go_on(const Part& part) {
    if (page_.end) {
      if (resume_after(range_, *page_.end) && !(range_.one_partition && range_.slices.empty())) return true;
      if (range_.one_partition) return false;
    }
    if (part.next_prefix.empty()) return false;
    reads_by_part_ = false;
    range_.first_prefix = part.next_prefix;
    range_.slices_of_first.reset();
    return true;
  }

  Replicas& replicas_;
  PlacementRef placement_;
  const TableId table_;
  ReadRange range_;  // what is still to be fetched
  const Consistency level_;
  uint32_t rows_wanted_;
  uint32_t page_rows_ = 0, dropped_ = 0;  // requested for page_, and skipped in its last partition
  PagePermit permit_;                     // for page_
  ReplicaPage page_;
  PageReader reader_;
  Bytes prefix_;  // of the partition that next() is in
  bool begun_ = false, repeated_ = false, skipping_ = false, at_end_ = false;
  bool sweeps_ = false, reads_by_part_ = false;  // by index_sweep.h; but not until the current part ends
};

class ReplicatedRead final : public CoordinatedRead {
 public:
  explicit ReplicatedRead(std::unique_ptr<ReplicatedStream> stream) : stream_(std::move(stream)) {}
  FragmentStream& stream() override { return *stream_; }
  Task<void> close() override {
    stream_->drop_page();
    co_return;
  }

 private:
  std::unique_ptr<ReplicatedStream> stream_;
};

}  // namespace

std::unique_ptr<CoordinatedRead> read_from_replicas(Replicas& replicas, PlacementRef placement, TableId table,
                                                    const ReadRange& range, Consistency level, uint32_t rows_hint) {
  return std::make_unique<ReplicatedRead>(
      std::make_unique<ReplicatedStream>(replicas, std::move(placement), table, range, level, rows_hint));
}

}  // namespace ringlet
