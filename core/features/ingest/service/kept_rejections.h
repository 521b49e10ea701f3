// KeptRejections: keeps the node's RejectionLog in metadata.db, from format version 3 on. On shard 0's executor.
//
// Always holds
//   - the first rejection after a quiet hour is stored within seconds. The pauses then grow to an hour, which spares the flash
//   - a shutdown stores the rest, and no writer waits for any of this
#pragma once

#include "core/env/periodic_task.h"
#include "core/features/ingest/rejection_log.h"

namespace ringlet {
class Node;
}

namespace ringlet::ingest {

class KeptRejections final : public PeriodicService {
 public:
  explicit KeptRejections(Node& node);

  void add(RejectedInput input);
  Task<void> load();  // adds those of earlier runs to log(), once
  const RejectionLog& log() const { return log_; }

  Task<Status> join() override;

 private:
  Task<void> run() override;

  Node& node_;
  RejectionLog log_;
  bool is_loaded_ = false, has_unstored_ = false;
  Duration pause_;  // from a rejection until it is stored
  Instant last_added_ = {};
};

}  // namespace ringlet::ingest
