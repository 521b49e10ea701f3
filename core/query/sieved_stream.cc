// A partition is announced only when the first of its fragments is passed on.
#include "core/query/sieved_stream.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/env/executor.h"
#include "core/env/request_context.h"
#include "core/env/task.h"
#include "core/storage/stream/fragment.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {
namespace {

// Work is counted in bytes of rows.
constexpr size_t kSieveWorkBetweenRests = 32u << 10, kListedRowWork = 64, kSingleFragmentWork = 192;
// Where files overlap in most partitions, lists are asked for less and less often.
constexpr size_t kListMissesFree = 4, kPartitionsBetweenListsMax = 32;

}  // namespace

Result<Step> SievedStream::next(Fragment& out) {
  if (held_) {
    out = *held_;
    held_.reset();
    return Step::fragment;
  }
  for (bool yields = false;;) {
    if (!sieve_.status()) return fail(sieve_.status().error());
    if (yields) return Step::fragment;
    if (work_ >= kSieveWorkBetweenRests) {
      is_resting_ = true;
      return Step::blocked;
    }
    if (at_ < list_.size()) {
      yields = sieve_list(out);
    } else if (!list_.empty()) {
      lister_->pass_rows(list_.size());
      TRY_STATUS(take_list());
    } else {
      TRY(const Step step, source_.next(out));
      if (step != Step::fragment) return step;
      TRY(yields, sieve_fragment(out));
    }
  }
}

Task<Status> SievedStream::load(const RequestContext& context) {
  work_ = 0;
  if (!std::exchange(is_resting_, false)) CO_TRY_STATUS(co_await source_.load(context));
  co_await Executor::current()->yield_if_due();
  co_return context.check();
}

void SievedStream::skip_partition() {
  held_.reset();
  if (list_.empty()) source_.skip_partition();
  while (at_ < list_.size() && !list_[at_].begins_partition) ++at_;
}

Result<bool> SievedStream::take_list() {
  list_ = {};
  at_ = 0;
  TRY(list_, lister_->list_rows(kind_));
  return !list_.empty();
}

bool SievedStream::sieve_list(Fragment& out) {
  while (at_ < list_.size() && work_ < kSieveWorkBetweenRests) {
    const ListedRow& listed = list_[at_++];
    if (listed.begins_partition) begin_partition();
    work_ += kListedRowWork;
    if (absorbs(listed.row)) {
      ++counts_.rows_from_lists;
      continue;
    }
    out = {.kind = Fragment::Kind::row, .prefix = listed.prefix, .position = listed.position, .row = listed.row};
    announce(listed.prefix, out);
    return true;
  }
  return false;
}

Result<bool> SievedStream::sieve_fragment(Fragment& out) {
  work_ += kSingleFragmentWork;
  if (out.kind != Fragment::Kind::partition) {
    passes_all_ |= out.kind != Fragment::Kind::row || out.is_offer;
    if (!passes_all_ && absorbs(out.row)) return false;
    announce(prefix_, out);
    return true;
  }
  if (partitions_until_list_ > 0) {
    --partitions_until_list_;
  } else if (lister_ != nullptr && out.deletion.none()) {
    TRY(const bool has_list, take_list());
    misses_ = has_list ? 0 : misses_ + 1;
    if (has_list) return false;
    if (misses_ > kListMissesFree) partitions_until_list_ = std::min(misses_, kPartitionsBetweenListsMax);
  }
  is_announced_ = passes_all_ = sieves_only_lists_ || !out.deletion.none();
  if (is_announced_) return true;
  begin_partition();
  prefix_ = out.prefix;
  return false;
}

bool SievedStream::absorbs(BytesView row) {
  work_ += row.size();
  const bool is_absorbed = sieve_.absorbs(row);
  counts_.rows += is_absorbed ? 1 : 0;
  return is_absorbed;
}

void SievedStream::begin_partition() {
  is_announced_ = false;
  ++counts_.partitions;
}

// Holds `out` back, and replaces it with its partition, if that is still due.
void SievedStream::announce(BytesView prefix, Fragment& out) {
  if (std::exchange(is_announced_, true)) return;
  --counts_.partitions;  // the reader counts it
  held_ = std::exchange(out, {.kind = Fragment::Kind::partition, .prefix = prefix});
}

}  // namespace ringlet
