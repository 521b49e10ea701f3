// Copies each partition to the writer of the shard that owns it. Unless all outputs are finished, all are removed.
#include "core/storage/compaction/split_run.h"

#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/data/shard_of.h"
#include "core/env/executor.h"
#include "core/storage/sstable/sstable_salvage.h"
#include "core/storage/sstable/write_attempts.h"

namespace ringlet {
namespace {

class Split {
 public:
  Split(Disk& disk, SplitWork work) : disk_(disk), work_(std::move(work)), writers_(work_.output.shard_count) {
    MUST(work_.output_ids.size() == writers_.size());
  }
  Split(const Split&) = delete;
  ~Split() {
    for (size_t shard = 0; shard < writers_.size(); ++shard) {
      const bool finished = writers_[shard] && shard < finished_;
      writers_[shard].reset();  // removes what is not finished
      if (finished && !kept_) (void)disk_.remove(sstable_path(work_.table->id, work_.output_ids[shard]));
    }
  }

  Task<Result<std::vector<std::optional<FileId>>>> run() {
    CO_TRY(auto stream, open());
    for (Fragment fragment;;) {
      CO_TRY(const Step step, stream->next(fragment));
      if (step == Step::end) break;
      if (step == Step::blocked) {  // a salvage has passed over many deleted rows
        CO_TRY_STATUS(check());
        continue;
      }
      if (fragment.kind == Fragment::Kind::partition) {
        CO_TRY_STATUS(check());
        CO_TRY_STATUS(turn_to(fragment));
        if (Executor* const executor = Executor::current()) co_await executor->yield_if_due();
        // Suspending changed nothing of the stream: what `fragment` shows still holds.
      }
      CO_TRY_STATUS(writer_->add(fragment));
    }
    stream.reset();
    CO_TRY_STATUS(co_await finish());
    kept_ = true;
    co_return outputs_;
  }

 private:
  Result<std::unique_ptr<FragmentStream>> open() {
    const std::string path = sstable_path(work_.table->id, work_.input);
    work_.output.compacted_from = {work_.input};
    if (work_.salvage == nullptr) {
      TRY(const auto reader, SstableReader::open_at(disk_, path, work_.input));
      work_.output.level = reader->statistics().level;
      return reader->stream(everything_);
    }
    *work_.salvage = {};  // an earlier attempt has counted too
    TRY(Salvage salvage, open_salvage(disk_, path, work_.input, {work_.output.manifest}, *work_.salvage));
    if (salvage.reader) work_.output.level = salvage.reader->statistics().level;
    return std::move(salvage.stream);
  }

  Status check() const {
    if (work_.cancelled == nullptr || !work_.cancelled->load(std::memory_order_relaxed)) return {};
    return fail(Errc::cancelled, "splitting of sstables cancelled");
  }

  // Partitions ascend in the input, and so in each output.
  Status turn_to(const Fragment& partition) {
    TRY(const PartitionPrefix prefix, read_partition_prefix(partition.prefix));
    const ShardId owner = shard_of(prefix.token, work_.output.shard_count);
    auto& writer = writers_[owner.raw];
    if (!writer) {
      SstableOptions options = work_.output;
      options.id = work_.output_ids[owner.raw];
      options.shard = owner;
      TRY(writer, SstableWriter::create(disk_, work_.table, options));
    }
    writer_ = writer.get();
    return {};
  }

  Task<Status> finish() {
    for (; finished_ < writers_.size(); ++finished_) {
      outputs_.emplace_back();
      if (!writers_[finished_]) continue;
      for (bool more = true; more;) {
        CO_TRY_STATUS(check());
        CO_TRY(more, writers_[finished_]->prove_some());
        if (Executor* const executor = Executor::current()) co_await executor->yield_if_due();
      }
      CO_TRY_STATUS(writers_[finished_]->finish());
      outputs_.back() = work_.output_ids[finished_];
    }
    co_return Status{};
  }

  Disk& disk_;
  SplitWork work_;
  const ReadRange everything_;
  std::vector<std::unique_ptr<SstableWriter>> writers_;  // by shard, once something is its
  SstableWriter* writer_ = nullptr;
  size_t finished_ = 0;
  std::vector<std::optional<FileId>> outputs_;
  bool kept_ = false;
};

}  // namespace

Task<Result<std::vector<std::optional<FileId>>>> run_split(Disk& disk, SplitWork work) {
  for (WriteAttempts attempts(work.output);;) {
    work.output = attempts.options();
    Split split(disk, work);
    auto outputs = co_await split.run();
    if (outputs || !attempts.retry()) co_return outputs;
  }
}

}  // namespace ringlet
