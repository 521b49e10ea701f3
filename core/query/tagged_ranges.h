// TaggedRanges: turns a range of partitions into those of them that the index of series finds for a SELECT's conditions on tags.
//
// Always holds: the ranges ascend, and have every partition that meets the conditions. Where a scan is as good, the last one is the rest.
#pragma once

#include <deque>

#include "core/query/select.h"

namespace ringlet {

series::TagFilter tag_filter_of(const SelectRequest& request);  // empty: no index can help

class TaggedRanges {
 public:
  // The request and the context must outlive it.
  TaggedRanges(const SelectRequest& request, ReadRange range, const RequestContext& context);
  Task<std::optional<ReadRange>> next();

 private:
  Task<Status> list();

  const SelectRequest& request_;
  const RequestContext& context_;
  series::TagFilter tags_;
  std::optional<ReadRange> rest_;  // that is not listed yet
  std::deque<ReadRange> listed_;
  size_t batch_ = 16;
};

}  // namespace ringlet
