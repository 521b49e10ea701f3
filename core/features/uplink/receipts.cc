// A file is its hashes in ascending order, as this machine stores integers. Its checksum stays in memory.
#include "core/features/uplink/receipts.h"

#include <algorithm>
#include <cstring>

#include "core/base/checksum.h"
#include "core/env/read_file.h"
#include "core/env/remove_tree.h"
#include "core/env/run_on.h"

namespace ringlet {
namespace {

constexpr size_t kSegmentHashes = 16u << 10, kSegmentBytes = kSegmentHashes * sizeof(uint64_t);
constexpr size_t kSlots = 2 * kSegmentHashes;
constexpr uint64_t kSegmentsLeast = 2, kSegmentsMost = 1024;
constexpr size_t kSearchedShallow = 4, kSearchedDeep = 64;  // files for one query
constexpr Duration kKeptFor = seconds(int64_t{24} * 3600);

}  // namespace

void ReceiptBounds::add(Token token, Timestamp at) {
  first_token = std::min(first_token, token);
  last_token = std::max(last_token, token);
  first = std::min(first, at);
  last = std::max(last, at);
}

bool ReceiptBounds::overlaps(const ReceiptBounds& other) const {
  return first_token <= other.last_token && other.first_token <= last_token && first <= other.last &&
         other.first <= last;
}

uint64_t receipt_for(const NodeId& node, uint64_t hash) { return hash64(node.bytes(), hash); }

bool lacks_space_for_backlog(const DiskSpace& space) {
  constexpr uint64_t kSpareBytesMost = uint64_t{256} << 20;
  return space.free_bytes < std::min(space.total_bytes / 5, kSpareBytesMost);
}

uint64_t& UplinkReceipts::slot_of(uint64_t hash) {
  auto at = static_cast<size_t>(hash % kSlots);
  while (table_[at] != 0 && table_[at] != hash) at = (at + 1) % kSlots;
  return table_[at];
}

std::string UplinkReceipts::path_of(const Segment& segment) const {
  return folder_ + "/" + std::to_string(segment.number);
}

Task<void> UplinkReceipts::add(std::vector<uint64_t> hashes, ReceiptBounds bounds) {
  const auto insert = [&]() -> Task<void> {
    co_await lock_.acquire();
    if (table_.empty() && !is_closed_) {
      table_.resize(kSlots);
      const auto clear = [this] { std::ignore = remove_tree(env_.disk, folder_); };  // of an earlier run
      co_await run_on(env_.background, clear);
    }
    for (const uint64_t hash : hashes) {
      if (is_closed_ || hash == 0 || std::exchange(slot_of(hash), hash) != 0) continue;
      table_bounds_.add(bounds.first_token, bounds.first);
      table_bounds_.add(bounds.last_token, bounds.last);
      if (++in_table_ == kSegmentHashes) co_await seal();
    }
    lock_.release();
  };
  if (!hashes.empty()) co_await run_on(*env_.shards.front(), insert);
}

Status UplinkReceipts::write(const Segment& segment, BytesView hashes) {
  TRY_STATUS(env_.disk.make_directory(folder_));
  TRY(const auto file, env_.disk.open(path_of(segment), OpenMode::create_or_open));
  return file->write_now(0, hashes);
}

// Holds the lock, so the background executor has the members to itself.
Task<void> UplinkReceipts::seal() {
  const Instant now = env_.clock.now();
  const auto store = [&] {
    std::erase(table_, 0);
    std::ranges::sort(table_);
    const BytesView hashes(reinterpret_cast<const char*>(table_.data()), table_.size() * sizeof(uint64_t));
    const Segment segment{++last_number_, checksum32(hashes, last_number_), table_bounds_, now};
    const auto space = env_.disk.space();
    const uint64_t most = space && lacks_space_for_backlog(*space)
                              ? kSegmentsLeast
                              : std::clamp<uint64_t>(bytes_max_ / kSegmentBytes, kSegmentsLeast, kSegmentsMost);
    for (; !segments_.empty() && (segments_.size() >= most || segments_.front().sealed_at + kKeptFor < now);
         segments_.pop_front())
      std::ignore = env_.disk.remove(path_of(segments_.front()));
    if (write(segment, hashes))
      segments_.push_back(segment);
    else
      std::ignore = env_.disk.remove(path_of(segment));
    table_.assign(kSlots, 0);
  };
  co_await run_on(env_.background, store);
  in_table_ = 0;
  table_bounds_ = {};
}

void UplinkReceipts::search(const Segment& segment, const ReceiptQuery& query, const NodeId& asker,
                            std::vector<bool>& found) const {
  const auto bytes = read_file_now(env_.disk, path_of(segment), kSegmentBytes);
  if (!bytes || bytes->size() != kSegmentBytes || checksum32(*bytes, segment.number) != segment.checksum) return;
  std::vector<uint64_t> hashes(kSegmentHashes);
  std::memcpy(hashes.data(), bytes->data(), kSegmentBytes);
  for (size_t i = 0; i < found.size(); ++i)
    found[i] = found[i] || std::ranges::binary_search(hashes, query.hashes[i]) ||
               std::ranges::binary_search(hashes, receipt_for(asker, query.hashes[i]));
}

Task<std::vector<bool>> UplinkReceipts::find(ReceiptQuery query, NodeId asker) {
  std::vector<bool> found(query.hashes.size());
  const auto is_complete = [&found] { return std::find(found.begin(), found.end(), false) == found.end(); };
  const auto look_up = [&]() -> Task<void> {
    co_await lock_.acquire();
    for (size_t i = 0; i < found.size() && in_table_ > 0; ++i)
      found[i] = slot_of(query.hashes[i]) != 0 || slot_of(receipt_for(asker, query.hashes[i])) != 0;
    std::vector<Segment> candidates;
    const size_t most = query.is_deep ? kSearchedDeep : kSearchedShallow;
    for (auto at = segments_.rbegin(); at != segments_.rend() && candidates.size() < most; ++at)
      if (at->bounds.overlaps(query.bounds)) candidates.push_back(*at);
    lock_.release();
    for (const Segment& segment : candidates) {
      if (is_complete()) break;
      const auto read = [&] { search(segment, query, asker, found); };
      co_await run_on(env_.background, read);
    }
  };
  if (!found.empty()) co_await run_on(*env_.shards.front(), look_up);
  co_return found;
}

Task<void> UplinkReceipts::close() {
  const auto mark = [this]() -> Task<void> {
    co_await lock_.acquire();
    is_closed_ = true;
    lock_.release();
  };
  co_await run_on(*env_.shards.front(), mark);
}

}  // namespace ringlet
