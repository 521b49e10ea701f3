// Runs one merge, and the verification of files, in steps of 64 KiB of data. Between steps it may be cancelled, slowed
// or moved to another thread; a merge that does not finish removes its outputs.
#include "core/storage/compaction/compaction_run.h"

#include <algorithm>
#include <optional>

#include "core/base/must.h"
#include "core/base/planted.h"
#include "core/data/keys.h"
#include "core/data/reconcile.h"
#include "core/data/timestamps.h"
#include "core/storage/compaction/compaction_input.h"
#include "core/storage/compaction/compaction_levels.h"
#include "core/storage/compaction/compaction_pause.h"
#include "core/storage/compaction/rewrite_outputs.h"
#include "core/storage/memtable/memtable.h"
#include "core/storage/metadata/disk_reserve.h"
#include "core/storage/sstable/large_blocks.h"
#include "core/storage/sstable/sstable_salvage.h"
#include "core/storage/sstable/write_attempts.h"
#include "core/storage/stream/merge_stream.h"
#include "core/storage/stream/row_run.h"

namespace ringlet {
namespace {

constexpr uint64_t kStepBytes = 64u << 10;        // between looks at the clock, the budget and the cancel flag
constexpr uint32_t kRowsBetweenRunRequests = 16;  // after a request that was declined

class Merge {
 public:
  Merge(Disk& disk, const Clock& clock, CompactionWork work)
      : disk_(disk),
        clock_(clock),
        work_(std::move(work)),
        pause_(clock,
               {work_.budget, work_.cancelled, work_.threads, work_.small, work_.large_rows, work_.largest_row_bytes}),
        outputs_(disk, work_.table, work_.output, work_.output_ids) {
    if (work_.budget != nullptr) work_.budget->begin(work_.small);
  }
  Merge(const Merge&) = delete;

  ~Merge() {
    if (work_.budget != nullptr) work_.budget->end(work_.small);
  }

  Task<Result<CompactionResult>> run() {
    CO_TRY_STATUS(open());
    const RequestContext context{clock_};
    for (bool more = true; more;) {
      CO_TRY_STATUS(pause_.going_on());
      if (work_.reserve != nullptr && work_.reserve->full()) co_return fail(work_.reserve->refusal());
      CO_TRY(ByteSemaphore::Permit permit, co_await pause_.admit_step());
      CO_TRY(more, step());
      permit.release();
      // The shadow filter blocks after many removed rows, and a merge asks a blocked source again only after load().
      if (more && work_.shadows != nullptr) CO_TRY_STATUS(co_await merged_->load(context));
      if (outputs_.bytes() > work_.output_bytes_max)
        co_return fail(Errc::no_space,
                       "the disk is full and has no room for the output of a compaction: free some space first");
      CO_TRY_STATUS(co_await outputs_.finish_closed(pause_));
      co_await pause_.wait(pace());
    }
    merged_.reset();
    CO_TRY_STATUS(outputs_.close());
    CO_TRY_STATUS(co_await outputs_.finish_closed(pause_));
    if (work_.only_measure && cost_seen_ > 0)
      result_.kept_share = static_cast<double>(cost_kept_) / static_cast<double>(cost_seen_);
    result_.bytes_written = outputs_.bytes();
    result_.outputs = outputs_.take();
    co_return std::move(result_);
  }

 private:
  Status open() {
    if (work_.salvage != nullptr) return open_damaged();
    TRY(CompactionInputs inputs, open_inputs(disk_, work_.table->id, work_.inputs, everything_, work_.damaged));
    result_.bytes_read = inputs.file_bytes;
    data_bytes_ = inputs.data_bytes;
    if (work_.progress != nullptr) work_.progress->bytes_total = data_bytes_;
    if (work_.shadows != nullptr) TRY_STATUS(filter_shadowed(inputs.runs));
    // A single run, too, must have its deletions applied to its rows before any deletion is purged.
    if (inputs.runs.size() == 1)
      merged_ = apply_own_deletions(std::move(inputs.runs.front()), false);
    else
      merged_ = merge_streams(std::move(inputs.runs), false);
    return {};
  }

  Status filter_shadowed(std::vector<std::unique_ptr<FragmentStream>>& runs) {
    MUST(runs.size() == 1);
    TRY(CompactionInputs witnesses,
        open_inputs(disk_, work_.table->id, work_.shadows->files, everything_, work_.damaged));
    for (const auto& memtable : work_.shadows->memtables)
      if (auto stream = memtable->stream(everything_, Sequence{UINT64_MAX}))
        witnesses.runs.push_back(std::move(stream));
    runs.front() = without_shadowed(std::move(runs.front()), merge_streams(std::move(witnesses.runs), false),
                                    work_.shadows->rule, cost_seen_);
    return {};
  }

