// A request is identified by the address of its context.
#include "core/storage/sstable/large_blocks.h"

#include <algorithm>

#include "core/base/limits.h"

namespace ringlet {
namespace {

class GatedStream final : public FragmentStream, LargeRowGate {
 public:
  GatedStream(std::unique_ptr<FragmentStream> stream, ByteSemaphore& memory, size_t row_bytes_max,
              bool is_one_partition)
      : memory_(memory),
        row_bytes_max_(row_bytes_max),
        is_one_partition_(is_one_partition),
        stream_(std::move(stream)) {}

  Result<Step> next(Fragment& out) override {
    TRY(const Step step, stream_->next(out));
    const bool was_large =
        std::exchange(has_yielded_large_, step == Step::fragment && out.row.size() >= kLargeRowBytes);
    // A read of one partition has loaded the first row to find the partition, and yields that row next.
    const bool begins_partition = step == Step::fragment && out.kind == Fragment::Kind::partition && is_one_partition_;
    const bool is_loading = step == Step::blocked && !was_large;
    if (!has_yielded_large_ && !begins_partition && !is_loading) permit_.release();
    return step;
  }

  Task<Status> load(const RequestContext& context) override {
    RequestContext gated = context;
    gated.large_rows = this;
    caller_ = &context;
    co_return co_await stream_->load(gated);
  }

  void skip_partition() override { stream_->skip_partition(); }
  Timestamp newest_timestamp() const override { return stream_->newest_timestamp(); }
  bool take_run(const RunRequest& request, RowRun& run) override { return stream_->take_run(request, run); }

 private:
  Task<Status> admit(size_t row_bytes, const RequestContext& /*gated*/) override {
    if (permit_) co_return Status{};
    const size_t bytes = std::max(row_bytes, row_bytes_max_);
    CO_TRY_STATUS(co_await admit_large_row(bytes, *caller_));
    co_return co_await admit_large_block(memory_, kCopiesInMerge * bytes, *caller_, permit_);
  }

  ByteSemaphore& memory_;
  const size_t row_bytes_max_;
  const bool is_one_partition_;
  ByteSemaphore::Permit permit_;  // outlives the stream and its rows
  const std::unique_ptr<FragmentStream> stream_;
  const RequestContext* caller_ = nullptr;  // valid during load()
  bool has_yielded_large_ = false;
};

}  // namespace

std::unique_ptr<FragmentStream> with_large_row_gate(std::unique_ptr<FragmentStream> stream, ByteSemaphore& memory,
                                                    size_t row_bytes_max, bool is_one_partition) {
  return std::make_unique<GatedStream>(std::move(stream), memory, row_bytes_max, is_one_partition);
}

Task<Status> admit_large_row(size_t bytes, const RequestContext& context) {
  if (context.large_rows == nullptr) co_return Status{};
  co_return co_await context.large_rows->admit(bytes, context);
}

Task<Status> admit_large_block(ByteSemaphore& memory, size_t bytes, const RequestContext& context,
                               ByteSemaphore::Permit& permit) {
  permit.release();
  const Instant deadline = std::min(context.deadline, context.clock.now() + seconds(kReadTurnSecondsMax));
  const ByteSemaphore::Claim claim{.bytes = bytes, .owner = &context, .skips_queue = context.holds_answer_memory()};
  permit = co_await memory.acquire(claim, deadline);
  if (permit) co_return Status{};
  co_return fail(Errc::overloaded, "concurrent reads of large rows are using all the memory for them: try again later");
}

}  // namespace ringlet
