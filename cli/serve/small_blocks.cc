// The program's operator new and delete: small blocks that a thread has freed are kept for its next requests, without a lock.
//
// The C library does so, too, but keeps seven of each size, and a node has hundreds of requests under way that begin and end together: its
// heap then took a seventh of a ring's processor time. Sanitizers keep their own operators.
#include <malloc.h>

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
