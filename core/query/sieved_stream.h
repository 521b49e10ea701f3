// SievedStream: a read without the rows that a RowSieve absorbs, and without the partitions of which nothing else is left. It takes lists
// of rows from its source (core/storage/stream/shortcut_stream.h), and single fragments where there is none.
//
// Always holds
//   - the sieve gets a row only after the reader has dealt with all earlier ones
//   - from a partition's tombstone, static row or first range marker on, all of it is passed through
//   - next() is `blocked` after some microseconds of absorbing, and load() then lets other work run
#pragma once

#include <cstddef>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/data/schema.h"
#include "core/env/request_context.h"
#include "core/env/task.h"
#include "core/query/row_sieve.h"
#include "core/query/select_steps.h"
#include "core/storage/stream/fragment.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {

class SievedStream final : public FragmentStream {
 public:
  // Adds the rows and partitions that it leaves out to `counts`. With `wants_runs`, the reader folds runs of rows, which is cheaper still.
  SievedStream(FragmentStream& source, const Table& table, RowSieve& sieve, SelectCounts& counts, bool wants_runs)
      : source_(source),
        lister_(ShortcutStream::of(source)),
        kind_(table.has_clustering() ? PartitionRows::many : PartitionRows::one),
        sieve_(sieve),
        counts_(counts),
        sieves_only_lists_(wants_runs && table.has_clustering()) {}

  Result<Step> next(Fragment& out) override;
  Task<Status> load(const RequestContext& context) override;
  void skip_partition() override;
  bool take_run(const RunRequest& request, RowRun& run) override {
    return list_.empty() && source_.take_run(request, run);
  }

 private:
  Result<bool> take_list();
  bool sieve_list(Fragment& out);
  Result<bool> sieve_fragment(Fragment& out);
  bool absorbs(BytesView row);
  void begin_partition();
  void announce(BytesView prefix, Fragment& out);

  FragmentStream& source_;
  ShortcutStream* const lister_;  // the same stream, or null
  const PartitionRows kind_;
  RowSieve& sieve_;
  SelectCounts& counts_;
  const bool sieves_only_lists_;
  RowList list_;
  size_t at_ = 0;  // in list_
  size_t misses_ = 0, partitions_until_list_ = 0;
  size_t work_ = 0;               // since the last rest
  Bytes prefix_;                  // of the current partition, outside a list
  std::optional<Fragment> held_;  // while its partition is announced
  bool is_announced_ = false, passes_all_ = false, is_resting_ = false;
};

}  // namespace ringlet
