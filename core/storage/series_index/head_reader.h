// HeadReader: the prefix and the static cells of each partition in an sstable, without its rows.
#pragma once

#include "core/series/tag_filter.h"
#include "core/storage/sstable/sstable.h"

namespace ringlet::series_index {

class HeadReader {
 public:
  HeadReader(SstableReader& file, Bytes from)
      : range_{.first_prefix = std::move(from), .slices = {}}, stream_(file.stream(range_)) {}
  HeadReader(const HeadReader&) = delete;

  // A partition's head is complete at its static row, or else at whatever follows it.
  Result<Step> next() {
    cells_.clear();
    for (Fragment fragment; !has_ended_;) {
      TRY(const Step step, stream_->next(fragment));
      if (step == Step::blocked) return step;
      has_ended_ = step == Step::end;
      prefix_.swap(begun_);
      begun_.clear();
      if (!has_ended_ && fragment.kind == Fragment::Kind::partition) begun_ = fragment.prefix;
      if (!has_ended_ && fragment.kind == Fragment::Kind::static_row) series::append_static_cells(fragment.row, cells_);
      if (!prefix_.empty()) return Step::fragment;
    }
    return Step::end;
  }
  Task<Status> load(const RequestContext& context) { return stream_->load(context); }

  BytesView prefix() const { return prefix_; }
  std::span<const series::StaticCell> cells() const { return cells_; }

 private:
  const ReadRange range_;
  const std::unique_ptr<FragmentStream> stream_;
  Bytes prefix_, begun_;
  std::vector<series::StaticCell> cells_;
  bool has_ended_ = false;
};

}  // namespace ringlet::series_index
