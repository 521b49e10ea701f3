// Writes are decided from the front of their partition's list, so each costs constant time after the lookup.
#include "core/time/arrival_order.h"

#include <algorithm>

#include "core/base/must.h"

namespace ringlet {

ArrivalOrder::Write::Write(ArrivalOrder& order, Token token)
    : partitions_(order.partitions_), partition_(partitions_->try_emplace(token).first) {
  Partition& partition = partition_->second;
  ++partition.writes;
  entry_ = partition.undecided.insert(partition.undecided.end(), this);
}

ArrivalOrder::Write::~Write() {
  Partition& partition = partition_->second;
  if (!is_decided_) partition.undecided.erase(entry_);
  if (--partition.writes == 0) partitions_->erase(partition_);
}

void ArrivalOrder::Write::needs(Timestamp at) {
  if (!is_decided_) at_ = std::max(at_, at);
}

Timestamp ArrivalOrder::Write::decide() {
  Partition& partition = partition_->second;
  while (!is_decided_) {
    MUST(!partition.undecided.empty());
    Write& first = *partition.undecided.front();
    partition.undecided.pop_front();
    first.needs(at_);
    if (partition.raised_to != kNoTimestamp) first.needs(Timestamp{partition.raised_to.raw + 1});
    partition.raised_to = first.at_;
    first.is_decided_ = true;
  }
  return at_;
}

}  // namespace ringlet
