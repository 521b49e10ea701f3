// Sorted runs are written once, as blocks of sized records, and merged while they are read. The index of the blocks stays in memory.
#include "core/env/record_sorter.h"

#include <algorithm>
#include <array>

#include "core/base/checksum.h"
#include "core/base/must.h"

namespace ringlet {

constexpr size_t kSortedRunBytesMax = 2U << 20;  // a run is sorted without yielding

void RecordSorter::add(BytesView record) {
  MUST(!record.empty());
  if (records_.empty()) records_.reserve(std::min(2 * kSortedRunBytesMax, bytes_max_));
  std::array<char, sizeof(uint64_t)> head{};
  record.copy(head.data(), head.size());
  entries_.push_back(
      {load_big<uint64_t>(head.data()), static_cast<uint32_t>(records_.size()), static_cast<uint32_t>(record.size())});
  records_ += record;
}

bool RecordSorter::is_full() const {
  return records_.size() + 2 * entries_.size() * sizeof(Entry) >=
         std::min(kSortedRunBytesMax, bytes_max_ - index_bytes_);
}

size_t RecordSorter::bytes() const {
  return records_.size() + entries_.capacity() * sizeof(Entry) + index_bytes_ + buffer_bytes_;
}

void RecordSorter::sort() {
  std::ranges::sort(entries_, [this](const Entry& a, const Entry& b) {
    return a.head != b.head ? a.head < b.head : view(a) < view(b);
  });
}

Task<Status> RecordSorter::spill() {
  constexpr size_t kBlockBytes = 8U << 10, kWriteBytes = 96U << 10, kIndexedBytes = 64;
  if (entries_.empty()) co_return Status{};
  sort();
  Run& run = runs_.emplace_back();
  Bytes out;
  size_t largest = 0;
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const size_t begin = out.size();
    const BytesView first = view(*entry).substr(0, kIndexedBytes);
    while (entry != entries_.end() && out.size() - begin < kBlockBytes) ByteWriter(out).sized_bytes(view(*entry++));
    const BytesView block = BytesView(out).substr(begin);
    run.blocks.push_back({Bytes(first), file_.size() + begin, hash64(block), block.size()});
    index_bytes_ += sizeof(Block) + first.size();
    largest = std::max(largest, block.size());
    if (out.size() < kWriteBytes && entry != entries_.end()) continue;
    CO_TRY_STATUS(co_await file_.append(out));
    out.clear();
  }
  buffer_bytes_ += largest;
  records_.clear();
  entries_.clear();
  if (index_bytes_ + buffer_bytes_ <= bytes_max_) co_return Status{};
  co_return fail(Errc::no_space, "the records are too many to be merged in the query memory");
}

Task<Status> RecordSorter::finish() {
  if (runs_.empty()) {
    sort();
    runs_.emplace_back();
    co_return Status{};
  }
  CO_TRY_STATUS(co_await spill());
  Bytes().swap(records_);
  entries_ = std::vector<Entry>();
  co_return Status{};
}

bool RecordSorter::step(Run& run) const {
  if (run.rest.empty()) {
    run.record = run.next < entries_.size() ? view(entries_[run.next++]) : BytesView();
    return run.next >= run.blocks.size();
  }
  ByteReader in(run.rest);
  run.record = in.sized_bytes();
  run.rest = in.rest();
  return true;
}

Task<Status> RecordSorter::load(Run& run) {
  const Block& block = run.blocks[run.next++];
  if (block.size > run.buffer.capacity()) Bytes().swap(run.buffer);  // growing would double it
  CO_TRY_STATUS(co_await file_.read(block.offset, block.size, run.buffer));
  if (hash64(run.buffer) != block.hash)
    co_return fail(Errc::io,
                   "a scratch file in the data directory is damaged: check the disk, and run the query again");
  run.rest = run.buffer;
  step(run);
  co_await Executor::current()->yield_if_due();
  co_return Status{};
}

Task<Status> RecordSorter::seek(Bytes key) {
  const auto entry_precedes = [&](const Entry& entry) { return view(entry) < key; };
  const auto block_precedes = [&](const Block& block) { return block.first < key && !key.starts_with(block.first); };
  heap_.clear();
  for (Run& run : runs_) {
    // A block for which this holds begins before the key, so the search is safe although the index has only beginnings.
    const auto after = std::ranges::find_if(run.blocks.rbegin(), run.blocks.rend(), block_precedes).base();
    run.next = static_cast<size_t>(after != run.blocks.begin()
                                       ? after - run.blocks.begin() - 1
                                       : std::ranges::partition_point(entries_, entry_precedes) - entries_.begin());
    run.rest = {};
    do {
      if (!step(run)) CO_TRY_STATUS(co_await load(run));
    } while (!run.record.empty() && run.record < key);
    if (run.record.empty()) continue;
    heap_.push_back(&run);
    std::ranges::push_heap(heap_, is_later);
  }
  co_return Status{};
}

Task<Status> RecordSorter::next() {
  std::ranges::pop_heap(heap_, is_later);
  Run& run = *heap_.back();
  if (!step(run)) CO_TRY_STATUS(co_await load(run));
  if (run.record.empty())
    heap_.pop_back();
  else
    std::ranges::push_heap(heap_, is_later);
  co_return Status{};
}

Task<Status> RecordSorter::release_memory() {
  heap_.clear();
  for (Run& run : runs_) Bytes().swap(run.buffer);
  return finish();  // which now finds a run, and so spills
}

}  // namespace ringlet
