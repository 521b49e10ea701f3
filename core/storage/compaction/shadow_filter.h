// Removes from one file's stream the data that newer writes elsewhere have deleted or overwritten. The newer writes, the witnesses, are
// only read. So a file can shrink without being merged with others, which needs no more space than what is left of that file.
//
// Always holds
//   - merged with the witnesses, the filtered stream gives readers the same rows as the unfiltered one
//   - partition and range tombstones pass unchanged, because other files and other replicas may still need them
#pragma once

#include <memory>
#include <optional>

#include "core/storage/stream/fragment.h"

namespace ringlet {

struct ShadowRule {
  bool is_counter = false;  // counter cells add up, so none overwrites another
  // Cells that have expired by then lose their values (CellView::is_stripped). nullopt: they stay as they are.
  std::optional<Seconds> strip_expired_at;
};

// Appends what is left of `row` under the `covering` deletion and beside `newer`, the witnesses' version of the row, which may be empty.
void remove_shadowed(BytesView row, BytesView newer, Deletion covering, const ShadowRule& rule, Bytes& out);

// Both streams run forward and never wait for the disk. Step::blocked from the result only asks the caller to yield. `bytes_seen`
// outlives the stream and grows by fragment_cost() of each fragment of `source`.
std::unique_ptr<FragmentStream> without_shadowed(std::unique_ptr<FragmentStream> source,
                                                 std::unique_ptr<FragmentStream> witnesses, const ShadowRule& rule,
                                                 uint64_t& bytes_seen);

// About the uncompressed size of a fragment in a file.
inline uint64_t fragment_cost(const Fragment& fragment) {
  constexpr uint64_t kOverhead = 8;
  switch (fragment.kind) {
    case Fragment::Kind::partition:
      return kOverhead + fragment.prefix.size();
    case Fragment::Kind::marker:
      return kOverhead + fragment.position.size();
    default:
      return kOverhead + fragment.position.size() + fragment.row.size();
  }
}

}  // namespace ringlet
