// Merges the lanes of all chosen replicas and their shards. A piece is used if all replicas have the same digest for it. Otherwise the
// rest of its partition takes a detour: it is folded again, and read as rows if the difference lasts (detour.h).
//
// Whatever goes wrong with a replica, the lanes are dropped and planned again from the last piece on, without that replica. When too few
// are left, the path of rows takes over and reports the error, or a LevelFallback lowers the level.
// Only requests to peers outlive a call of next().
#include "core/replication/series/series_read.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/replication/replica_trace.h"
#include "core/replication/rpc/earlier_releases.h"
#include "core/replication/series/detour.h"
#include "core/replication/series/lane.h"
#include "core/replication/series/level_fallback.h"
#include "core/replication/series/limited_read.h"
#include "core/replication/series/page_fold.h"
#include "core/replication/series/series_tail.h"
#include "core/replication/series/table_watch.h"
#include "core/replication/tombstone_limit.h"

namespace ringlet {
namespace series {
namespace {

constexpr size_t kSegmentsAtOnce = 1024, kLanesAtFullSize = 8;
constexpr uint32_t kPieceSummariesMax = 1536, kWholePartitionHint = 1024, kSetbacksMax = 16;
constexpr uint32_t kFirstPageRows = 1u << 18, kPageRowsMax = 1u << 21;
constexpr size_t kBytesAtStart = 64u << 10;
constexpr Duration kMemoryWait = seconds(3), kFoldTime = millis(100), kFallbackWait = millis(1500);

using LaneRef = std::shared_ptr<Lane>;

struct Pass {
  std::vector<Segment> segments;
  std::vector<LaneRef> lanes = {};
  uint64_t digests = 0;  // the sum of those that caused the detour
};

// The placement keeps `node` alive.
Task<void> fetch_from_peer(Replicas& replicas, PlacementRef /*placement*/, const RingNode& node, LaneRef lane,
                           Bytes request, Instant deadline, std::shared_ptr<Event> replied) {
  auto reply = co_await replicas.peers().call<FoldReply>(node, std::move(request), deadline);
  lane->accept(reply ? Result<Bytes>(std::move(reply->page)) : fail(std::move(reply).error()));
  replied->notify_all();
}

bool may_fall_back(const LevelFallback* fallback, const Error& error, const RequestContext& context) {
  return fallback != nullptr && LevelFallback::lacks_replicas(error) && context.clock.now() < context.deadline;
}

class MergedLanes final : public SeriesRead {
 public:
  MergedLanes(Coordinator& coordinator, TableRef table, FoldPlan plan, SeriesReadOptions options,
              LevelFallback* fallback, const RequestContext& context)
      : coordinator_(coordinator),
        table_(std::move(table)),
        plan_(std::move(plan)),
        options_(options),
        fallback_(fallback),
        watch_(coordinator.shards(), table_),
        context_(context),
        memory_(context.memory),
        items_hint_(std::max(plan_.scan.rows_hint, 1u)),
        reads_rows_(is_trace_table(table_->id)) {
    if (fallback != nullptr) slow_ = fallback->slow;
    const Scan& scan = plan_.scan;
    command_ = {.table = table_->id,
                .page_bytes = kFoldPageBytes / 4,
                .page_rows = kFirstPageRows,
                .tombstones_max = options.tombstones_max,
                .scan = {scan.wants,
                         {},
                         scan.axis,
                         scan.windows,
                         scan.times,
                         scan.fields,
                         scan.counts_rows,
                         scan.rows_hint,
                         scan.now,
                         scan.checks_rows,
                         scan.skips_nan,
                         scan.tests,
                         scan.tags,
                         scan.may_round}};
  }

  bool take_memory() { return memory_.grow_to(kBytesAtStart); }

  Task<Result<Piece*>> next() override {
    while (true) {
      CO_TRY(const Step step, advance());
      if (step == Step::end) co_return nullptr;
      if (step == Step::blocked) {
        const Status fetched = co_await fetch();
        CO_TRY_STATUS(watch_.check());
        CO_TRY_STATUS(fetched);
      }
      if (step == Step::blocked || work_ >= kPieceItemsMax) {
        work_ = 0;
        CO_TRY_STATUS(context_.check());
        co_await Executor::current()->yield_if_due();
      }
      if (step == Step::fragment) co_return &piece_;
    }
  }

