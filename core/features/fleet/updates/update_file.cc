// The signature is checked before a word of the text is believed.
#include "core/features/fleet/updates/update_file.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/utf8.h"
#include "core/catalog/logins/base64.h"
#include "core/crypto/key.h"
#include "core/env/rng.h"
#include "core/features/fleet/updates/signing_keys.h"
#include "core/features/setup/applier.h"
#include "core/features/uplink/records.h"

namespace ringlet {
namespace {

std::string_view first_line_of(UpdateKind kind) {
  return kind == UpdateKind::setup ? "ringlet-setup 1\n" : "ringlet-firmware 1\n";
}

bool is_update(BytesView head, UpdateKind kind) {
  return head.size() == kUpdateHeadBytes && head.starts_with(first_line_of(kind));
}

bool is_signed(BytesView text, BytesView signature, const std::string& trusted_key) {
  CryptoKey key;
  const size_t bytes = size_t{2} + static_cast<uint8_t>(signature[1]);  // what DER says of itself
  return key.read_public(trusted_key) == 0 && key.has_signed(text, signature.substr(0, bytes));
}

Status read_private_key(const std::string& pem, CryptoKey& key) {
  if (key.read_private(pem) == 0 && key.is_ecdsa_256()) return {};
  return invalid("the key is no unencrypted private P-256 key in PEM; `ringlet rollout key FILE` creates one");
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

bool read_part(std::string_view& line, UpdatePart& part) {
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

bool read_setup_notes(std::string_view line, UpdateManifest& update) {
  while (!line.empty()) {
    const std::string_view word = next_word(line);
    if (word == "values") update.has_values = true;
    if (!word.starts_with("key=")) continue;
    auto endorsement = parse_endorsement(word.substr(4));
    if (!endorsement) return false;
    update.endorsement = *std::move(endorsement);
  }
  return true;
}

// An unknown line might restrict the setup, so it is an error.
bool read_setup_line(std::string_view line, UpdateManifest& update) {
  const std::string_view name = next_word(line);
  if (name == "revision") return read_number(line, update.built_s);
  if (name == "part") return read_part(line, update.parts.emplace_back()) && read_setup_notes(line, update);
  while (name == "sites" && !line.empty()) update.sites.emplace_back(next_word(line));
  return name == "sites";
}

Status check_setup_manifest(const UpdateManifest& update) {
  if (update.built_s == 0 || update.built_s > kSetupRevisionMax)
    return invalid("a setup's revision must be between 1 and " + std::to_string(kSetupRevisionMax));
  if (update.parts.size() != 1 || update.parts.front().bytes > setup::kFileBytesMax)
    return invalid("a setup must be one file of at most 512 KiB");
  return check_site_patterns(update.sites);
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

Status check_site_patterns(const std::vector<std::string>& sites) {
  if (sites.empty()) return invalid("a setup must name its sites, or * for all");
  for (const std::string& site : sites)
    if (site != "*" && !is_uplink_name(site.substr(0, site.size() - (site.ends_with('*') ? 1 : 0))))
      return invalid("'" + printable(site) + "' is neither a site's name nor the start of one followed by *");
  return {};
}

bool matches_site(std::string_view pattern, std::string_view site) {
  return pattern.ends_with('*') ? site.starts_with(pattern.substr(0, pattern.size() - 1)) : site == pattern;
}

bool UpdateManifest::is_for(std::string_view site) const {
  return sites.empty() ||
         std::ranges::any_of(sites, [site](std::string_view pattern) { return matches_site(pattern, site); });
}

UpdateKind kind_of_update(BytesView head) {
  return head.starts_with(first_line_of(UpdateKind::setup)) ? UpdateKind::setup : UpdateKind::firmware;
}

Result<UpdateManifest> read_unverified_update_head(BytesView head, UpdateKind kind) {
  const bool is_setup = kind == UpdateKind::setup;
  if (!is_update(head, kind))
    return fail(Errc::corrupt,
                is_setup ? "the file is not a signed setup" : "the file is not a Ringlet firmware update");
  BytesView text = head.substr(0, kUpdateTextBytes);
  text = text.substr(0, text.find('\0'));
  UpdateManifest update;
  for (text.remove_prefix(first_line_of(kind).size()); !text.empty();) {
    const size_t end = std::min(text.find('\n'), text.size());
    if (!(is_setup ? read_setup_line : read_line)(text.substr(0, end), update))
      return fail(Errc::corrupt, "the update's manifest is invalid");
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  if (update.parts.empty()) return fail(Errc::corrupt, "the update has no parts");
  if (!is_setup) return update;
  if (const Status valid = check_setup_manifest(update); !valid) return fail(Errc::corrupt, valid.error().detail);
  update.board = kSetupBoard;
  update.version = std::to_string(update.built_s);
  return update;
}

Result<UpdateManifest> read_update_head(BytesView head, const std::string& trusted_key, UpdateKind kind) {
  if (is_update(head, kind) && !is_signed(head.substr(0, kUpdateTextBytes), head.substr(kUpdateTextBytes), trusted_key))
    return fail(
        Errc::unauthorized,
        kind == UpdateKind::setup
            ? "the setup was altered or is not signed with the key that this site trusts (--hub-setup-key)"
            : "the update is corrupt or is not signed with the key that this gateway trusts (/etc/signed-by.pem)");
  return read_unverified_update_head(head, kind);
}

Result<std::string> make_signing_key(RngSource& rng) {
  CryptoKey key;
  const auto pem = key.derive(rng.secret(CryptoKey::kSecretBytes)) == 0 ? key.private_pem() : std::nullopt;
  if (!pem) return fail(Errc::io, "cannot create a signing key; try again");
  return *pem;
}

Result<std::string> public_key_line(const std::string& private_key) {
  CryptoKey key;
  TRY_STATUS(read_private_key(private_key, key));
  const std::optional<Bytes> der = key.public_der();
  if (!der) return invalid("the key has no public half; `ringlet rollout key FILE` creates a new key");
  return to_base64(*der);
}

Result<std::string> public_key_pem(std::string_view line) {
  std::string pem = "-----BEGIN PUBLIC KEY-----\n" + std::string(line) + "\n-----END PUBLIC KEY-----\n";
  CryptoKey key;
  if (key.read_public(pem) == 0 && key.is_ecdsa_256()) return pem;
  return fail(Errc::config, "--hub-setup-key is no public key: give the whole line that `ringlet rollout key` prints");
}

Result<Bytes> sign_setup(std::string_view text, uint64_t revision, const std::vector<std::string>& sites,
                         const std::string& private_key, bool has_values,
                         const std::optional<Endorsement>& endorsement) {
  TRY_STATUS(check_setup_manifest({.built_s = revision, .parts = {{0, text.size(), ""}}, .sites = sites}));
  CryptoKey key;
  TRY_STATUS(read_private_key(private_key, key));
  if (endorsement && endorsement->key != public_key_line(private_key).value_or(""))
    return invalid("the endorsement is for another key; sign with the key that it endorses");
  Sha256 of_part;
  of_part.add(text);
  Bytes file = Bytes(first_line_of(UpdateKind::setup)) + "revision " + std::to_string(revision) + "\nsites";
  for (const std::string& site : sites) file += " " + site;
  file += "\npart 0 " + std::to_string(text.size()) + " " + of_part.finish_as_hex();
  if (has_values) file += " values";
  if (endorsement) file += " key=" + endorsement_text(*endorsement);
  file += "\n";
  if (file.size() > kUpdateTextBytes)
    return invalid("the list of sites does not fit into a signature; use a pattern such as store-*");
  file.resize(kUpdateTextBytes);
  const std::optional<Bytes> signature = key.sign(file);
  if (!signature) return invalid("cannot sign with this key; `ringlet rollout key FILE` creates a new one");
  file.append(*signature).resize(kUpdateHeadBytes);
  return file.append(text);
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
  const auto manifest = read_unverified_update_head(head_of(offer), kind_of_update(offer.text));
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