  Status open_damaged() {
    MUST(work_.inputs.size() == 1);
    const FileId id = work_.inputs[0];
    const std::string path = work_.salvage_from.empty() ? sstable_path(work_.table->id, id) : work_.salvage_from;
    std::vector<Uuid> made_by = work_.salvage_made_by;
    made_by.push_back(work_.output.manifest);
    *work_.salvage = {};  // an earlier attempt has counted too
    TRY(Salvage salvage, open_salvage(disk_, path, id, made_by, *work_.salvage));
    merged_ = std::move(salvage.stream);
    if (!salvage.reader) return {};
    result_.bytes_read = salvage.reader->statistics().file_bytes;
    data_bytes_ = salvage.reader->statistics().data_bytes;
    if (work_.progress != nullptr) work_.progress->bytes_total = data_bytes_;
    return {};
  }

  // A stretch of fragments. False: that was the last.
  Result<bool> step() {
    Fragment fragment;
    for (uint64_t bytes = 0; (bytes < kStepBytes && !outputs_.has_closed()) || fragment.row.size() >= kLargeRowBytes;) {
      TRY(const Step step, merged_->next(fragment));
      if (step == Step::end) return false;
      if (step == Step::blocked) break;  // others get their turn: background streams never wait for the medium
      uint64_t cost = fragment.position.size() + fragment.row.size() + 8;
      RowRun run;
      const bool begins_run = fragment.kind == Fragment::Kind::row && take_run(run);
      if (begins_run) cost *= run.end - run.begin;
      bytes += cost;
      data_done_ += cost;
      TRY_STATUS(begins_run ? write_run(run) : take(fragment));
      if (kept_row_.capacity() >= kLargeRowBytes) Bytes().swap(kept_row_);
    }
    return true;
  }

  // The row that was just yielded and those after it in its column block, if the merge would change none of them.
  bool take_run(RowRun& run) {
    if (work_.only_measure || work_.timestamps_most) return false;
    if (rows_until_request_ > 0) {
      --rows_until_request_;
      return false;
    }
    if (!merged_->take_run({.now = work_.now, .hidden = dropped_}, run)) {
      rows_until_request_ = kRowsBetweenRunRequests;
      return false;
    }
    MUST(run.begin > 0);
    --run.begin;  // a run's conditions hold for its whole block
    return true;
  }

  Status write_run(const RowRun& run) {
    if (!announced_) TRY_STATUS(announce());
    return outputs_.add_run(run, work_.damaged);
  }

  Status take(Fragment fragment) {
    switch (fragment.kind) {
      case Fragment::Kind::partition:
        return begin_partition(fragment);
      case Fragment::Kind::marker:
        forget(fragment.before);
        forget(fragment.after);
        return fragment.before == fragment.after ? Status{} : write(fragment);
      default:
        if (!work_.timestamps_most && !fragment.row.empty() && !may_be_purged(fragment.row, *work_.table))
          return write(fragment);
        if (fragment.row.size() >= kLargeBlockBytes) kept_row_.reserve(fragment.row.size());
        kept_row_.clear();
        purge_row(fragment.row, *work_.table, rule_, kept_row_);
        if (work_.timestamps_most && !kept_row_.empty()) {
          Bytes lower;
          lower_timestamps(kept_row_, *work_.timestamps_most, lower);
          kept_row_.swap(lower);
        }
        fragment.row = kept_row_;
        return kept_row_.empty() ? Status{} : write(fragment);
    }
  }

  // Files are cut between partitions only, and only where parts of the ring meet.
  Status begin_partition(Fragment& fragment) {
    const Token token = token_of_prefix(fragment.prefix);
    if (!is_kept(token)) {
      merged_->skip_partition();
      return {};
    }
    const uint32_t part = part_at(token, work_.parts);
    if (std::exchange(part_, part) != part) TRY_STATUS(outputs_.close());
    rule_ = {work_.now, work_.gc_before, oldest_elsewhere(fragment.prefix)};
    forget(fragment.deletion);
    prefix_ = fragment.prefix;
    deletion_ = fragment.deletion;
    announced_ = false;
    rows_until_request_ = 0;
    return deletion_.none() ? Status{} : announce();
  }

  bool is_kept(Token token) const {
    const auto holds = [token](const TokenSpan& span) { return span.first <= token && token <= span.last; };
    if (work_.keep && PLANTED(cleanup_keeps_first_range)) return holds(work_.keep->front());
    return !work_.keep || std::ranges::any_of(*work_.keep, holds);
  }

  Timestamp oldest_elsewhere(BytesView prefix) const {
    Timestamp oldest = work_.purge_below;
    for (const Elsewhere& other : work_.elsewhere) {
      if (prefix >= other.first_prefix && prefix <= other.last_prefix) oldest = std::min(oldest, other.min_timestamp);
    }
    return oldest;
  }