  void skip_partition() override {
    if (resume_.position.empty()) return;
    resume_.position.clear();
    for (const LaneRef& lane : active()) lane->skip(segment_, resume_.prefix);
  }

  SeriesReadCounts counts() const override { return counts_; }

  Task<void> close() override {
    drop_lanes();
    memory_.set(0);
    co_return;
  }

 private:
  // --- planning ---

  void drop_lanes() {
    passes_.clear();
    passes_.emplace_back();
    planned_until_.reset();
  }

  void plan_lanes() {
    placement_ = coordinator_.placement_of(table_->id);
    std::optional<ScanRoute> route;
    if (placement_) route.emplace(replicas(), *placement_, plan_, options_.level, failed_, slow_);
    if (placement_ && !all_test_fields(replicas().context())) {
      command_.scan.tags.clear();
      command_.scan.may_round = false;
    }
    std::vector<Segment>& segments = passes_.front().segments;
    size_t origin = origin_;
    for (; origin < plan_.scan.ranges.size() && segments.size() < kSegmentsAtOnce; ++origin) {
      ReadRange range = plan_.scan.ranges[origin];
      plan_.adapt(range);
      if (origin == origin_ && !resume_at(range, resume_)) continue;
      if (reads_rows_ || (route && !range.values.empty()))
        segments.push_back({origin, std::move(range), {}});
      else if (route)
        route->add(origin, std::move(range), segments);
      else
        segments.push_back({origin, std::move(range), {NodeIndex{}}});
    }
    planned_until_ = origin;
    assign_all();
    const size_t fields = plan_.fields.size();
    const size_t items = plan_.scan.wants == Scan::Wants::points ? kPieceItemsMax / (1 + fields)
                                                                 : kPieceSummariesMax / std::max<size_t>(fields, 1);
    command_.items_max = std::max(static_cast<uint32_t>(items) / crowding(), 1u);
    command_.heads_only = items_hint_ < std::min(kWholePartitionHint, command_.items_max);
    if (command_.heads_only) command_.items_max = items_hint_;
  }

  // By how much pages shrink, so that many lanes hold no more than a few.
  uint32_t crowding() const { return 1 + static_cast<uint32_t>(passes_.front().lanes.size() / kLanesAtFullSize); }

  void assign_all() {
    for (size_t i = 0; i < active_segments().size(); ++i) assign(i);
  }

  void assign(size_t index) {
    const Segment& segment = active_segments()[index];
    if (segment.nodes.empty()) return lane_of({}).add_segment(index);
    std::optional<Token> token;
    if (segment.range.one_partition) token = token_of_prefix(segment.range.first_prefix);
    if (token && depth() == 0 && segment.origin >= hops_counted_) {
      coordinator_.count_hop(placement_.get(), *token);
      hops_counted_ = segment.origin + 1;
    }
    for (const NodeIndex node : std::span(segment.nodes).first(segment.digest ? 1 : segment.nodes.size())) {
      const uint16_t shards = shards_of_.try_emplace(node, coordinator_.shards().count()).first->second;
      for (uint16_t shard = 0; shard < shards; ++shard) {
        if (token && shard_of(*token, shards).raw != shard) continue;
        Lane& lane = lane_of({node, shard, shards, node == segment.nodes.front(), segment.nodes.size() > 1});
        lane.add_segment(index);
        lane.has_spare |= segment.has_spare;
      }
    }
  }

  Lane& lane_of(const Lane::Source& source) {
    for (const LaneRef& lane : active())
      if (lane->source == source) return *lane;
    return *active().emplace_back(std::make_shared<Lane>(source));
  }

  // --- merging ---

  std::vector<LaneRef>& active() { return passes_.back().lanes; }
  std::span<const Segment> active_segments() const { return passes_.back().segments; }
  size_t depth() const { return passes_.size() - 1; }

