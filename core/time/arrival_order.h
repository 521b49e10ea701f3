// ArrivalOrder: raises writes above a replica's timestamp that is in the coordinator's future, which no translation can reach. Pure.
//
// Always holds, for the writes to one partition that are in flight together on one shard
//   - the raised ones get timestamps in the order of their arrival
//   - once a write is raised, every later one is raised too
// Nothing is remembered of a partition without such writes, because its replicas then report the raised timestamps themselves.
#pragma once

#include <list>
#include <map>
#include <memory>

#include "core/base/types.h"

namespace ringlet {

class ArrivalOrder {
 public:
  class Write;

 private:
  struct Partition {
    std::list<Write*> undecided;  // the earliest first
    Timestamp raised_to = kNoTimestamp;
    size_t writes = 0;  // including those that are decided
  };
  using Partitions = std::map<Token, Partition>;
  const std::shared_ptr<Partitions> partitions_ =
      std::make_shared<Partitions>();  // a write may outlive its coordinator
};

class ArrivalOrder::Write {
 public:
  Write(ArrivalOrder& order, Token token);
  Write(const Write&) = delete;
  ~Write();

  void needs(Timestamp at);  // has no effect after the decision
  // Call when the consistency level is met. Returns the write's least timestamp, or kNoTimestamp. It decides the earlier writes too, because
  // its replicas have seen whatever was acknowledged before those began.
  Timestamp decide();

 private:
  const std::shared_ptr<Partitions> partitions_;
  const Partitions::iterator partition_;
  std::list<Write*>::iterator entry_;  // until it is decided
  Timestamp at_ = kNoTimestamp;
  bool is_decided_ = false;
};

}  // namespace ringlet
