// Journal: keeps the ledger in metadata.db as a list of pages, so that a change costs one small write.
//
// The setting "alerts" holds a generation as a vint. "alerts/G/N" holds the generation and its Nth page, where G is its lowest bit.
// When the list has grown long, the whole ledger is written as the next generation, which counts only once it is complete.
#pragma once

#include "core/features/alerts/ledger.h"
#include "core/storage/metadata/local_store.h"

namespace ringlet::alerts {

class Journal {
 public:
  Journal(LocalStore& local, Ledger& ledger) : local_(local), ledger_(ledger) {}

  Task<Status> load();   // into a ledger that is configured and empty. Without it, store() replaces what is there
  Task<Status> store();  // one call at a time
  uint64_t stored_revision() const { return end_.revision; }

 private:
  struct End {
    uint64_t generation = 0;  // 0: not known
    uint64_t pages = 0, bytes = 0, revision = 0;
    std::string next_name() const;
  };
  Task<Result<uint64_t>> stored_generation();

  LocalStore& local_;
  Ledger& ledger_;
  End end_;
};

}  // namespace ringlet::alerts
