// A page that was never written is a null pointer.
#include "tests/sim/file_bytes.h"

#include <algorithm>
#include <cstring>

namespace ringlet::sim {
namespace {

constexpr FileBytes::Page kZeroPage{};

}  // namespace

FileBytes::Page& FileBytes::own_page(uint64_t offset) {
  std::shared_ptr<Page>& page = pages_[offset / kPageBytes];
  if (page.use_count() != 1) page = std::make_shared<Page>(page ? *page : kZeroPage);
  return *page;
}

void FileBytes::resize(uint64_t size) {
  if (const size_t used = size % kPageBytes; size < size_ && used != 0)
    std::memset(own_page(size).data() + used, 0, kPageBytes - used);
  pages_.resize((size + kPageBytes - 1) / kPageBytes);
  size_ = size;
}

size_t FileBytes::read(uint64_t offset, std::span<char> out) const {
  const uint64_t end = std::min<uint64_t>(offset + out.size(), size_);
  uint64_t at = offset;
  while (at < end) {
    const size_t count = std::min<uint64_t>(end - at, kPageBytes - at % kPageBytes);
    const std::shared_ptr<Page>& page = pages_[at / kPageBytes];
    std::memcpy(&out[at - offset], (page ? *page : kZeroPage).data() + at % kPageBytes, count);
    at += count;
  }
  return at - offset;
}

void FileBytes::write(uint64_t offset, std::string_view bytes) {
  const uint64_t end = std::min<uint64_t>(offset + bytes.size(), size_);
  for (uint64_t at = offset; at < end;) {
    const size_t count = std::min<uint64_t>(end - at, kPageBytes - at % kPageBytes);
    std::memcpy(own_page(at).data() + at % kPageBytes, &bytes[at - offset], count);
    at += count;
  }
}

void FileBytes::flip_bit(uint64_t offset, unsigned bit) {
  if (offset >= size_) return;
  char& byte = own_page(offset)[offset % kPageBytes];
  byte = static_cast<char>(byte ^ (1u << bit));
}

std::shared_ptr<const char> FileBytes::snapshot(uint64_t offset) const {
  const std::shared_ptr<Page> page = offset < size_ ? pages_[offset / kPageBytes] : nullptr;
  return {page, (page ? *page : kZeroPage).data() + offset % kPageBytes};
}

std::string FileBytes::text() const {
  std::string all(size_, '\0');
  read(0, all);
  return all;
}

}  // namespace ringlet::sim
