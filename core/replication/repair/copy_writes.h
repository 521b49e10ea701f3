// CopyWrites: rows of a page on their way to the replicas that lack them, for a read's repair, a repair, or a range that moves.
//
// A page of small rows has thousands of partitions. Only kCopyWritesAtOnce of them are under way at a time, so that clients' requests to
// the same peer find room. After the first error nothing further is sent.
#pragma once

#include "core/replication/replicas.h"

namespace ringlet {

class CopyWrites {
 public:
  CopyWrites(Replicas& replicas, Instant deadline, Traffic traffic)
      : replicas_(replicas), deadline_(deadline), traffic_(traffic) {}

  Task<void> send(const RingNode& to, std::vector<Mutation> mutations);  // `to` must outlive finish()
  Task<Status> finish();                                                 // the first error; await it before this goes

 private:
  struct Told;
  Task<void> write(const RingNode& to, Mutation mutation);

  Replicas& replicas_;
  const Instant deadline_;
  const Traffic traffic_;
  Status problem_;
  TaskGroup under_way_;
};

}  // namespace ringlet