  void forget(Deletion& deletion) const {
    if (!deletion.none() && purgeable(deletion, rule_)) deletion = {};
    if (!deletion.none() && work_.timestamps_most) deletion = lowered(deletion, *work_.timestamps_most);
  }

  // Adds the partition itself to the output. Called with the first part of the partition that is kept.
  Status announce() {
    announced_ = true;
    if (outputs_.writer() == nullptr && !work_.only_measure) TRY_STATUS(outputs_.open());
    return add({.kind = Fragment::Kind::partition, .prefix = prefix_, .deletion = deletion_});
  }

  Status write(const Fragment& fragment) {
    if (!announced_) TRY_STATUS(announce());
    return add(fragment);
  }

  Status add(const Fragment& fragment) {
    if (!work_.only_measure) return outputs_.writer()->add(fragment);
    cost_kept_ += fragment_cost(fragment);
    return {};
  }

  // What was read and written since the last step, charged to the budget.
  Instant pace() {
    const double compressed =
        data_bytes_ == 0 ? 1.0 : static_cast<double>(result_.bytes_read) / static_cast<double>(data_bytes_);
    const uint64_t written = outputs_.bytes();
    const auto moved = static_cast<uint64_t>(static_cast<double>(data_done_) * compressed) + written;
    if (work_.progress != nullptr) {
      work_.progress->bytes_done = std::min(data_done_, data_bytes_);
      work_.progress->bytes_written = written;
    }
    const uint64_t charged = std::exchange(charged_, std::max(charged_, moved));
    return work_.budget == nullptr ? Instant{} : work_.budget->take(charged_ - charged, clock_.now());
  }

  Disk& disk_;
  const Clock& clock_;
  CompactionWork work_;
  CompactionPause pause_;
  RewriteOutputs outputs_;
  const ReadRange everything_;
  const std::vector<HiddenColumn> dropped_ = hidden_columns(*work_.table);
  uint32_t rows_until_request_ = 0;
  std::unique_ptr<FragmentStream> merged_;
  uint32_t part_ = 0;  // of the ring, that the current output lies in
  PurgeRule rule_{};
  Bytes prefix_, kept_row_;
  Deletion deletion_;
  bool announced_ = false;
  uint64_t data_bytes_ = 0, data_done_ = 0, charged_ = 0;
  uint64_t cost_seen_ = 0, cost_kept_ = 0;  // fragment_cost() before the filter, and of what would be written
  CompactionResult result_;
};

struct FileCheckWork {
  Disk& disk;
  const Clock& clock;
  const VerifyWork& work;
  CompactionPause& pause;
};

Task<Status> check_file(FileCheckWork on, FileId id) {
  CO_TRY(const auto reader, SstableReader::open(on.disk, on.work.table, id, SstableAccess::background, nullptr));
  CO_TRY(const auto check, reader->check());
  uint64_t counted = 0;
  for (bool more = true; more;) {
    CO_TRY_STATUS(on.pause.going_on());
    while (more && check->bytes_done() - counted < kStepBytes) {
      CO_TRY(more, check->step());
    }
    const uint64_t moved = check->bytes_done() - std::exchange(counted, check->bytes_done());
    if (on.work.progress != nullptr) on.work.progress->bytes_done += moved;
    const Instant when = on.work.budget == nullptr ? Instant{} : on.work.budget->take(moved, on.clock.now());
    co_await on.pause.wait(when);
  }
  co_return Status{};
}

}  // namespace

Task<Result<std::vector<std::pair<FileId, Error>>>> run_verify(Disk& disk, const Clock& clock, VerifyWork work) {
  std::vector<std::pair<FileId, Error>> damage;
  CompactionPause pause(clock, {work.budget, work.cancelled, work.threads, false});
  const FileCheckWork on{disk, clock, work, pause};
  for (const FileId id : work.files) {
    const Status checked = co_await check_file(on, id);
    if (checked) continue;
    if (checked.error().code == Errc::cancelled) co_return fail(checked.error());
    damage.emplace_back(id, checked.error());
  }
  co_return damage;
}

Task<Result<CompactionResult>> run_compaction(Disk& disk, const Clock& clock, CompactionWork work) {
  if (work.salvage_from.empty()) work.output.compacted_from = work.inputs;  // else its number means another file here
  for (WriteAttempts attempts(work.output);;) {
    work.output = attempts.options();
    auto merge = std::make_unique<Merge>(disk, clock, work);
    auto merged = co_await merge->run();
    merge.reset();
    if (merged || !attempts.retry()) co_return merged;
    // Plain files may be many times as large as the inputs that the job was planned by, and must not fill the disk.
    if (const auto space = disk.space(); space && space->total_bytes > 0)
      work.output_bytes_max = std::min(work.output_bytes_max, space->free_bytes / 2);
  }
}

}  // namespace ringlet
