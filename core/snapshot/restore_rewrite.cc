// The file is created with its first fragment, and a partition is written with the first part of it that is kept.
#include "core/snapshot/restore_rewrite.h"

#include "core/snapshot/restore_until.h"

namespace ringlet {
namespace {

constexpr uint64_t kStepBytes = uint64_t{64} << 10, kFragmentCostBytes = 64;

class RestoredFileWriter {
 public:
  RestoredFileWriter(Disk& disk, const RewriteWork& work) : disk_(disk), work_(work) {}

  Status take(Fragment fragment) {
    if (fragment.kind == Fragment::Kind::partition) {
      prefix_ = fragment.prefix;
      has_partition_ = false;
      return fragment.deletion.none() ? Status{} : begin_partition(fragment.deletion);
    }
    if (fragment.kind != Fragment::Kind::marker && work_.target.renumbered) {
      row_.clear();
      append_renumbered_row(fragment.row, *work_.target.from, *work_.target.renumbered, row_);
      if (row_.empty()) return {};
      fragment.row = row_;
    }
    if (!has_partition_) TRY_STATUS(begin_partition({}));
    return writer_->add(fragment);
  }

  uint64_t bytes() const { return writer_ ? writer_->bytes() : 0; }

  Result<uint64_t> finish() {
    if (!writer_) return 0;
    TRY(const SstableStatistics statistics, writer_->finish());
    return statistics.file_bytes;
  }

 private:
  Status begin_partition(Deletion deletion) {
    if (!writer_) {
      TRY(writer_, SstableWriter::create(disk_, work_.target.to, work_.output));
    }
    has_partition_ = true;
    return writer_->add({.kind = Fragment::Kind::partition, .prefix = prefix_, .deletion = deletion});
  }

  Disk& disk_;
  const RewriteWork& work_;
  std::unique_ptr<SstableWriter> writer_;
  Bytes prefix_, row_;
  bool has_partition_ = false;
};

}  // namespace

Task<Result<uint64_t>> rewrite_for_restore(Disk& disk, std::unique_ptr<FragmentStream> source, RewriteWork work) {
  if (work.until) source = stream_until(std::move(source), *work.until);
  RestoredFileWriter writer(disk, work);
  for (uint64_t step_bytes = 0;;) {
    Fragment fragment;
    CO_TRY(const Step step, source->next(fragment));  // a file that is open for background access needs no load()
    if (step == Step::end) co_return writer.finish();
    if (step == Step::fragment) CO_TRY_STATUS(writer.take(fragment));
    step_bytes += kFragmentCostBytes + fragment.row.size();
    if (step_bytes < kStepBytes) continue;
    step_bytes = 0;
    CO_TRY_STATUS(co_await work.between_steps(writer.bytes()));
  }
}

}  // namespace ringlet
