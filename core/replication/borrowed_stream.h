// BorrowedStream: lends a stream to a merge without giving it away: whoever made the stream goes on with it afterwards.
#pragma once

#include "core/storage/stream/fragment.h"

namespace ringlet {

class BorrowedStream final : public FragmentStream {
 public:
  explicit BorrowedStream(FragmentStream& stream) : stream_(stream) {}
  Result<Step> next(Fragment& out) override { return stream_.next(out); }
  Task<Status> load(const RequestContext& context) override { return stream_.load(context); }
  void skip_partition() override { stream_.skip_partition(); }
  bool take_run(const RunRequest& request, RowRun& run) override { return stream_.take_run(request, run); }

 private:
  FragmentStream& stream_;
};

}  // namespace ringlet
