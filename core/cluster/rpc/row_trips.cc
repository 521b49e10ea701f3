// A trip belongs to its two tasks: one asks the peer for as long as that takes, the other tells the waiters when its patience ends.
#include "core/cluster/rpc/row_trips.h"

#include <algorithm>

#include "core/base/planted.h"
#include "core/base/ring_limits.h"
#include "core/cluster/quorum_page.h"
#include "core/cluster/rpc/row_questions.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"

namespace ringlet {
namespace {

constexpr Duration kPatienceWithoutSpare = seconds(1);  // nobody else could be asked
constexpr uint32_t kRowAndEnd = 2;                      // a page of so many rows says that no further one follows

struct Route {
  std::optional<NodeIndex> peer;  // none: no trip can meet the level
  bool with_own_copy = false, has_spare = false;
};

// A peer of this data centre counts for every level.
Route choose_route(const Replicas& replicas, const Placement& placement, Token token, Consistency level) {
  Route route;
  const auto [owners, joining] = placement.replicas_of(token);
  for (const NodeIndex index : owners) {
    const RingNode& node = placement.ring().node(index);
    if (replicas.is_self(node))
      route.with_own_copy = true;
    else if (!route.peer && node.data_center == replicas.data_center() && !replicas.health().is_silent(node.id) &&
             !replicas.health().is_full(node.id))
      route.peer = index;
  }
  const bool is_local = level == Consistency::local_one || level == Consistency::local_quorum;
  const ReplicationFactors& factors = placement.factors();
  const uint32_t needed = replicas_needed(level, is_local ? factors.in(replicas.data_center()) : factors.total);
  if (level == Consistency::each_quorum || needed != (route.with_own_copy ? 2 : 1)) route.peer.reset();
  if (needed > 1 && !joining.empty()) route.peer.reset();  // a range that moves may need one answer more
  route.has_spare = owners.size() > needed;
  return route;
}

}  // namespace

struct RowTrips::Read {
  RowWaiter* waiter;
  PlacementRef placement;
  Consistency level;
  bool with_own_copy = false;
  size_t own_begin = 0, own_end = 0;  // in the trip's `own`
};

struct RowTrips::Trip {
  RingRef ring;
  NodeIndex peer;
  Instant began;
  Duration patience = kPatienceWithoutSpare;
  std::vector<Read> reads{};
  RowsAsked asked{};
  FragmentPage own{};
  std::optional<Result<RowsTold>> told{};
  Event answered{};
};

bool RowTrips::fetch(PlacementRef placement, const TableId& table, const ReadRange& one_row, Consistency level,
                     RowWaiter& waiter) {
  if (const size_t of_late = replicas_.load().expected_page_bytes(table, true);
      of_late == 0 || of_late > kSmallReadBytesMax)
    return false;
  Read read{&waiter, std::move(placement), level};
  if (!board(read, table, one_row))
    replicas_.behind().spawn(read_from_quorum(std::move(read), {table, one_row, kRowAndEnd},
                                              replicas_.now() + seconds(kPeerSecondsMax), {}));
  return true;
}

bool RowTrips::board(Read read, const TableId& table, const ReadRange& one_row) {
  const Token token = token_of_prefix(one_row.first_prefix);
  const Route route = choose_route(replicas_, *read.placement, token, read.level);
  if (!route.peer || is_data_set(table)) return false;  // of a data set, some owners may be left out
  if (route.with_own_copy && shards_.owner_of(token) != home_) return false;
  std::shared_ptr<Trip>& trip = boarding_[read.placement->ring().node(*route.peer).id];
  if (!trip || trip->ring != replicas_.ring() || trip->reads.size() == kTripRequestsMax) {
    trip = std::make_shared<Trip>(replicas_.ring(), *route.peer, replicas_.now());
    replicas_.behind().spawn(travel(trip));
  }
  read.with_own_copy = route.with_own_copy;
  read.own_begin = trip->own.bytes();
  if (route.with_own_copy && !read_row_at_once(shards_[home_].engine, table, one_row, trip->own)) return false;
  read.own_end = trip->own.bytes();
  if (route.has_spare)
    if (const auto patience =
            replicas_.peers().speculation().patience(replicas_.table(table)->options.speculative_retry))
      trip->patience = std::min(trip->patience, std::max(*patience, millis(1)));
  add_row_question(table, one_row, trip->asked.questions);
  trip->reads.push_back(std::move(read));
  return true;
}

Task<void> RowTrips::travel(std::shared_ptr<Trip> trip) {
  co_await Executor::current()->yield();
  const auto boarding = boarding_.find(trip->ring->node(trip->peer).id);
  if (boarding != boarding_.end() && boarding->second == trip) boarding_.erase(boarding);
  if (trip->reads.empty()) co_return;
  replicas_.behind().spawn(ask(trip));
  if (!trip->told) (void)co_await trip->answered.wait_until(replicas_.now() + trip->patience);
  tell(*trip, !trip->told);
}

Task<void> RowTrips::ask(std::shared_ptr<Trip> trip) {
  if (trip->ring != replicas_.ring()) {
    trip->told = fail(Errc::stale_ring, "the ring has changed");
  } else {
    const Instant sent = replicas_.now();
    trip->told = co_await replicas_.peers().call<RowsTold>(trip->ring->node(trip->peer),
                                                           encode_rows_asked(replicas_.view().known(), trip->asked),
                                                           trip->began + seconds(kPeerSecondsMax));
    if (trip->told->has_value()) replicas_.peers().record_read_latency(replicas_.now() - sent);
  }
  trip->answered.notify_all();
}

void RowTrips::tell(Trip& trip, bool was_slow) {
  std::array<std::optional<BytesView>, kTripRequestsMax> rows;
  if (trip.told && *trip.told)
    for (ByteReader in((*trip.told)->rows); !in.done();) {
      const uint8_t number = in.u8();
      rows[number] = in.sized_bytes();
    }
  ByteReader questions(trip.asked.questions);
  RowQuestion question;
  NodeSet slow;
  slow[trip.peer.raw] = was_slow;
  for (size_t i = 0; i < trip.reads.size(); ++i) {
    Read& read = trip.reads[i];
    MUST(question.read(questions));
    const BytesView own = trip.own.packed().substr(read.own_begin, read.own_end - read.own_begin);
    if (rows[i] && (!read.with_own_copy || *rows[i] == own || PLANTED(short_read_not_compared)))
      read.waiter->fetched(rows[i]);
    else
      replicas_.behind().spawn(read_from_quorum(std::move(read), {question.table, question.range, kRowAndEnd},
                                                trip.began + seconds(kPeerSecondsMax), slow));
  }
}

Task<void> RowTrips::read_from_quorum(Read read, PageCommand command, Instant deadline, NodeSet slow) {
  const RequestContext context = replicas_.context().request_until(deadline);
  const ReplicaNodes nodes = read.placement->replicas_of(token_of_prefix(command.range.first_prefix));
  auto page = co_await read_quorum_page(replicas_, read.placement, nodes, read.level, command, context, slow);
  if (page) replicas_.load().record_page(command.table, true, page->fragments.bytes());
  co_await Executor::current()->yield();
  if (page && !page->end && page->fragments.bytes() <= kSmallReadBytesMax)
    read.waiter->fetched(page->fragments.packed());
  else if (!page && page.error().code == Errc::timeout)
    read.waiter->timed_out(std::move(page).error());
  else
    read.waiter->fetched(std::nullopt);
}

}  // namespace ringlet
