// MatchingRanges: turns a SELECT's range into the parts of it that may match: the partitions that the index of series finds for its
// conditions on tags, or the times at which a scan of the columns finds rows that pass its comparisons.
//
// Always holds: the ranges come in the order of reading, and have every row that matches. Where listing does not pay, the last one is the rest.
#pragma once

#include <deque>

#include "core/query/select.h"

namespace ringlet {

series::TagFilter tag_filter_of(const SelectRequest& request);  // empty: no index can help
bool may_list_matches(const SelectRequest& request);            // false: the only range is the one that was given

class MatchingRanges {
 public:
  // The request and the context must outlive it.
  MatchingRanges(const SelectRequest& request, ReadRange range, const RequestContext& context);
  Task<std::optional<ReadRange>> next();

 private:
  Task<Status> list_partitions();
  Task<Status> list_times();
  void add_times(const series::Piece& piece);

  const SelectRequest& request_;
  const RequestContext& context_;
  series::TagFilter tags_;
  std::optional<series::Scan> tests_;  // none: times are not listed
  std::optional<ReadRange> rest_;      // that is not listed yet
  std::deque<ReadRange> listed_;
  size_t batch_ = 16;
};

}  // namespace ringlet
