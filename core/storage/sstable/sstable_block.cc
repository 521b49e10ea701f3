// Builds, prepares and searches blocks of sorted entries. BlockLayout::take() checks every length of a block once,
// before a cursor walks it.
#include "core/storage/sstable/sstable_block.h"

#include <algorithm>

#include "core/base/must.h"
#include "core/data/keys.h"
#include "core/storage/sstable/block_rows.h"
#include "core/storage/sstable/large_blocks.h"

namespace ringlet {
namespace {

constexpr uint8_t kMarkersBit = 1, kWideBit = 2;
constexpr size_t kHeaderBytes = 8;

size_t common_bytes(BytesView a, BytesView b) {
  const size_t most = std::min(a.size(), b.size());
  size_t n = 0;
  while (n + 8 <= most) {
    const uint64_t differ = load_little<uint64_t>(a.data() + n) ^ load_little<uint64_t>(b.data() + n);
    if (differ != 0) return n + static_cast<size_t>(std::countr_zero(differ)) / 8;
    n += 8;
  }
  while (n < most && a[n] == b[n]) ++n;
  return n;
}

uint16_t head_of(BytesView key, size_t common) {
  if (key.size() >= common + 2) return load_big<uint16_t>(key.data() + common);
  const auto at = [key](size_t i) { return i < key.size() ? static_cast<unsigned>(static_cast<uint8_t>(key[i])) : 0u; };
  return static_cast<uint16_t>(at(common) << 8 | at(common + 1));
}

bool read_long_entry(const char* at, const char* end, BlockEntry& entry) {
  const auto byte = [at](size_t i) { return size_t{static_cast<uint8_t>(at[i])}; };
  if (end - at >= 4 && (byte(0) | byte(1)) < 0x80 && (byte(2) & 0xC0) == 0x80) {  // a short key, and up to 16 KiB
    const size_t suffix = byte(1), value = (byte(2) & 0x3F) << 8 | byte(3);
    if (static_cast<size_t>(end - at) < 4 + suffix + value) return false;
    entry.shared = byte(0);
    entry.suffix = {at + 4, suffix};
    entry.value = {at + 4 + suffix, value};
    entry.next = at + 4 + suffix + value;
    return true;
  }
  ByteReader in({at, static_cast<size_t>(end - at)});
  entry.shared = in.unsigned_vint();
  const uint64_t suffix = in.unsigned_vint(), value = in.unsigned_vint();
  if (in.bad() || suffix > in.left() || value > in.left() - suffix) return false;
  entry.suffix = in.bytes(suffix);
  entry.value = in.bytes(value);
  entry.next = in.position();
  return true;
}

[[gnu::always_inline]] inline bool read_entry(const char* at, const char* end, BlockEntry& entry) {
  if (end - at < 3 || static_cast<uint8_t>(at[0] | at[1] | at[2]) >= 0x80) return read_long_entry(at, end, entry);
  const auto suffix = static_cast<size_t>(at[1]), value = static_cast<size_t>(at[2]);  // nearly always: all below 128
  entry.shared = static_cast<size_t>(at[0]);
  at += 3;
  if (static_cast<size_t>(end - at) < suffix + value) return false;
  entry.suffix = {at, suffix};
  entry.value = {at + suffix, value};
  entry.next = at + suffix + value;
  return true;
}

}  // namespace

bool BlockLayout::take(BytesView stored) {
  restarts_.clear();
  if (stored.empty() || static_cast<uint8_t>(stored.back()) > kMarkersBit) return false;
  entries_ = stored.substr(0, stored.size() - 1);
  flags_ = static_cast<uint8_t>(stored.back()) | (entries_.size() > UINT16_MAX ? kWideBit : 0);
  size_t key_bytes = 0;
  BlockEntry entry;
  const char* const end = entries_.data() + entries_.size();
  for (const char* at = entries_.data(); at != end; at = entry.next) {
    if (!read_entry(at, end, entry) || entry.shared > key_bytes) return false;
    key_bytes = entry.shared + entry.suffix.size();
    if (entry.shared == 0) restarts_.push_back(static_cast<uint32_t>(at - entries_.data()));
  }
  return !restarts_.empty();
}

size_t BlockLayout::head_bytes() const {
  return kHeaderBytes + restarts_.size() * (2 + ((flags_ & kWideBit) != 0 ? 4 : 2));
}

void BlockLayout::write_head(char* to) const {
  const auto key_at = [this](uint32_t at) {
    BlockEntry entry;
    MUST(read_entry(entries_.data() + at, entries_.data() + entries_.size(), entry));
    return entry.suffix;
  };
  const auto common = static_cast<uint16_t>(
      std::min<size_t>(common_bytes(key_at(restarts_.front()), key_at(restarts_.back())), UINT16_MAX));
  store_little(to, static_cast<uint32_t>(restarts_.size()));
  store_little(to + 4, common);
  store_little(to + 6, flags_);
  char* head = to + kHeaderBytes;
  char* offset = head + 2 * restarts_.size();
  for (const uint32_t at : restarts_) {
    store_little(head, head_of(key_at(at), common));
    head += 2;
    if ((flags_ & kWideBit) != 0)
      store_little(offset, at), offset += 4;
    else
      store_little(offset, static_cast<uint16_t>(at)), offset += 2;
  }
}

static constexpr size_t kEntryHeadBytesMost = 3 * 9;  // three vints

void BlockBuilder::add(BytesView key, BytesView value) {
  size_t shared = common_bytes(last_key_, key);
  MUST(entries_ == 0 || (shared < key.size() &&
                         (shared == last_key_.size() || std::char_traits<char>::lt(last_key_[shared], key[shared]))));
  if (shared < kSharedBytesLeast || ++in_group_ == restart_interval_) shared = in_group_ = 0;
  if (value.size() > bytes_.capacity()) [[unlikely]] {  // with room for finish(), which would copy the value once more
    const size_t spare_bytes = value.size() >= kLargeBlockBytes ? 4 * kLargeBlockBytes : 0;  // for the writer's buffer
    bytes_.reserve(bytes_.size() + key.size() + value.size() + kEntryHeadBytesMost + 1 + spare_bytes);
  }
  const size_t start = bytes_.size();
  bytes_.resize_and_overwrite(start + kEntryHeadBytesMost + key.size() + value.size(), [&](char* bytes, size_t) {
    char* at = bytes + start;
    for (const size_t length : {shared, key.size() - shared, value.size()}) {
      *at = static_cast<char>(length);
      at += length < 0x80 ? 1 : store_unsigned_vint(at, length);
    }
    at += key.copy(at, key.size(), shared);
    return static_cast<size_t>(at - bytes) + value.copy(at, value.size());
  });
  resize_for_overwrite(last_key_, key.size());
  key.copy(last_key_.data(), key.size());
  ++entries_;
}

BytesView BlockBuilder::finish() {
  bytes_.push_back(static_cast<char>(has_markers_ ? kMarkersBit : 0));
  return bytes_;
}

void BlockBuilder::clear() {
  bytes_.clear();
  if (bytes_.capacity() > kLargeBlockBytes) Bytes().swap(bytes_);
  last_key_.clear();
  entries_ = in_group_ = 0;
  has_markers_ = false;
}

void KeyBuffer::assign(BytesView start, BytesView end) {
  const size_t size = start.size() + end.size();
  if (size > capacity_) {
    const size_t capacity = std::max(size, capacity_ * 2);
    auto grown = std::make_unique<char[]>(capacity);
    start.copy(grown.get(), start.size());
    end.copy(grown.get() + start.size(), end.size());
    heap_ = std::move(grown);
    data_ = heap_.get();
    capacity_ = capacity;
  } else {
    if (!start.empty() && start.data() != data_) std::memmove(data_, start.data(), start.size());
    end.copy(data_ + start.size(), end.size());
  }
  size_ = size;
}

bool BlockCursor::open(BytesView prepared) {
  key_.clear();
  value_ = {};
  valid_ = bad_ = false;
  if (prepared.size() <= kHeaderBytes) return false;
  restarts_ = load_little<uint32_t>(prepared.data());
  common_ = load_little<uint16_t>(prepared.data() + 4);
  const auto flags = load_little<uint16_t>(prepared.data() + 6);
  has_markers_ = (flags & kMarkersBit) != 0;
  wide_ = (flags & kWideBit) != 0;
  heads_ = prepared.data() + kHeaderBytes;
  offsets_ = heads_ + 2 * restarts_;
  begin_ = offsets_ + (wide_ ? 4 : 2) * restarts_;
  end_ = prepared.data() + prepared.size();
  return true;
}

size_t BlockCursor::restart(size_t i) const {
  return wide_ ? load_little<uint32_t>(offsets_ + i * 4) : load_little<uint16_t>(offsets_ + i * 2);
}

bool BlockCursor::fail_block() {
  bad_ = true;
  return valid_ = false;
}

bool BlockCursor::read(const char* at, Entry& entry) { return read_entry(at, end_, entry) || fail_block(); }

bool BlockCursor::stand_on(const char* at, const Entry& entry) {
  if (entry.shared > key_.size()) return fail_block();
  key_.keep(entry.shared, entry.suffix);
  value_ = entry.value;
  at_ = at;
  next_ = entry.next;
  return valid_ = true;
}

bool BlockCursor::first() {
  key_.clear();
  next_ = begin_;
  valid_ = true;
  return next();
}

bool BlockCursor::next() {
  Entry entry;
  if (!valid_ || next_ == end_) return valid_ = false;
  return read(next_, entry) && stand_on(next_, entry);
}

bool BlockCursor::whole_key(size_t restart_index, BytesView& key) {
  Entry entry;
  if (!read(begin_ + restart(restart_index), entry)) return false;
  key = entry.suffix;
  return true;
}

// The last restart point whose key is at or below `target`; 0 with found = false where there is none. Two bytes of each key,
// side by side, decide nearly always.
size_t BlockCursor::restart_at_or_below(BytesView target, bool& found) {
  BytesView key;
  found = false;
  if (!whole_key(0, key)) return 0;
  const size_t same = common_bytes(key.substr(0, common_), target);
  if (same < common_) {
    found = same < target.size() && static_cast<uint8_t>(target[same]) > static_cast<uint8_t>(key[same]);
    return found ? restarts_ - 1 : 0;
  }
  const uint16_t head = head_of(target, common_);
  size_t low = 0, high = restarts_;  // keys below `low` are at or below the target, from `high` on above it
  while (low < high) {
    const size_t middle = (low + high) / 2;
    const auto there = load_little<uint16_t>(heads_ + middle * 2);
    if (there == head && !whole_key(middle, key)) return 0;
    if (there < head || (there == head && key <= target))
      low = middle + 1;
    else
      high = middle;
  }
  found = low > 0;
  return found ? low - 1 : 0;
}

// Scans without making keys: how many bytes the key before shares with the target decides most entries by one number.
bool BlockCursor::seek(BytesView target) {
  bool found;
  const size_t group = restart_at_or_below(target, found);
  if (bad_) return false;
  const char* at = begin_ + restart(group);
  Entry entry;
  size_t matched = 0;
  for (bool is_first = true; at != end_; at = entry.next, is_first = false) {
    if (!read(at, entry)) return false;
    if (entry.shared > matched) {
      if (is_first) return fail_block();
      continue;
    }
    if (entry.shared == matched) {
      const BytesView rest = target.substr(matched);
      const size_t more = common_bytes(entry.suffix, rest);
      if (more < rest.size() && (more == entry.suffix.size() ||
                                 static_cast<uint8_t>(entry.suffix[more]) < static_cast<uint8_t>(rest[more]))) {
        matched += more;
        continue;
      }
    }
    key_.assign(target.substr(0, entry.shared), {});
    return stand_on(at, entry);
  }
  return valid_ = false;
}

bool BlockCursor::walk_to(size_t restart_index, const char* next_of_last) {
  key_.clear();
  next_ = begin_ + restart(restart_index);
  valid_ = true;
  while (next())
    if (next_ >= next_of_last) return next_ == next_of_last || fail_block();
  return false;
}

bool BlockCursor::last() { return walk_to(restarts_ - 1, end_); }

bool BlockCursor::previous() {
  if (!valid_ || at_ == begin_) return valid_ = false;
  const auto here = static_cast<size_t>(at_ - begin_);
  size_t low = 0, high = restarts_;
  while (low < high) {
    const size_t middle = (low + high) / 2;
    if (restart(middle) < here)
      low = middle + 1;
    else
      high = middle;
  }
  return low == 0 ? fail_block() : walk_to(low - 1, at_);
}

bool BlockCursor::seek_below(BytesView target) {
  if (seek(target)) return previous();
  return !bad_ && last();
}

bool BlockCursor::seek_at_most(BytesView target) {
  bool found;
  const size_t group = restart_at_or_below(target, found);
  if (bad_ || !found) return valid_ = false;
  key_.clear();
  next_ = begin_ + restart(group);
  valid_ = true;
  const char* const group_end = group + 1 < restarts_ ? begin_ + restart(group + 1) : end_;
  const char* last_good = nullptr;
  while (next_ != group_end && next() && key() <= target) last_good = next_;
  if (bad_ || last_good == nullptr) return fail_block();
  return last_good == next_ || walk_to(group, last_good);
}

BytesView BlockRows::keep_key(BytesView start, BytesView end) {
  const size_t at = keys_.size();
  if (start.size() + end.size() > keys_.capacity() - at) return {};
  keys_.append(start).append(end);
  return BytesView(keys_).substr(at);
}

void BlockRows::list(BytesView key, BytesView value, BytesView block, PartitionRows kind) {
  constexpr size_t kKeyBytesMax = 4096, kPrefetchedBytesMax = 8192, kLineBytes = 64;
  constexpr size_t kTagAndKindBytes = 2, kKeyBytesLeast = sizeof(uint64_t) + kEscapedEnd.size() + kTagAndKindBytes;
  const char* at = value.data() + value.size();
  const char* const end = block.data() + block.size();
  // Each entry says where the next one is, so the processor cannot fetch them ahead by itself.
  for (size_t i = 0; i < std::min(static_cast<size_t>(end - at), kPrefetchedBytesMax); i += kLineBytes)
    __builtin_prefetch(at + i);
  keys_.clear();
  keys_.reserve(kKeyBytesMax);
  size_ = passed_ = 0;
  ends_with_block_ = false;
  size_t whole = 0;  // rows of partitions that have ended
  BytesView prefix;
  for (key = keep_key(key, {}); key.size() >= kKeyBytesLeast;) {
    const bool begins = kind == PartitionRows::one || size_ == 0 || !key.starts_with(prefix);
    if (begins) {
      whole = size_;
      prefix = key.substr(0, kind == PartitionRows::one ? key.size() - kTagAndKindBytes : partition_prefix_bytes(key));
    }
    if (size_ == rows_.size() || prefix.empty() || key.size() < prefix.size() + kTagAndKindBytes) break;
    const bool is_row = static_cast<KeyTag>(key[prefix.size()]) == KeyTag::rows && key.back() == '\x01';
    if (!is_row || value.empty() || value.size() >= kLargeBlockBytes) break;
    const BytesView position(key.data() + prefix.size() + 1, key.size() - prefix.size() - kTagAndKindBytes);
    rows_[size_++] = {load_big<uint64_t>(key.data()), prefix, position, value, begins};
    ends_with_block_ = at == end && kind == PartitionRows::one;
    if (ends_with_block_) return;
    BlockEntry entry{};
    if (at == end || !read_entry(at, end, entry) || entry.shared > key.size()) break;
    key = entry.shared == 0 ? entry.suffix : keep_key(key.substr(0, entry.shared), entry.suffix);
    value = entry.value;
    at = entry.next;
  }
  size_ = whole;
}

bool BlockRows::move_to(BytesView value) {
  while (passed_ < size_ && rows_[passed_].row.data() < value.data()) ++passed_;
  return passed_ < size_ && rows_[passed_].row.data() == value.data();
}

}  // namespace ringlet
