// BorrowedStream: lends a stream to a merge without giving it away: whoever made the stream goes on with it afterwards.
#pragma once

#include "core/storage/stream/fragment.h"
#include "core/storage/stream/shortcut_stream.h"

namespace ringlet {

class BorrowedStream final : public ShortcutStream {
 public:
  explicit BorrowedStream(FragmentStream& stream) : stream_(stream) {}
  explicit BorrowedStream(ShortcutStream& stream) : stream_(stream), shortcuts_(&stream) {}
  Result<Step> next(Fragment& out) override { return stream_.next(out); }
  Task<Status> load(const RequestContext& context) override { return stream_.load(context); }
  void skip_partition() override { stream_.skip_partition(); }
  bool take_run(const RunRequest& request, RowRun& run) override { return stream_.take_run(request, run); }
  Result<RowList> list_rows(PartitionRows kind) override {
    return shortcuts_ != nullptr ? shortcuts_->list_rows(kind) : RowList{};
  }
  void pass_rows(size_t count) override { shortcuts_->pass_rows(count); }
  void skip_dead_head(uint32_t& tombstones) override {
    if (shortcuts_ != nullptr) shortcuts_->skip_dead_head(tombstones);
  }

 private:
  FragmentStream& stream_;
  ShortcutStream* const shortcuts_ = nullptr;  // the same stream, if it is known to have them
};

}  // namespace ringlet