  Result<Step> advance() {
    if (std::exchange(has_cut_head_, false) && !resume_.position.empty()) {  // the caller takes more than it hinted
      items_hint_ *= 8;
      drop_lanes();
    }
    while (origin_ < plan_.scan.ranges.size()) {
      if (!planned_until_) plan_lanes();
      if (is_detour_new() || !find_least()) return Step::blocked;
      if (!least_.empty()) {
        TRY(const bool has_piece, take_least());
        if (has_piece) return Step::fragment;
      } else if (depth() != 0) {
        passes_.pop_back();
      } else {
        move_to(planned_until_.value_or(origin_));
        drop_lanes();
      }
    }
    return Step::end;
  }

  void move_to(size_t origin) {
    if (std::exchange(origin_, origin) == origin) return;
    resume_.prefix.clear();
    resume_.position.clear();
    range_tombstones_ = 0;
  }

  // Finds the lanes whose heads come next. False: a lane needs a page first.
  bool find_least() {
    const auto key = [](const Lane& lane) { return std::pair(lane.head()->range, lane.head()->prefix); };
    least_.clear();
    uint32_t starving = UINT32_MAX;
    for (const LaneRef& lane : active()) {
      if (lane->head() == nullptr) {
        starving = std::min(starving, lane->starves_at().value_or(UINT32_MAX));
        continue;
      }
      const auto order = least_.empty() ? std::strong_ordering::less : key(*lane) <=> key(*least_.front());
      if (order < 0) least_.clear();
      if (order <= 0) least_.push_back(lane.get());
    }
    return least_.empty() ? starving == UINT32_MAX : least_.front()->head()->range < starving;
  }

  bool least_differ() const {
    const FoldEntry& first = *least_.front()->head();
    const Segment& segment = active_segments()[first.range];
    const uint64_t digest = segment.digest.value_or(least_.size() < segment.nodes.size() ? 0 : first.digest);
    return std::ranges::any_of(least_, [&](const Lane* lane) { return lane->head()->digest != digest; });
  }

  Result<bool> take_least() {
    segment_ = least_.front()->head()->range;
    const Segment& segment = active_segments()[segment_];
    move_to(segment.origin);
    if (least_differ() && !PLANTED(series_digest_ignored)) {
      begin_detour();
      return false;
    }
    if (depth() != 0 && !segment.nodes.empty()) rule_.note_agreement();
    bool has_piece = false;
    for (Lane* lane : least_) {
      if (lane->source.wants_results) {
        has_piece = !lane->head()->piece.empty();
        TRY_STATUS(take(*lane->head()));
      }
      lane->pop();
    }
    return has_piece;
  }

  Status take(const FoldEntry& entry) {
    piece_.begins_partition = resume_.prefix != entry.prefix;
    piece_.prefix = resume_.prefix = entry.prefix;
    piece_.is_by_index = entry.is_by_index;
    resume_.position = entry.next_position;
    has_cut_head_ = command_.heads_only;
    counts_.partitions += piece_.begins_partition ? 1 : 0;
    counts_.rows += entry.rows;
    counts_.rows_from_columns += entry.rows_from_columns;
    counts_.tombstones += entry.tombstones + (entry.is_deleted && piece_.begins_partition ? 1 : 0);
    if (options_.limits_each_partition && entry.prefix != counted_prefix_) {
      counted_prefix_ = entry.prefix;
      range_tombstones_ = 0;
    }
    range_tombstones_ += entry.tombstones;
    if (range_tombstones_ > options_.tombstones_max) return too_many_tombstones(options_.tombstones_max);
    if (entry.piece.empty()) return {};
    work_ += sizeof entry + entry.piece.size();
    TRY_STATUS(decode_piece(plan_, entry.piece, piece_));
    if (!piece_.begins_partition) piece_.static_row.clear();
    return {};
  }

  // --- detours ---

  // Takes the rest of the next partition out of its lanes.
  Segment cut_least() {
    const uint32_t index = least_.front()->head()->range;
    const Bytes prefix(least_.front()->head()->prefix);
    for (Lane* lane : least_) lane->skip(index, prefix);
    Segment segment = active_segments()[index];
    segment.digest.reset();
    ReadRange& range = segment.range;
    if (segment.origin == origin_ && resume_.prefix == prefix) resume_at(range, resume_);
    range = one_partition_of(range, prefix);
    return segment;
  }

