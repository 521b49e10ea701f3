// Lane: the entries that one shard of one replica folds for a read, in order, and where its next page begins. Pure.
//
// A lane holds at most two pages. An entry's `range` is the index of its segment.
#pragma once

#include <list>

#include "core/replication/series/fold_messages.h"
#include "core/replication/series/scan_route.h"

namespace ringlet::series {

class Lane {
 public:
  struct Source {
    std::optional<NodeIndex> node;  // none: the coordinator reads rows
    uint16_t shard = 0, shards = 1;
    bool wants_results = true, wants_digests = false;
    bool operator==(const Source&) const = default;
  };

  explicit Lane(Source from) : source(from), reported_shards(from.shards) {}
  void add_segment(size_t index) { segments_.push_back(static_cast<uint32_t>(index)); }

  const FoldEntry* head() const { return pages_.empty() ? nullptr : &pages_.front().entries[taken_]; }
  void pop();
  void skip(uint32_t segment, BytesView prefix);  // what is left of that partition
  std::optional<uint32_t> starves_at() const;     // the segment of which it needs a page before it has a head
  bool has_room() const;                          // for a page that it will need
  size_t bytes() const;

  // Completes the command for the next page. False: nothing is left.
  bool prepare(std::span<const Segment> segments, FoldCommand& command);
  void accept(Result<Bytes> page);

  const Source source;
  uint16_t reported_shards;
  bool has_spare = false, is_fetching = false;
  Status status;

 private:
  struct Page {
    Bytes bytes;
    std::vector<FoldEntry> entries;
  };
  Status add_page(Bytes bytes);

  std::vector<uint32_t> segments_;
  size_t next_ = 0;  // in segments_
  ResumePoint resume_;
  size_t ranges_ = kFoldRangesMax;  // in a command
  bool heads_only_ = false;
  std::list<Page> pages_;
  size_t taken_ = 0;  // of the first page
};

}  // namespace ringlet::series
