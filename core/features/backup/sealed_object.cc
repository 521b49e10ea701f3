// The cipher's key and the key's ID are derived separately from the user's key.
#include "core/features/backup/sealed_object.h"

#include <sodium/crypto_aead_xchacha20poly1305.h>

#include <algorithm>

#include "core/base/checksum.h"
#include "core/base/must.h"
#include "core/catalog/logins/password_hash.h"

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 1;
constexpr size_t kRandomAt = 10, kHeaderBytes = kRandomAt + kSealedRandomBytes;
static_assert(kSealedRandomBytes + sizeof(uint64_t) == crypto_aead_xchacha20poly1305_ietf_NPUBBYTES);

size_t tag_bytes(BytesView key) { return key.empty() ? sizeof(uint64_t) : crypto_aead_xchacha20poly1305_ietf_ABYTES; }
size_t frame_bytes(uint64_t left) { return static_cast<size_t>(std::min<uint64_t>(left, kSealedFrameBytes)); }
const unsigned char* raw(BytesView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

Bytes cipher_key(BytesView key) {
  MUST(key.empty() || key.size() == kBackupKeyBytes);
  return key.empty() ? Bytes() : hmac_sha256(key, "cipher");
}

Bytes nonce_of(BytesView additional, uint64_t frame) {
  Bytes nonce(additional.substr(kRandomAt, kSealedRandomBytes));
  ByteWriter(nonce).little(frame);
  return nonce;
}

uint64_t checksum_of(BytesView content, BytesView additional, uint64_t frame) {
  return hash64(content, hash64(additional, frame));
}

bool open_frame(BytesView key, BytesView additional, uint64_t frame, BytesView sealed, Bytes& out) {
  const size_t at = out.size(), bytes = sealed.size() - tag_bytes(key);
  if (key.empty()) {
    out += sealed.substr(0, bytes);
    return load_little<uint64_t>(sealed.data() + bytes) == checksum_of(sealed.substr(0, bytes), additional, frame);
  }
  out.resize(at + bytes);
  return crypto_aead_xchacha20poly1305_ietf_decrypt(reinterpret_cast<unsigned char*>(out.data() + at), nullptr, nullptr,
                                                    raw(sealed), sealed.size(), raw(additional), additional.size(),
                                                    raw(nonce_of(additional, frame)), raw(key)) == 0;
}

}  // namespace

Bytes backup_key_id(BytesView key) { return key.empty() ? Bytes() : hmac_sha256(key, "id").substr(0, 8); }

uint64_t sealed_bytes(BytesView key, uint64_t content_bytes) {
  const uint64_t frames = std::max<uint64_t>(1, (content_bytes + kSealedFrameBytes - 1) / kSealedFrameBytes);
  return kHeaderBytes + content_bytes + frames * tag_bytes(key);
}

ObjectSealer::ObjectSealer(BytesView key, BytesView context, uint64_t content_bytes, BytesView random)
    : key_(cipher_key(key)), left_(content_bytes) {
  MUST(random.size() == kSealedRandomBytes);
  ByteWriter out(additional_);
  out.u8(kVersion);
  out.u8(key.empty() ? 0 : 1);
  out.little(content_bytes);
  out.bytes(key.empty() ? Bytes(kSealedRandomBytes, '\0') : Bytes(random));
  out.bytes(context);
}

size_t ObjectSealer::next_frame_bytes() const { return frame_bytes(left_); }

Bytes ObjectSealer::seal(BytesView content) {
  MUST(!is_done() && content.size() == next_frame_bytes());
  Bytes sealed = frames_ == 0 ? additional_.substr(0, kHeaderBytes) : Bytes();
  if (key_.empty()) {
    sealed += content;
    ByteWriter(sealed).little(checksum_of(content, additional_, frames_));
  } else {
    const size_t at = sealed.size();
    sealed.resize(at + content.size() + tag_bytes(key_));
    MUST(crypto_aead_xchacha20poly1305_ietf_encrypt(reinterpret_cast<unsigned char*>(sealed.data() + at), nullptr,
                                                    raw(content), content.size(), raw(additional_), additional_.size(),
                                                    nullptr, raw(nonce_of(additional_, frames_)), raw(key_)) == 0);
  }
  left_ -= content.size();
  ++frames_;
  return sealed;
}

ObjectOpener::ObjectOpener(BytesView key, BytesView context) : key_(cipher_key(key)), context_(context) {}

Result<Bytes> ObjectOpener::feed(BytesView sealed) {
  pending_ += sealed;
  Bytes content;
  if (additional_.empty()) {
    if (pending_.size() < kHeaderBytes) return content;
    if (pending_[0] != kVersion || pending_[1] != (key_.empty() ? 0 : 1))
      return fail(Errc::corrupt, "its header is invalid");
    left_ = load_little<uint64_t>(pending_.data() + 2);
    additional_ = pending_.substr(0, kHeaderBytes) + context_;
    pending_.erase(0, kHeaderBytes);
  }
  BytesView rest = pending_;
  while (!rest.empty()) {
    if (frames_ > 0 && left_ == 0) return fail(Errc::corrupt, "it has extra bytes at its end");
    const size_t bytes = frame_bytes(left_) + tag_bytes(key_);
    if (rest.size() < bytes) break;
    if (!open_frame(key_, additional_, frames_, rest.substr(0, bytes), content))
      return fail(Errc::corrupt, key_.empty() ? "checksum mismatch" : "authentication failed");
    rest.remove_prefix(bytes);
    left_ -= frame_bytes(left_);
    ++frames_;
  }
  pending_.erase(0, pending_.size() - rest.size());
  return content;
}

Status ObjectOpener::finish() const {
  return frames_ > 0 && left_ == 0 ? Status{} : fail(Errc::corrupt, "it is truncated");
}

Bytes seal_whole(BytesView key, BytesView context, BytesView content, BytesView random) {
  ObjectSealer sealer(key, context, content.size(), random);
  Bytes sealed;
  while (!sealer.is_done()) {
    const size_t bytes = sealer.next_frame_bytes();
    sealed += sealer.seal(content.substr(0, bytes));
    content.remove_prefix(bytes);
  }
  return sealed;
}

Result<Bytes> open_whole(BytesView key, BytesView context, BytesView sealed) {
  ObjectOpener opener(key, context);
  TRY(Bytes content, opener.feed(sealed));
  TRY_STATUS(opener.finish());
  return content;
}

}  // namespace ringlet