  std::optional<TailSearch> tail_of_least() const {
    return plan_tail(plan_, command_, active_segments()[least_.front()->head()->range], least_, depth());
  }

  void begin_detour() {
    Pass detour;
    for (const Lane* lane : least_) detour.digests += lane->head()->digest;
    const bool folds =
        rule_.folds_again(depth(), least_.front()->head()->rows, detour.digests != passes_.back().digests);
    tail_ = folds ? tail_of_least() : std::nullopt;
    uint64_t rows = 0, slices = 0;
    do {
      rows += least_.front()->head()->rows;
      slices += std::max<size_t>(detour.segments.emplace_back(cut_least()).range.slices.size(), 1);
    } while (!tail_ && rows < DetourRule::kRowsMax && slices < DetourRule::kSlicesMax && find_least() &&
             !least_.empty() && least_differ() && !tail_of_least());
    if (folds) {
      context_.note("The digests of a series do not match yet; folding it again");
    } else {
      context_.note("The digests of a series differ; reading its rows");
      for (Segment& segment : detour.segments) segment.nodes.clear();
      reads_rows_ = rule_.note_rows(detour.segments.size(), counts_.partitions);
      if (reads_rows_) return drop_lanes();
    }
    passes_.push_back(std::move(detour));
  }

  bool is_detour_new() { return depth() != 0 && active().empty(); }

  Task<Status> open_detour() {
    Segment& first = passes_.back().segments.front();
    if (const Duration pause = first.nodes.empty() ? Duration{} : rule_.take_pause(depth() - 1); pause.nanos != 0)
      co_await Executor::current()->sleep_until(context_.clock.now() + pause);
    Status settled;
    if (tail_) settled = co_await settle_tail(coordinator_, plan_, options_, *tail_, first, context_);
    assign_all();
    co_return settled || falls_back(settled.error()) ? Status{} : settled;
  }

  // --- fetching ---

  Replicas& replicas() { return *coordinator_.replicas(); }
  const RingNode* peer_of(const Lane& lane) {
    const RingNode* const node = placement_ && lane.source.node ? &placement_->ring().node(*lane.source.node) : nullptr;
    return node != nullptr && !replicas().is_self(*node) ? node : nullptr;
  }

  Task<void> fetch_here(Lane& lane, FoldCommand command) {
    auto page = co_await (lane.source.node ? fold_on_shard(coordinator_.shards(), *table_, std::move(command), context_)
                                           : fold_rows(coordinator_, *table_, command, options_, context_));
    if (placement_ && lane.source.node)
      if (Status same = replicas().view().check_versions(replicas().view().known()); !same) page = fail(same.error());
    lane.accept(std::move(page));
  }

  // This shard's own work comes last, so that the others work meanwhile.
  void start_fetches(TaskGroup& here, Instant deadline) {
    command_.page_bytes = std::min(command_.page_bytes, kFoldPageBytes / crowding());
    for (const bool own_turn : {false, true})
      for (const LaneRef& lane : active()) {
        const RingNode* const peer = peer_of(*lane);
        const bool is_own = peer == nullptr && coordinator_.shards()[ShardId{lane->source.shard}].executor.is_current();
        if (is_own != own_turn || !lane->has_room()) continue;
        FoldCommand command = command_;
        if (!lane->prepare(active_segments(), command)) continue;
        if (peer == nullptr) {
          here.spawn(fetch_here(*lane, std::move(command)));
          continue;
        }
        Bytes request = with_trace(encode_fold_request(replicas().view().known(), {encode_fold_command(command)}),
                                   traced_session(replicas(), &context_));
        replicas().behind().spawn(
            fetch_from_peer(replicas(), placement_, *peer, lane, std::move(request), deadline, replied_));
      }
    command_.page_bytes *= 4;
    command_.page_rows = std::min(command_.page_rows * 4, kPageRowsMax);
  }

