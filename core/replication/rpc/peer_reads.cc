// A batch notifies its waiters when the reply arrives or its timeout passes. It is reused only after the call has ended.
#include "core/replication/rpc/peer_reads.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/replication/quorum_page.h"
#include "core/replication/rpc/batcher.h"
#include "core/replication/rpc/row_questions.h"
#include "core/replication/stalled_nodes.h"

namespace ringlet {
namespace {

constexpr Duration kTimeoutWithoutSpare = seconds(1);  // if no other replica could be asked
constexpr uint32_t kRowAndEnd = 2;                     // asking for two rows shows that none follows the first

struct ReadRoute {
  NodeIndex peer{};
  bool with_own_copy = false, has_spare = false;
};

struct RowRequest {
  RowWaiter* waiter;
  PlacementRef placement;
  Consistency level;
};

struct AwaitedRow final : RowWaiter {
  void fetched(std::optional<BytesView> found) override {
    fragments = found;
    arrived.notify_all();
  }
  std::optional<Bytes> fragments;
  Event arrived;
};

// nullopt: one peer does not meet the level. A peer of this data centre counts for every level. One that `has_batch` saves a message.
std::optional<ReadRoute> choose_route(const Replicas& replicas, const Placement& placement, Token token,
                                      Consistency level, const NodeSet& cold, const auto& has_batch) {
  std::optional<NodeIndex> peer;
  bool with_own_copy = false;
  const auto [owners, joining] = placement.replicas_of(token);
  for (const NodeIndex index : owners) {
    const RingNode& node = placement.ring().node(index);
    if (cold[index.raw]) continue;
    if (replicas.is_self(node))
      with_own_copy = true;
    else if ((!peer || (has_batch(index) && !has_batch(*peer))) && node.data_center == replicas.data_center() &&
             !replicas.health().is_silent(node.id) && !replicas.health().is_full(node.id) &&
             !is_stalled(replicas.context(), placement.ring(), index))
      peer = index;
  }
  const bool is_local = level == Consistency::local_one || level == Consistency::local_quorum;
  const ReplicationFactors& factors = placement.factors();
  const uint32_t needed = replicas_needed(level, is_local ? factors.in(replicas.data_center()) : factors.total);
  if (!peer || level == Consistency::each_quorum || needed != (with_own_copy ? 2 : 1)) return std::nullopt;
  if (needed > 1 && placement.ring().stale_node()) return std::nullopt;
  if (placement.has_former_owners()) return std::nullopt;
  if (needed > 1 && !joining.empty()) return std::nullopt;  // a range that moves may need one more response
  return ReadRoute{*peer, with_own_copy, owners.size() > needed};
}

Task<void> read_unbatched(Replicas& replicas, RowRequest read, PageCommand command, Instant began, NodeSet slow) {
  const RequestContext context = replicas.context().request_until(began + seconds(kPeerSecondsMax));
  const ReplicaNodes nodes = read.placement->replicas_of(token_of_prefix(command.range.first_prefix));
  command.bytes_max = kOrdinaryPageBytesMax;
  auto page = co_await read_quorum_page(replicas, read.placement, nodes, read.level, command, context, slow);
  if (page) replicas.load().record_page(command.table, true, page->fragments.bytes());
  co_await Executor::current()->yield();
  if (page && !page->end && page->fragments.bytes() <= kSmallReadBytesMax)
    read.waiter->fetched(page->fragments.packed());
  else if (!page && page.error().code == Errc::timeout)
    read.waiter->timed_out(std::move(page).error());
  else
    read.waiter->fetched(std::nullopt);
}

}  // namespace

class PeerReads::Batch {
 public:
  using Owner = Replicas;
  explicit Batch(Replicas& replicas) : replicas_(replicas) {}

  // Adds the read to a batch if it can be. `own_row` is set if another shard has already read this node's copy.
  static void submit(PeerReads& all, RowRequest request, const TableId& table, const ReadRange& one_row,
                     std::optional<BytesView> own_row);

  void begin(NodeIndex peer) {
    MUST(reads_.empty());
    ring_ = replicas_.ring();
    peer_ = peer;
    began_ = replicas_.now();
    timeout_ = kTimeoutWithoutSpare;
    timed_table_.reset();
  }

  bool accepts() const { return ring_ == replicas_.ring() && reads_.size() < kTripRequestsMax; }

  // Moves from `request`, unless it returns false: this shard's copy of the row is large or not in memory.
  bool add(RowRequest& request, const TableId& table, const ReadRange& one_row, const ReadRoute& route,
           std::optional<BytesView> own_row) {
    const size_t own_begin = own_.bytes();
    if (own_row) {
      PageReader reader(*own_row);
      for (Fragment fragment; !reader.at_end(); own_.add(fragment)) reader.next(fragment);
    } else if (route.with_own_copy && !read_row_at_once(replicas_.context().shard().engine, table, one_row, own_)) {
      return false;
    }
    if (route.has_spare && std::exchange(timed_table_, table) != table)
      if (const auto timeout =
              replicas_.peers().speculation().patience(replicas_.table(table)->options.speculative_retry))
        timeout_ = std::min(timeout_, std::max(*timeout, millis(1)));
    add_row_question(table, one_row, asked_.questions);
    reads_.push_back({std::move(request), route.with_own_copy, own_begin, own_.bytes() - own_begin});
    return true;
  }

