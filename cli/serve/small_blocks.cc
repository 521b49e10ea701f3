// The program's operator new and delete: small blocks that a thread has freed are kept for its next requests, without a lock.
//
// The C library does so, too, but keeps seven of each size, and a node has hundreds of requests under way that begin and end together: its
// heap then took a seventh of a ring's processor time. Sanitizers keep their own operators.
// Very large blocks get huge pages where the kernel offers them.
#include <malloc.h>
#include <sys/mman.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <new>

#if !__has_feature(address_sanitizer) && !__has_feature(thread_sanitizer)

namespace {

// Class n holds blocks of 16 n + 8 bytes or more, which is what malloc() hands out.
constexpr size_t kStepBytes = 16, kExtraBytes = 8, kClasses = 40;
constexpr size_t kKeptBytesMax = 8u << 10;  // of each class and thread

struct FreeBlock {
  FreeBlock* next;
};
struct SizeClass {
  FreeBlock* first;
  size_t kept_bytes;
};
constinit thread_local SizeClass classes[kClasses] = {};

// Each copy of a very large value is a new mapping, and faulting it in page by page costs several times as much as the copy. A huge page
// can make up to 2 MiB resident that the block never uses, so the blocks that a small --memory allows do not get any.
constexpr size_t kHugeBlockBytesMin = 8u << 20;

void request_huge_pages(void* block, size_t bytes) {
  constexpr size_t kPageBytes = 4096, kMappingHeaderBytesMax = 16;
  const size_t offset = reinterpret_cast<uintptr_t>(block) % kPageBytes;
  if (offset > kMappingHeaderBytesMax) return;  // it is part of the heap, where the advice would outlive it
  (void)madvise(static_cast<char*>(block) - offset, offset + bytes, MADV_HUGEPAGE);
}

}  // namespace

void* operator new(size_t bytes) {
  if (bytes <= (kClasses - 1) * kStepBytes + kExtraBytes) {
    const size_t number = std::max<size_t>((bytes + kStepBytes - kExtraBytes - 1) / kStepBytes, 1);
    bytes = number * kStepBytes + kExtraBytes;
    if (SizeClass& kept = classes[number]; kept.first != nullptr) {
      FreeBlock* const block = kept.first;
      kept.first = block->next;
      kept.kept_bytes -= bytes;
      return block;
    }
  }
  void* const block = std::malloc(bytes);
  if (block == nullptr) std::abort();
  if (bytes >= kHugeBlockBytesMin) [[unlikely]]
    request_huge_pages(block, bytes);
  return block;
}

void operator delete(void* block) noexcept {
  if (block == nullptr) return;
  const size_t number = (malloc_usable_size(block) - kExtraBytes) / kStepBytes;
  if (number >= kClasses || classes[number].kept_bytes >= kKeptBytesMax) return std::free(block);
  SizeClass& kept = classes[number];
  kept.first = new (block) FreeBlock{kept.first};
  kept.kept_bytes += number * kStepBytes + kExtraBytes;
}

void operator delete(void* block, size_t) noexcept { operator delete(block); }

#endif
