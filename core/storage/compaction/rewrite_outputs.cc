// Files take their ids in order, so the next file to finish has the id at the number of finished files.
#include "core/storage/compaction/rewrite_outputs.h"

#include <tuple>
#include <utility>

#include "core/base/must.h"
#include "core/storage/stream/row_run.h"

namespace ringlet {

RewriteOutputs::RewriteOutputs(Disk& disk, TableRef table, SstableOptions options, std::vector<FileId> ids)
    : disk_(disk), table_(std::move(table)), options_(std::move(options)), ids_(std::move(ids)) {}

RewriteOutputs::~RewriteOutputs() {
  for (const CompactionOutput& output : finished_) std::ignore = disk_.remove(sstable_path(table_->id, output.id));
}

Status RewriteOutputs::open() {
  MUST(can_open() && !open_);
  options_.id = ids_[next_id_++];
  TRY(open_, SstableWriter::create(disk_, table_, options_));
  return {};
}

Status RewriteOutputs::add_run(const RowRun& run, std::vector<FileId>* damaged) {
  Status written = writer()->add_run(run);
  if (!written && written.error().code == Errc::corrupt && damaged != nullptr) damaged->push_back(run.file);
  return written;
}

Status RewriteOutputs::close() {
  if (!open_) return {};
  if (closed_) TRY_STATUS(finish_closed_now());  // a step cannot end between large rows
  closed_ = std::move(open_);
  return {};
}

Task<Status> RewriteOutputs::finish_closed(CompactionPause& pause) {
  if (!closed_) co_return Status{};
  for (bool more = true; more;) {
    CO_TRY_STATUS(pause.going_on());
    CO_TRY(ByteSemaphore::Permit permit, co_await pause.admit_step());
    CO_TRY(more, closed_->prove_some());
    permit.release();
    if (more) co_await pause.wait(Instant{});
  }
  co_return finish_closed_now();
}

Status RewriteOutputs::finish_closed_now() {
  TRY(SstableStatistics statistics, closed_->finish());
  closed_.reset();
  finished_bytes_ += statistics.file_bytes;
  finished_.push_back({ids_[finished_.size()], std::move(statistics)});
  return {};
}

uint64_t RewriteOutputs::bytes() const {
  return finished_bytes_ + (closed_ ? closed_->bytes() : 0) + (open_ ? open_->bytes() : 0);
}

std::vector<CompactionOutput> RewriteOutputs::take() {
  MUST(!open_ && !closed_);
  return std::exchange(finished_, {});
}

}  // namespace ringlet
