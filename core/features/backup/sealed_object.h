// Sealed objects: the bytes of a backup as they are stored, checksummed or encrypted in frames, so that memory does not grow with them.
//
// Version 1. Integers are little-endian.
//   header   u8 version, u8 cipher (0: none, 1: XChaCha20-Poly1305), u64 content bytes, 16 random bytes (zeros without a cipher)
//   frames   kSealedFrameBytes of content each, the last one shorter, at least one; each followed by its tag
// With a cipher the tag has 16 bytes, the nonce is the random bytes and the frame's u64 number, and the additional data is the header and
// the context. Without one the tag is the u64 hash64 of the content, seeded with all of those.
//
// The context says what the object is, so an object that was renamed, truncated, reordered or swapped fails to open.
#pragma once

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet {

inline constexpr size_t kSealedFrameBytes = size_t{64} << 10, kSealedRandomBytes = 16, kBackupKeyBytes = 32;

// In all of these a key is kBackupKeyBytes long, or empty for no encryption.
Bytes backup_key_id(BytesView key);  // 8 bytes that tell keys apart and reveal nothing; empty for no key
uint64_t sealed_bytes(BytesView key, uint64_t content_bytes);

class ObjectSealer {
 public:
  ObjectSealer(BytesView key, BytesView context, uint64_t content_bytes, BytesView random);  // `random` is never reused
  size_t next_frame_bytes() const;
  Bytes seal(
      BytesView
          content);  // the next frame, after the header if it is the first. REQUIRES: next_frame_bytes() of content
  bool is_done() const { return frames_ > 0 && left_ == 0; }

 private:
  const Bytes key_;
  Bytes additional_;
  uint64_t left_, frames_ = 0;
};

class ObjectOpener {
 public:
  ObjectOpener(BytesView key, BytesView context);
  Result<Bytes> feed(
      BytesView sealed);  // returns the content of the frames that are now complete and authentic. Errc::corrupt
  Status finish() const;  // Errc::corrupt if the object is truncated

 private:
  const Bytes key_, context_;
  Bytes additional_, pending_;
  uint64_t left_ = 0, frames_ = 0;
};

Bytes seal_whole(BytesView key, BytesView context, BytesView content, BytesView random);
Result<Bytes> open_whole(BytesView key, BytesView context, BytesView sealed);

}  // namespace ringlet
