// A cut starts a new output file whenever one has reached its size, so that later cuts need room for one slice only.
#include "core/storage/retention/cut_run.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/timestamps.h"
#include "core/storage/compaction/compaction_input.h"
#include "core/storage/compaction/rewrite_outputs.h"
#include "core/storage/sstable/write_attempts.h"
#include "core/storage/stream/merge_stream.h"
#include "core/storage/stream/row_run.h"

namespace ringlet {
namespace {

constexpr uint64_t kCutStepBytes = 256u << 10;  // between two yields
constexpr uint64_t kSampleStepFragments = 4096;

class Cut {
 public:
  Cut(Disk& disk, const Clock& clock, CutWork work)
      : disk_(disk),
        clock_(clock),
        work_(std::move(work)),
        pause_(clock, work_.pause),
        outputs_(disk, work_.table, work_.output, work_.output_ids) {}
  Cut(const Cut&) = delete;

  Task<Result<CutResult>> run() {
    CO_TRY_STATUS(open());
    for (bool more = true; more;) {
      CO_TRY_STATUS(pause_.going_on());
      CO_TRY(ByteSemaphore::Permit permit, co_await pause_.admit_step());
      CO_TRY(more, step());
      permit.release();
      CO_TRY_STATUS(co_await outputs_.finish_closed(pause_));
      if (work_.progress != nullptr) work_.progress->bytes_written = outputs_.bytes();
      co_await pause_.wait(clock_.now());
    }
    kept_.reset();
    CO_TRY_STATUS(outputs_.close());
    CO_TRY_STATUS(co_await outputs_.finish_closed(pause_));
    result_.bytes_written = outputs_.bytes();
    for (const CompactionOutput& output : outputs_.take()) result_.outputs.push_back(output.id);
    co_return std::move(result_);
  }

 private:
  Status open() {
    const TableId& table = work_.table->id;
    TRY(CompactionInputs inputs, open_inputs(disk_, table, work_.inputs, everything_, work_.damaged));
    TRY(CompactionInputs others, open_inputs(disk_, table, work_.witness_files, everything_, work_.damaged));
    for (const Memtable* memtable : work_.witness_memtables)
      others.runs.push_back(memtable->stream(everything_, Sequence{UINT64_MAX}));
    result_.bytes_read = inputs.file_bytes;
    if (work_.progress != nullptr) {
      work_.progress->bytes_total = inputs.data_bytes;
      work_.progress->bytes_done = 0;  // an earlier attempt has counted too
    }
    // A tombstone that goes must first have been applied to the rows beside it.
    auto merged = inputs.runs.size() == 1 ? apply_own_deletions(std::move(inputs.runs.front()), false)
                                          : merge_streams(std::move(inputs.runs), false);
    kept_ =
        cut_stream(std::move(merged), merge_streams(std::move(others.runs), false), work_.rule, result_.rows_removed);
    return {};
  }

  // Returns false after the last fragment.
  Result<bool> step() {
    Fragment fragment;
    for (uint64_t bytes = 0;
         (bytes < kCutStepBytes && !outputs_.has_closed()) || fragment.row.size() >= kLargeRowBytes;) {
      TRY(const Step step, kept_->next(fragment));
      if (step != Step::fragment) return step == Step::blocked;
      RowRun run;
      const bool begins_run = fragment.kind == Fragment::Kind::row && take_run(run);
      const uint64_t size =
          (uint64_t{8} + fragment.position.size() + fragment.row.size()) * (begins_run ? run.end - run.begin : 1);
      bytes += size;
      if (work_.progress != nullptr) work_.progress->bytes_done += size;
      if (!work_.only_counts) TRY_STATUS(begins_run ? outputs_.add_run(run, work_.damaged) : write(fragment));
    }
    return true;
  }

  // The row that was just yielded and those after it in its column block, if all are kept. Near a limit, rows are written one by one.
  bool take_run(RowRun& run) {
    constexpr uint64_t kRunBytes = 16u << 10;  // twice the largest column block
    const SstableWriter* const writer = outputs_.writer();
    const bool has_room = writer != nullptr && work_.output.compress &&
                          writer->bytes() + kRunBytes < work_.output_bytes &&
                          outputs_.bytes() + kRunBytes < work_.workspace_bytes;
    if ((!has_room && !work_.only_counts) || !kept_->take_run({.now = Seconds{INT64_MIN}}, run)) return false;
    --run.begin;  // a run's conditions hold for its whole block
    return true;
  }

