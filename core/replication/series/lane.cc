// A command has a few times as many ranges as the last page used.
#include "core/replication/series/lane.h"

namespace ringlet::series {

void Lane::pop() {
  if (++taken_ < pages_.front().entries.size()) return;
  pages_.pop_front();
  taken_ = 0;
}

void Lane::skip(uint32_t segment, BytesView prefix) {
  while (head() != nullptr && head()->range == segment && head()->prefix == prefix) pop();
  if (next_ < segments_.size() && segments_[next_] == segment && resume_.prefix == prefix) resume_.position.clear();
}

std::optional<uint32_t> Lane::starves_at() const {
  return pages_.empty() && next_ < segments_.size() ? std::optional(segments_[next_]) : std::nullopt;
}

bool Lane::has_room() const {
  return next_ < segments_.size() &&
         (pages_.empty() || (pages_.size() == 1 && 2 * taken_ >= pages_.front().entries.size()));
}

size_t Lane::bytes() const {
  size_t sum = 0;
  for (const Page& page : pages_) sum += page.bytes.capacity() + page.entries.capacity() * sizeof(FoldEntry);
  return sum;
}

bool Lane::prepare(std::span<const Segment> segments, FoldCommand& command) {
  std::vector<ReadRange>& ranges = command.scan.ranges;
  size_t bytes = 0;
  for (size_t i = next_; i < segments_.size() && ranges.size() < ranges_ && bytes < kFoldPageBytes; ++i) {
    ReadRange& range = ranges.emplace_back(segments[segments_[i]].range);
    if (i == next_ && !resume_at(range, resume_)) {
      ranges.clear();
      resume_ = {};
      ++next_;
    } else {
      bytes += range.first_prefix.size() + range.slices.size() * sizeof(Slice);
    }
  }
  ranges_ = ranges.size();
  heads_only_ = command.heads_only;
  command.shard = source.shard;
  command.shards = source.shards;
  command.wants_results = source.wants_results;
  command.wants_digests = source.wants_digests;
  is_fetching = !ranges.empty();
  return is_fetching;
}

void Lane::accept(Result<Bytes> page) {
  is_fetching = false;
  status = page ? add_page(*std::move(page)) : fail(std::move(page).error());
}

Status Lane::add_page(Bytes bytes) {
  std::list<Page> added(1);
  added.front().bytes = std::move(bytes);
  TRY(FoldPage page, decode_fold_page(added.front().bytes, ranges_));
  reported_shards = page.shards;
  if (page.shards != source.shards) return fail(Errc::unavailable, "the replica has another number of shards");
  size_t done = ranges_;
  resume_ = {};
  if (!page.is_complete) {
    const FoldEntry& last = page.entries.back();
    done = last.range;
    resume_ = {Bytes(last.prefix), heads_only_ ? Bytes() : Bytes(last.next_position)};
  }
  for (FoldEntry& entry : page.entries) entry.range = segments_[next_ + entry.range];
  next_ += done;
  ranges_ = std::min<size_t>(4 * (done + 1), kFoldRangesMax);
  if (page.entries.empty()) return {};
  added.front().entries = std::move(page.entries);
  pages_.splice(pages_.end(), added);
  return {};
}

}  // namespace ringlet::series
