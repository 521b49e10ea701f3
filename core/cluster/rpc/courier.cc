// A trip is filled at home, serve()d on the owner's thread, and tell()s its waiters at home again. Its storage is used again.
#include "core/cluster/rpc/courier.h"

#include <array>

#include "core/base/limits.h"
#include "core/cluster/replica.h"
#include "core/cluster/rpc/row_questions.h"

namespace ringlet {
namespace {

constexpr size_t kSpareTripsMax = 8, kKeptBytesEach = 512;
constexpr Duration kAloneWithin = seconds(10);

}  // namespace

struct Courier::Reads {
  size_t count = 0;
  std::array<RowWaiter*, kTripRequestsMax> waiters;
  Bytes questions;
  struct Answer {
    uint32_t end;  // in `fragments`
    bool is_whole;
  };
  std::array<Answer, kTripRequestsMax> answers;
  FragmentPage fragments;
  RowQuestion question;

  Task<void> serve(Shard& shard) {
    ByteReader in(questions);
    for (size_t i = 0; i < count; ++i) {
      MUST(question.read(in));
      const bool is_whole = read_row_at_once(shard.engine, question.table, question.range, fragments);
      answers[i] = {static_cast<uint32_t>(fragments.bytes()), is_whole};
    }
    co_return;
  }

  void tell(Courier&) {
    for (size_t i = 0, begin = 0; i < count; begin = answers[i++].end)
      waiters[i]->fetched(answers[i].is_whole ? std::optional(fragments.packed().substr(begin, answers[i].end - begin))
                                              : std::nullopt);
    if (questions.size() + fragments.bytes() > kTripRequestsMax * kKeptBytesEach) {
      (void)std::exchange(questions, {});
      (void)std::exchange(fragments, {});
    }
    questions.clear();
    fragments.clear();
  }
};

struct Courier::Writes {
  struct Write final : WriteWaiter {
    Mutation mutation;
    WriteWaiter* waiter = nullptr;
    TaskGroup* entered = nullptr;  // null: the engine has not taken the write
    Status outcome;
    void written(const Status& status) override {
      outcome = status;
      entered->leave();
    }
  };
  size_t count = 0;
  std::vector<Write> writes;

  Task<void> serve(Shard& shard) {
    TaskGroup entered;
    for (Write& write : std::span(writes).first(count)) {
      shard.order.place(write.mutation);
      write.entered = &entered;
      entered.enter();
      if (!shard.engine.enter(write.mutation, write)) std::exchange(write.entered, nullptr)->leave();
    }
    co_await entered.join();
  }

  void tell(Courier& courier) {
    for (Write& write : std::span(writes).first(count)) {
      if (write.entered != nullptr)
        write.waiter->written(write.outcome);
      else
        courier.under_way_.spawn(courier.write_alone(std::exchange(write.mutation, {}), *write.waiter));
      if (write.mutation.bytes() > kKeptBytesEach) (void)std::exchange(write.mutation, {});
    }
  }
};

Courier::Courier(const Clock& clock, Shards& shards) : clock_(clock), shards_(shards) {
  reads_.boarding.resize(shards.count());
  writes_.boarding.resize(shards.count());
}

Courier::~Courier() = default;

template <class Trip>
Trip& Courier::board(Trips<Trip>& trips, ShardId owner) {
  std::unique_ptr<Trip>& boarding = trips.boarding[owner.raw];
  if (boarding && boarding->count < kTripRequestsMax) return *boarding;
  if (boarding) under_way_.spawn(travel(trips, owner, std::move(boarding)));
  if (trips.spare.empty()) trips.spare.push_back(std::make_unique<Trip>());
  boarding = std::move(trips.spare.back());
  trips.spare.pop_back();
  if (!std::exchange(departs_after_turn_, true)) under_way_.spawn(depart_after_turn());
  return *boarding;
}

template <class Trip>
void Courier::depart(Trips<Trip>& trips) {
  for (uint16_t owner = 0; owner < shards_.count(); ++owner)
    if (trips.boarding[owner]) under_way_.spawn(travel(trips, ShardId{owner}, std::move(trips.boarding[owner])));
}

Task<void> Courier::depart_after_turn() {
  co_await Executor::current()->yield();
  departs_after_turn_ = false;
  depart(reads_);
  depart(writes_);
}

void Courier::send_writes() {
  if (departs_after_turn_) depart(writes_);
}

template <class Trip>
Task<void> Courier::travel(Trips<Trip>& trips, ShardId owner, std::unique_ptr<Trip> trip) {
  Executor& home = *Executor::current();
  co_await shards_[owner].executor.hop();
  co_await trip->serve(shards_[owner]);
  co_await home.hop();
  trip->tell(*this);
  trip->count = 0;
  if (trips.spare.size() < kSpareTripsMax) trips.spare.push_back(std::move(trip));
}

void Courier::fetch(ShardId owner, const TableId& table, const ReadRange& one_row, RowWaiter& waiter) {
  Reads& trip = board(reads_, owner);
  trip.waiters[trip.count++] = &waiter;
  add_row_question(table, one_row, trip.questions);
}

void Courier::write(ShardId owner, const Mutation& mutation, WriteWaiter& waiter) {
  Writes& trip = board(writes_, owner);
  if (trip.count == trip.writes.size()) trip.writes.emplace_back();
  Writes::Write& write = trip.writes[trip.count++];
  write.mutation = mutation;
  write.waiter = &waiter;
}

Task<void> Courier::write_alone(Mutation mutation, WriteWaiter& waiter) {
  RequestContext context{clock_};
  context.deadline = clock_.now() + kAloneWithin;
  mutation.stamped_by = StampedBy::statement;  // the owner has given the write its place
  Replica own(shards_);
  waiter.written(co_await own.write(std::move(mutation), context, false));
}

}  // namespace ringlet
