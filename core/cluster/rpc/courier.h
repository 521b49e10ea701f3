// Courier: the short way to another shard of this node. Most drivers know nothing of shards, so most of their requests arrive at a shard that
// does not own the partition. All reads of one row that one turn of the loop has for an owner make one trip there and back, and all plain
// writes another: no coroutine, no allocation and no wake for each.
//
// Always holds
//   - each waiter is told once, on the home shard, and never before the call returns
//   - a trip waits for nothing but the log: a read that needs the disk comes back without a row, a write that has to wait goes again alone
// The home shard's executor only. Whoever waits bounds how much is under way; the courier goes when nobody waits.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "core/env/task_group.h"
#include "core/shard/shard.h"

namespace ringlet {

class RowWaiter {
 public:
  // The read's fragments, packed (fragment_page.h), valid during the call. nullopt: not in memory, or more than kSmallReadBytesMax.
  virtual void fetched(std::optional<BytesView> fragments) = 0;
  virtual void timed_out(Error) {
    fetched(std::nullopt);
  }  // instead of fetched(): the request's time went by while other nodes were asked

 protected:
  ~RowWaiter() = default;
};

class Courier {
 public:
  Courier(const Clock& clock, Shards& shards);
  ~Courier();

  void fetch(ShardId owner, const TableId& table, const ReadRange& one_row, RowWaiter& waiter);
  void write(ShardId owner, const Mutation& mutation, WriteWaiter& waiter);
  void send_writes();  // now, not at the end of the turn: what goes to an owner by another way must not overtake them

 private:
  struct Reads;
  struct Writes;
  template <class Trip>
  struct Trips {
    std::vector<std::unique_ptr<Trip>> boarding;  // by owner; null: none
    std::vector<std::unique_ptr<Trip>> spare;
  };
  template <class Trip>
  Trip& board(Trips<Trip>& trips, ShardId owner);
  template <class Trip>
  Task<void> travel(Trips<Trip>& trips, ShardId owner, std::unique_ptr<Trip> trip);
  template <class Trip>
  void depart(Trips<Trip>& trips);
  Task<void> depart_after_turn();
  Task<void> write_alone(Mutation mutation, WriteWaiter& waiter);

  const Clock& clock_;
  Shards& shards_;
  Trips<Reads> reads_;
  Trips<Writes> writes_;
  bool departs_after_turn_ = false;
  TaskGroup under_way_;
};

}  // namespace ringlet
