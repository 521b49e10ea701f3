// FileBytes: the contents of a simulated file. Copies share their pages until one of them writes, so a frozen disk and its
// survivors cost pointers instead of bytes.
//
// Always holds: the bytes of the last page beyond size() are zeros, and so are those of a page that was never written.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace ringlet::sim {

class FileBytes {
 public:
  static constexpr size_t kPageBytes = 4096;
  using Page = std::array<char, kPageBytes>;

  uint64_t size() const { return size_; }
  void resize(uint64_t size);
  // These three stop at size().
  size_t read(uint64_t offset, std::span<char> out) const;
  void write(uint64_t offset, std::string_view bytes);
  void flip_bit(uint64_t offset, unsigned bit);
  // Points at that byte in a page that later writes do not change.
  std::shared_ptr<const char> snapshot(uint64_t offset) const;
  std::string text() const;

 private:
  Page& own_page(uint64_t offset);

  std::vector<std::shared_ptr<Page>> pages_;
  uint64_t size_ = 0;
};

}  // namespace ringlet::sim