  Task<Status> fetch() {
    if (has_ring_changed() || has_level_fallen()) co_return Status{};
    if (is_detour_new()) co_return co_await open_detour();
    const Instant began = context_.clock.now(),
                  deadline = std::min(context_.deadline, began + seconds(kPeerSecondsMax));
    TaskGroup here;
    start_fetches(here, deadline);
    co_await here.join();
    Instant patience = patience_since(began);
    if (fall_back_at_ == kNever && fallback_ != nullptr && fallback_->level != fallback_->lowest)
      fall_back_at_ = began + Duration{kFallbackWait.nanos + 3 * (context_.clock.now() - began).nanos};
    while (std::ranges::any_of(active(), &Lane::is_fetching)) {  // a call ends by its deadline
      if (co_await replied_->wait_until(std::min({patience, fall_back_at_, context_.clock.now() + seconds(1)})))
        continue;
      CO_TRY_STATUS(context_.cancelled != nullptr && *context_.cancelled ? context_.check() : Status{});
      if (context_.clock.now() >= fall_back_at_ && leave_silent_peers()) co_return Status{};
      if (context_.clock.now() < patience) continue;
      if (avoid_slow_peers()) co_return Status{};
      patience = kNever;
    }
    fall_back_at_ = kNever;
    co_return has_ring_changed() ? Status{} : check_lanes();
  }

  // A fold takes longer than the reads that `speculative_retry` goes by. This node's own time shows how much.
  Instant patience_since(Instant began) {
    const auto usual =
        placement_ ? replicas().peers().speculation().patience(table_->options.speculative_retry) : std::nullopt;
    const Instant now = context_.clock.now();
    return usual ? now + Duration{usual->nanos + (kFoldTime.nanos << setbacks_) + 3 * (now - began).nanos} : kNever;
  }

  bool avoid_slow_peers() {
    NodeSet slow;
    for (const LaneRef& lane : active())
      if (lane->is_fetching && lane->has_spare && lane->source.node) slow.set(lane->source.node->raw);
    if (slow.none()) return false;
    slow_ = (slow & ~slow_).any() ? slow_ | slow : slow;  // when all have been slow, the others get another turn
    start_over();
    return true;
  }

  // Lowers the level, unless spare replicas are yet to be tried. False: fewer replicas would not help.
  bool leave_silent_peers() {
    fall_back_at_ = kNever;
    NodeSet silent;
    bool has_spares = true;
    for (const LaneRef& lane : active()) {
      if (!lane->is_fetching || !lane->source.wants_digests || !lane->source.node) continue;
      silent.set(lane->source.node->raw);
      has_spares &= lane->has_spare && !slow_[lane->source.node->raw];
    }
    if (silent.none()) return false;
    fallback_->slow = slow_ |= silent;
    if (!has_spares) fallback_->lower();
    if (!has_level_fallen()) start_over();
    return true;
  }

  // Another read of the request may have lowered it.
  bool has_level_fallen() {
    if (fallback_ == nullptr || fallback_->level == options_.level) return false;
    options_.level = fallback_->level;
    slow_ |= fallback_->slow;
    drop_lanes();
    return true;
  }

  bool falls_back(const Error& error) {
    return may_fall_back(fallback_, error, context_) && fallback_->lower() && has_level_fallen();
  }

  bool has_ring_changed() {
    if (reads_rows_ || (placement_ ? replicas().view().is_current(*placement_) : !coordinator_.is_shared(table_->id)))
      return false;
    failed_ = slow_ = {};
    shards_of_.clear();
    start_over();
    return true;
  }

  void start_over() {
    reads_rows_ |= ++setbacks_ == kSetbacksMax;
    drop_lanes();
  }

