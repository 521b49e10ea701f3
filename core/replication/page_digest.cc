// Hashes what counts of each fragment, one after the other; a partition only once something in it does.
#include "core/replication/page_digest.h"

#include "core/base/checksum.h"
#include "core/base/planted.h"
#include "core/data/reconcile.h"
#include "core/env/executor.h"
#include "core/replication/borrowed_stream.h"
#include "core/replication/page_merge.h"
#include "core/storage/compaction/tombstone_gc.h"
#include "core/storage/stream/merge_stream.h"

namespace ringlet {
namespace {

class Digest {
 public:
  Digest(const Table& table, Seconds now) : table_(table), rule_{now, gc_before(table, now), Timestamp{INT64_MAX}} {}

  void add(Fragment fragment) {
    fragment.deletion = kept(fragment.deletion);
    fragment.before = kept(fragment.before);
    fragment.after = kept(fragment.after);
    switch (fragment.kind) {
      case Fragment::Kind::partition:
        partition_ = fragment.prefix;
        if (!fragment.deletion.none()) count(fragment);
        return;
      case Fragment::Kind::marker:
        if (fragment.before != fragment.after) count(fragment);
        return;
      case Fragment::Kind::static_row:
      case Fragment::Kind::row:
        if (fragment.row.size() >= kLargeRowBytes && !may_be_purged(fragment.row, table_)) return count(fragment);
        row_.clear();
        purge_row(fragment.row, table_, rule_, row_);
        if (PLANTED(digest_without_a_column)) leave_out_a_column();
        fragment.row = row_;
        if (!row_.empty()) count(fragment);
    }
  }
  void add(const ReadPosition& end) { hash_ = hash64(end.row.value_or(""), hash64(end.prefix, hash_)); }
  uint64_t result() const { return hash_; }

 private:
  void leave_out_a_column() {
    const HiddenColumn hidden{table_.regulars.back().id, Timestamp{INT64_MAX}};
    const Bytes whole = std::exchange(row_, {});
    if (!hide_columns(whole, {&hidden, 1}, row_)) row_ = whole;
  }
  Deletion kept(const Deletion& deletion) const { return purgeable(deletion, rule_) ? Deletion{} : deletion; }
  void count(const Fragment& fragment) {
    if (!partition_.empty()) hash_ = hash64(std::exchange(partition_, {}), hash_);
    packed_.clear();
    packed_.add(fragment);
    hash_ = hash64(packed_.packed(), hash_);
    if (packed_.bytes() < kLargeRowBytes) return;
    (void)std::exchange(packed_, {});
    Bytes().swap(row_);
  }

  const Table& table_;
  const PurgeRule rule_;
  Bytes partition_;  // until something in it counts
  Bytes row_;
  FragmentPage packed_;
  uint64_t hash_ = 0;
};

}  // namespace

Task<Result<uint64_t>> digest_of_all(FragmentStream& stream, const Table& table, Seconds now,
                                     const RequestContext& context) {
  Digest digest(table, now);
  const auto applied = apply_own_deletions(std::make_unique<BorrowedStream>(stream), false);
  constexpr uint64_t kFragmentsBetweenChecks = 64;
  Fragment fragment;
  for (uint64_t steps = 1;; ++steps) {
    if (steps % kFragmentsBetweenChecks == 0) {  // a stream never waits for rows that are in the page cache
      CO_TRY_STATUS(context.check());
      co_await Executor::current()->yield_if_due();
    }
    CO_TRY(const Step step, applied->next(fragment));
    if (step == Step::end) co_return digest.result();
    if (step == Step::fragment)
      digest.add(fragment);
    else
      CO_TRY_STATUS(co_await applied->load(context));
  }
}

uint64_t digest_of(const ReplicaPage& page, const Table& table, Seconds now, bool reversed) {
  Digest digest(table, now);
  std::unique_ptr<FragmentStream> stream = std::make_unique<PageStream>(page.fragments);
  if (may_hide_rows(page.fragments)) stream = apply_own_deletions(std::move(stream), reversed);
  for (Fragment fragment;;) {
    const auto step = stream->next(fragment);
    MUST(step.has_value());  // pages were checked when they came
    if (*step == Step::end) break;
    if (*step == Step::fragment) digest.add(fragment);
  }
  if (page.end) digest.add(*page.end);
  return digest.result();
}

}  // namespace ringlet