  Task<void> run() {
    if (!reads_.empty()) {
      call_.spawn(ask());
      if (call_.running() != 0) (void)co_await replied_.wait_until(replicas_.now() + timeout_);
      notify();
      co_await call_.join();
    }
    if (asked_.questions.size() + own_.bytes() > kTripBytes / 2) {
      (void)std::exchange(asked_, {});
      (void)std::exchange(own_, {});
    }
    asked_.questions.clear();
    own_.clear();
    reads_.clear();
    Bytes().swap(rows_);
  }

 private:
  struct Read {
    RowRequest request;
    bool with_own_copy;
    size_t own_begin, own_bytes;  // in own_
  };

  static Task<void> read_own_row_first(PeerReads& all, RowRequest request, PageCommand command, ShardId owner);

  Task<void> ask() {
    if (ring_ != replicas_.ring()) co_return;
    const Instant sent = replicas_.now();
    auto reply = co_await replicas_.peers().call<RowsTold>(
        ring_->node(peer_), encode_rows_asked(replicas_.view().known(), asked_), began_ + seconds(kPeerSecondsMax));
    if (reply) {
      replicas_.peers().record_read_latency(replicas_.now() - sent);
      rows_ = std::move(reply->rows);
    }
    replied_.notify_all();
  }

  void notify() {
    std::array<std::optional<BytesView>, kTripRequestsMax> rows;
    for (ByteReader in(rows_); !in.done();) {
      const uint8_t number = in.u8();
      rows[number] = in.sized_bytes();
    }
    NodeSet slow;
    slow[peer_.raw] = call_.running() != 0;
    ByteReader questions(asked_.questions);
    for (size_t i = 0, decoded = 0; i < reads_.size(); ++i) {
      Read& read = reads_[i];
      const BytesView own = own_.packed().substr(read.own_begin, read.own_bytes);
      if (rows[i] && (!read.with_own_copy || rows[i] == own || PLANTED(short_read_not_compared))) {
        read.request.waiter->fetched(rows[i]);
        continue;
      }
      RowQuestion question;
      for (; decoded <= i; ++decoded) MUST(question.read(questions));
      replicas_.behind().spawn(read_unbatched(replicas_, std::move(read.request),
                                              {question.table, question.range, kRowAndEnd}, began_, slow));
    }
  }

  Replicas& replicas_;
  RingRef ring_;
  NodeIndex peer_{};
  Instant began_{};
  Duration timeout_{};
  std::optional<TableId> timed_table_;  // its speculative_retry is already in timeout_
  std::vector<Read> reads_;
  RowsAsked asked_;
  FragmentPage own_;
  Bytes rows_;  // the peer's; empty if the call failed
  Event replied_;
  TaskGroup call_;
};

void PeerReads::Batch::submit(PeerReads& all, RowRequest request, const TableId& table, const ReadRange& one_row,
                              std::optional<BytesView> own_row) {
  Replicas& replicas = all.replicas_;
  const Token token = token_of_prefix(one_row.first_prefix);
  const auto has_batch = [&all](NodeIndex peer) { return all.batcher_->find(peer.raw) != nullptr; };
  const NodeSet cold = replicas.warm_up().spared(*request.placement, token);
  const auto route = choose_route(replicas, *request.placement, token, request.level, cold, has_batch);
  if (route && !is_data_set(table)) {  // some owners of a data set may not hold it
    const ShardId owner = replicas.context().shards.owner_of(token);
    if (route->with_own_copy && owner != replicas.context().home && !own_row)
      return replicas.behind().spawn(read_own_row_first(all, std::move(request), {table, one_row, kRowAndEnd}, owner));
    Batch* batch = all.batcher_->find(route->peer.raw);
    if (batch == nullptr || !batch->accepts()) {
      batch = &all.batcher_->open(route->peer.raw);
      batch->begin(route->peer);
    }
    if (batch->add(request, table, one_row, *route, own_row))
      return replicas.warm_up().warm(replicas.ring(), cold, table, one_row, kRowAndEnd);
  }
  replicas.behind().spawn(
      read_unbatched(replicas, std::move(request), {table, one_row, kRowAndEnd}, replicas.now(), {}));
}

Task<void> PeerReads::Batch::read_own_row_first(PeerReads& all, RowRequest request, PageCommand command,
                                                ShardId owner) {
  Replicas& replicas = all.replicas_;
  AwaitedRow own;
  replicas.context().replica.start_read(owner, command.table, command.range, own);
  co_await own.arrived.wait();
  if (own.fragments && replicas.view().is_current(*request.placement) && replicas.table(command.table))
    submit(all, std::move(request), command.table, command.range, own.fragments);
  else
    co_await read_unbatched(replicas, std::move(request), std::move(command), replicas.now(), {});
}

PeerReads::PeerReads(Replicas& replicas)
    : replicas_(replicas), batcher_(std::make_unique<Batcher<Batch>>(replicas.behind(), replicas)) {}
PeerReads::~PeerReads() = default;

bool PeerReads::fetch(const PlacementRef& placement, const TableId& table, const ReadRange& one_row, Consistency level,
                      RowWaiter& waiter) {
  const size_t expected_bytes = replicas_.load().expected_page_bytes(table, true);
  if (expected_bytes == 0 || expected_bytes > kSmallReadBytesMax) return false;
  Batch::submit(*this, {&waiter, placement, level}, table, one_row, std::nullopt);
  return true;
}

}  // namespace ringlet