  Status write(const Fragment& fragment) {
    const bool begins_partition = fragment.kind == Fragment::Kind::partition;
    const bool may_end_file = begins_partition || (fragment.kind == Fragment::Kind::row && !is_in_range_);
    const SstableWriter* const writer = outputs_.writer();
    if (writer != nullptr && may_end_file && writer->bytes() >= work_.output_bytes && outputs_.can_open())
      TRY_STATUS(outputs_.close());
    if (outputs_.writer() == nullptr) {
      TRY_STATUS(outputs_.open());
      if (!begins_partition) TRY_STATUS(outputs_.writer()->add({.kind = Fragment::Kind::partition, .prefix = prefix_}));
    }
    if (begins_partition) prefix_ = fragment.prefix;
    if (fragment.kind == Fragment::Kind::marker) is_in_range_ = !fragment.after.none();
    if (outputs_.bytes() > work_.workspace_bytes) return fail(no_room_for_cut());
    return outputs_.writer()->add(fragment);
  }

  Disk& disk_;
  const Clock& clock_;
  CutWork work_;
  CompactionPause pause_;
  RewriteOutputs outputs_;
  const ReadRange everything_;
  CutResult result_;
  std::unique_ptr<FragmentStream> kept_;
  Bytes prefix_;
  bool is_in_range_ = false;  // a range tombstone is open
};

Timestamp newest_timestamp_of(const Fragment& fragment) {
  if (fragment.kind == Fragment::Kind::partition) return fragment.deletion.at;
  if (fragment.kind == Fragment::Kind::marker) return std::max(fragment.before.at, fragment.after.at);
  return newest_timestamp_of_row(fragment.row);
}

}  // namespace

Error no_room_for_cut() { return {Errc::no_space, "the disk has too little free space to rewrite the rows that stay"}; }

Task<Result<CutResult>> run_cut(Disk& disk, const Clock& clock, CutWork work) {
  work.output.compacted_from = work.inputs;
  for (WriteAttempts attempts(work.output);;) {
    work.output = attempts.options();
    Cut cut(disk, clock, work);
    auto result = co_await cut.run();
    if (result || !attempts.retry()) co_return result;
  }
}

// Takes one fragment of each stride. Its place in the stride follows the golden ratio, so that partitions of equal length do not all
// show the same row.
Task<Result<AgeSamples>> sample_ages(Disk& disk, const Clock& clock, TableId table, FileId file, size_t count,
                                     CompactionPause::Options options) {
  CO_TRY(const auto reader, SstableReader::open(disk, table, file, SstableAccess::background, nullptr));
  const SstableStatistics& s = reader->statistics();
  const uint64_t stride = std::max<uint64_t>((s.rows + s.static_rows + s.markers + s.partition_deletions) / count, 1);
  const ReadRange everything;
  const auto stream = reader->stream(everything);
  CompactionPause pause(clock, options);
  AgeSamples samples;
  uint64_t sampled_bytes = 0;
  for (uint64_t seen = 0;;) {
    Fragment fragment;
    CO_TRY(const Step step, stream->next(fragment));
    if (step == Step::end) break;
    if (step == Step::blocked || (fragment.kind == Fragment::Kind::partition && fragment.deletion.none())) continue;
    const uint64_t phase = (seen / stride * 0x9E3779B97F4A7C15u) >> 48;
    if (seen % stride == (phase * stride) >> 16) {
      samples.push_back({newest_timestamp_of(fragment), fragment.position.size() + fragment.row.size() + 8});
      sampled_bytes += samples.back().bytes;
    }
    if (++seen % kSampleStepFragments != 0) continue;
    CO_TRY_STATUS(pause.going_on());
    co_await pause.wait(clock.now());
  }
  const double scale = static_cast<double>(s.file_bytes) / static_cast<double>(std::max<uint64_t>(sampled_bytes, 1));
  for (AgeSample& sample : samples) sample.bytes = static_cast<uint64_t>(static_cast<double>(sample.bytes) * scale);
  co_return samples;
}

}  // namespace ringlet
