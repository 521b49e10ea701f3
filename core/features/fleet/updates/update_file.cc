// The signature is checked before a word of the text is believed.
#include "core/features/fleet/updates/update_file.h"

#include <mbedtls/pk.h>
#include <mbedtls/sha256.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace ringlet {
namespace {

struct PublicKey : mbedtls_pk_context {
  PublicKey() { mbedtls_pk_init(this); }
  ~PublicKey() { mbedtls_pk_free(this); }
  PublicKey(const PublicKey&) = delete;
};

constexpr std::string_view kBegins = "ringlet-firmware 1\n";

bool is_update(BytesView head) { return head.size() == kUpdateHeadBytes && head.starts_with(kBegins); }

const unsigned char* raw(BytesView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

bool is_signed(BytesView text, BytesView signature, const std::string& trusted_key) {
  PublicKey key;
  if (mbedtls_pk_parse_public_key(&key, raw(trusted_key), trusted_key.size() + 1) != 0)
    return false;  // with the zero behind it
  std::array<unsigned char, 32> digest;
  if (mbedtls_sha256(raw(text), text.size(), digest.data(), 0) != 0) return false;
  const size_t bytes =
      std::min(signature.size(), size_t{2} + static_cast<uint8_t>(signature[1]));  // what DER says of itself
  return mbedtls_pk_verify(&key, MBEDTLS_MD_SHA256, digest.data(), digest.size(), raw(signature), bytes) == 0;
}

// Takes the first word off `line`.
std::string_view next_word(std::string_view& line) {
  const size_t end = std::min(line.find(' '), line.size());
  const std::string_view word = line.substr(0, end);
  line.remove_prefix(std::min(end + 1, line.size()));
  return word;
}

bool read_number(std::string_view word, uint64_t& number) {
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
  return error == std::errc() && end == word.data() + word.size();
}

bool read_part(std::string_view line, UpdatePart& part) {
  if (!read_number(next_word(line), part.offset_bytes) || !read_number(next_word(line), part.bytes)) return false;
  part.sha256 = next_word(line);
  return part.sha256.size() == 64 && part.offset_bytes <= kSlotBytes && part.bytes <= kSlotBytes - part.offset_bytes;
}

bool read_line(std::string_view line, UpdateManifest& update) {
  const std::string_view name = next_word(line);
  if (name == "board")
    update.board = line;
  else if (name == "version")
    update.version = line;
  else if (name == "built")
    return read_number(line, update.built_s);
  else if (name == "data-formats")
    return read_number(next_word(line), update.oldest_format_read) &&
           read_number(next_word(line), update.format_written);
  else if (name == "newest-format")
    return read_number(line, update.newest_format);
  else if (name == "part")
    return read_part(line, update.parts.emplace_back());
  return true;  // lines of later versions change nothing for this one
}

std::string sha256_of_head(const UpdateOffer& offer) {
  Sha256 hash;
  hash.add(head_of(offer));
  return hash.finish_as_hex();
}

Bytes without_padding(BytesView bytes) { return Bytes(bytes.substr(0, bytes.find_last_not_of('\0') + 1)); }

}  // namespace

uint64_t UpdateManifest::file_bytes() const {
  uint64_t bytes = kUpdateHeadBytes;
  for (const UpdatePart& part : parts) bytes += part.bytes;
  return bytes;
}

Result<UpdateManifest> read_unverified_update_head(BytesView head) {
  if (!is_update(head)) return fail(Errc::corrupt, "the file is not a Ringlet firmware update");
  BytesView text = head.substr(0, kUpdateTextBytes);
  text = text.substr(0, text.find('\0'));
  UpdateManifest update;
  for (text.remove_prefix(kBegins.size()); !text.empty();) {
    const size_t end = std::min(text.find('\n'), text.size());
    if (!read_line(text.substr(0, end), update)) return fail(Errc::corrupt, "the update's manifest is invalid");
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  if (update.parts.empty()) return fail(Errc::corrupt, "the update has no parts");
  return update;
}

Result<UpdateManifest> read_update_head(BytesView head, const std::string& trusted_key) {
  if (is_update(head) && !is_signed(head.substr(0, kUpdateTextBytes), head.substr(kUpdateTextBytes), trusted_key))
    return fail(Errc::unauthorized,
                "the update is corrupt or is not signed with the key that this gateway trusts (/etc/signed-by.pem)");
  return read_unverified_update_head(head);
}

Status fits(const UpdateManifest& update, const std::string& board, uint64_t running_built_s, FormatVersion data) {
  if (update.board != board)
    return fail(Errc::invalid, "the update is for " + update.board + ", but this board is " + board);
  if (update.built_s < running_built_s)
    return fail(
        Errc::invalid,
        "the update is older than the running firmware; use `ringlet firmware rollback` to boot the other slot");
  const uint64_t needed = std::max(update.oldest_format_read, update.format_written);
  if (std::max(update.newest_format, needed) < data.raw)
    return fail(Errc::invalid, "the update does not support data format " + to_string(data) +
                                   ", which this gateway's data has: install a newer release");
  if (needed > kNewestFormat.raw)
    return fail(Errc::invalid,
                "the update writes data format " + std::to_string(needed) +
                    ", which would prevent a rollback to the running firmware; install an intermediate release first");
  return require_format(data, FormatVersion{static_cast<uint32_t>(needed)}, "this update");
}

UpdateOffer offer_of(BytesView head) {
  MUST(head.size() == kUpdateHeadBytes);
  return {without_padding(head.substr(0, kUpdateTextBytes)), without_padding(head.substr(kUpdateTextBytes))};
}

Bytes head_of(const UpdateOffer& offer) {
  Bytes head = offer.text;
  head.resize(kUpdateTextBytes);
  head.append(offer.signature).resize(kUpdateHeadBytes);
  return head;
}

std::string id_of(const UpdateOffer& offer) { return sha256_of_head(offer).substr(0, 16); }

UpdateChecker::UpdateChecker(const UpdateOffer& offer) {
  const auto manifest = read_unverified_update_head(head_of(offer));
  if (!manifest) return;
  is_valid_ = true;
  parts_.push_back({0, kUpdateHeadBytes, sha256_of_head(offer)});
  for (const UpdatePart& part : manifest->parts) parts_.push_back(part);
}

void UpdateChecker::add(BytesView piece) {
  for (; part_ < parts_.size() && hash_; ++part_, hash_.emplace()) {
    UpdatePart& part = parts_[part_];
    const BytesView taken = piece.substr(0, static_cast<size_t>(part.bytes));
    hash_->add(taken);
    piece.remove_prefix(taken.size());
    part.bytes -= taken.size();
    if (part.bytes > 0) return;
    if (hash_->finish_as_hex() != part.sha256) is_valid_ = false;
  }
  if (!piece.empty()) is_valid_ = false;
}

}  // namespace ringlet
