// The fields of fixed types. Each function writes or reads, so the two cannot differ.
#include "core/base/fields.h"

namespace ringlet {

Status Fields::check_end(std::string_view what) const {
  MUST(is_reading());
  if (unknown_version_)
    return fail(Errc::invalid, std::string(what) + " has version " + std::to_string(unknown_version_->first) +
                                   ", but the newest that this release reads is version " +
                                   std::to_string(unknown_version_->second) + ": start the release that wrote it");
  if (!is_valid() || !in_->done()) return fail(Errc::corrupt, std::string(what) + " is corrupt");
  return {};
}

uint8_t Fields::version(uint8_t written, uint8_t oldest, uint8_t newest) {
  MUST(oldest <= written && written <= newest);
  uint8_t version = written;
  big_endian(version);
  if (is_valid() && (version < oldest || version > newest)) {
    unknown_version_ = {version, newest};
    is_valid_ = false;
  }
  return version;
}

void Fields::flags(std::initializer_list<bool*> bits) {
  MUST(bits.size() <= 8);
  unsigned all = 0, position = 0;
  for (const bool* bit : bits) all |= static_cast<unsigned>(*bit) << position++;
  auto byte = static_cast<uint8_t>(all);
  big_endian(byte);
  if (!is_reading()) return;
  all = byte;
  for (bool* bit : bits) *bit = (std::exchange(all, all >> 1) & 1) != 0;
}

void Fields::exactly(Bytes& bytes, size_t size) {
  if (is_reading()) {
    bytes = in_->bytes(size);
    return;
  }
  MUST(bytes.size() == size);
  out_->bytes(bytes);
}

void Fields::as_unsigned(int64_t& number) {
  auto bits = static_cast<uint64_t>(number);
  field(bits);
  if (is_reading()) number = static_cast<int64_t>(bits);
}

void Fields::secret(bool is_set, std::string_view what, std::string_view of) {
  if (is_set && secrets_ != nullptr) secrets_->insert(std::string(what) + std::string(of));
}

void Fields::field(uint64_t& number) {
  if (is_reading())
    number = in_->unsigned_vint();
  else
    out_->unsigned_vint(number);
}

void Fields::field(int64_t& number) {
  if (is_reading())
    number = in_->signed_vint();
  else
    out_->signed_vint(number);
}

void Fields::field(bool& flag) { choice(flag, true); }

void Fields::field(std::string& text) {
  if (is_reading())
    text = in_->sized_bytes();
  else
    out_->sized_bytes(text);
}

void Fields::field(Uuid& id) {
  if (!is_reading()) return out_->bytes(id.bytes());
  if (const BytesView bytes = in_->bytes(sizeof(Uuid)); !in_->bad()) id = uuid_from_bytes(bytes);
}

}  // namespace ringlet