  Status check_lanes() {
    bool has_failed = false;
    for (const LaneRef& lane : active()) {
      if (lane->status) continue;
      const Error& error = lane->status.error();
      const auto node = lane->source.node;
      if (!node && falls_back(error)) return {};
      if (!node || (!placement_ && error.code != Errc::would_block)) return lane->status;
      if (const RingNode* const peer = peer_of(*lane); peer != nullptr && context_.clock.now() >= context_.deadline) {
        const uint32_t needed = replicas_needed(options_.level, options_.replication_factor);
        auto late = timed_out(needed - 1, needed, "the replica " + peer->address + " did not respond in time");
        blame(late.error(), peer->address);
        return late;
      }
      has_failed = true;
      reads_rows_ |= error.code == Errc::would_block;
      if (lane->reported_shards == lane->source.shards)
        failed_.set(node->raw);
      else
        shards_of_[*node] = lane->reported_shards;
    }
    if (has_failed) start_over();
    size_t bytes = piece_.summaries.capacity() * sizeof(Summary);
    for (const Pass& pass : passes_) {
      bytes += 2 * pass.segments.size() * sizeof(Segment);
      for (const LaneRef& lane : pass.lanes) bytes += lane->bytes();
    }
    memory_.set(kBytesAtStart + bytes);
    return {};
  }

  Coordinator& coordinator_;
  const TableRef table_;
  const FoldPlan plan_;
  SeriesReadOptions options_;
  LevelFallback* const fallback_;
  TableWatch watch_;
  const RequestContext& context_;
  MemoryShare memory_;
  FoldCommand command_;  // what the commands of all lanes share
  const std::shared_ptr<Event> replied_ = std::make_shared<Event>();

  // How far the caller has come.
  size_t origin_ = 0;
  ResumePoint resume_;
  uint32_t segment_ = 0;
  bool has_cut_head_ = false;
  Piece piece_;
  SeriesReadCounts counts_;
  uint64_t range_tombstones_ = 0;
  Bytes counted_prefix_;  // the partition of those, if each has its own limit
  size_t work_ = 0, hops_counted_ = 0;

  // What the read has learned.
  uint32_t items_hint_, setbacks_ = 0;
  DetourRule rule_;
  bool reads_rows_;
  NodeSet failed_, slow_;
  Instant fall_back_at_ = kNever;            // unless a fetch completes
  std::map<NodeIndex, uint16_t> shards_of_;  // as many as this node has, until a peer corrects that

  PlacementRef placement_;
  std::optional<size_t> planned_until_;  // among the scan's ranges
  std::vector<Pass> passes_{1};     // the planned one, and then each detour from the one before. The last is active
  std::optional<TailSearch> tail_;  // of a new detour
  std::vector<Lane*> least_;
};

}  // namespace
}  // namespace series

Task<Result<std::unique_ptr<SeriesRead>>> read_series(Coordinator& coordinator, TableRef table,
                                                      const series::Scan& scan, SeriesReadOptions options,
                                                      const RequestContext& context) {
  return read_series(coordinator, std::move(table), scan, options, nullptr, context);
}

Task<Result<std::unique_ptr<SeriesRead>>> read_series(Coordinator& coordinator, TableRef table,
                                                      const series::Scan& scan, SeriesReadOptions options,
                                                      LevelFallback* fallback, const RequestContext& context) {
  if (context.only != nullptr)
    co_return co_await read_limited_series(coordinator, std::move(table), scan, options, fallback, context);
  if (fallback != nullptr) options.level = fallback->level;
  Replicas* const replicas = coordinator.replicas();
  CO_TRY_STATUS(check_read(options.level, options.replication_factor, replicas != nullptr ? UINT32_MAX : 1));
  while (replicas != nullptr && coordinator.is_shared(table->id)) {
    const Status confirmed = co_await replicas->view().confirm_member(options.level, context.deadline);
    if (confirmed) break;
    if (!series::may_fall_back(fallback, confirmed.error(), context) || !fallback->lower())
      co_return fail(confirmed.error());
    options.level = fallback->level;
  }
  CO_TRY(series::FoldPlan plan, series::FoldPlan::make(*table, scan));
  auto read =
      std::make_unique<series::MergedLanes>(coordinator, std::move(table), std::move(plan), options, fallback, context);
  const Instant patience = std::min(context.deadline, context.clock.now() + series::kMemoryWait);
  while (!read->take_memory())
    if (!co_await context.memory->freed().wait_until(patience))
      co_return fail(Errc::overloaded,
                     "concurrent scans and responses are using all the request memory: try again later, or run fewer "
                     "scans concurrently");
  co_return read;
}

}  // namespace ringlet
