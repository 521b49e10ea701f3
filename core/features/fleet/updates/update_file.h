// UpdateFile: the signed head of a firmware update or a setup, and whether firmware may be installed here.
//
// An update is a text of 4,096 bytes (padded with zeros), a signature of 512 (DER, padded), then the parts one behind the other. The text:
//   ringlet-firmware 1
//   board qemu-arm64
//   version 0.2.0
//   built 1798000000                  seconds since 1970, of the commit: never goes back on a gateway
//   data-formats 1 1                  the oldest format version that it reads, and the oldest that it can go on writing
//   newest-format 2                   the newest that it supports (core/catalog/format_version.h); release 0.1.0 skips this line
//   part OFFSET BYTES SHA256          where in a slot; one line for each part
// The signature is ECDSA over P-256 and the SHA-256 of those 4,096 bytes. firmware/update.py writes what this reads.
//
// A setup, in version 1, has the same layout, and its only part is the setup file. Its first line keeps it from passing for firmware:
//   ringlet-setup 1
//   revision 7
//   sites north store-*               the intended sites; a final * matches any rest of a name
//   part 0 BYTES SHA256 [values] [key=ENDORSEMENT]
// Release 0.4.0 skips the words after the checksum, so its hubs pass such a setup on. `values` says that the file has values for each
// site, and the endorsement (signing_keys.h) introduces the key that has signed it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/catalog/format_version.h"
#include "core/catalog/logins/sha256.h"
#include "core/features/fleet/updates/messages.h"

namespace ringlet {

class RngSource;

enum class UpdateKind : uint8_t { firmware, setup };
// A rollout treats a setup as an update for this board, whose version and build time are its revision.
inline constexpr const char* kSetupBoard = "setup";
inline constexpr uint64_t kSetupRevisionMax = (uint64_t{1} << 53) - 1;  // exact in JSON

struct UpdatePart {
  uint64_t offset_bytes = 0, bytes = 0;
  std::string sha256;  // hexadecimal

  bool operator==(const UpdatePart&) const = default;
};

// An offline key's statement that a signing key replaces the earlier ones.
struct Endorsement {
  uint64_t revision = 0;
  std::vector<std::string> sites;
  std::string key;  // as public_key_line() gives it
  Bytes signature;
};

struct UpdateManifest {
  std::string board, version;
  uint64_t built_s = 0;
  uint64_t oldest_format_read = 1, format_written = 1, newest_format = 1;
  std::vector<UpdatePart> parts;
  std::vector<std::string> sites = {};  // of a setup
  bool has_values = false;
  std::optional<Endorsement> endorsement = {};

  uint64_t file_bytes() const;
  bool is_setup() const { return !sites.empty(); }
  bool is_for(std::string_view site) const;  // firmware is for every site
};

inline constexpr size_t kUpdateTextBytes = 4096, kUpdateHeadBytes = kUpdateTextBytes + 512;
inline constexpr uint64_t kSlotBytes = 96 << 20, kUpdateBytesMax = 128 << 20;
inline constexpr const char* kTrustedKeyFile = "/etc/signed-by.pem";

// Errc::corrupt: no update, or a damaged one. Errc::unauthorized: not signed with the key whose public half (PEM) is `trusted_key`.
Result<UpdateManifest> read_update_head(BytesView head, const std::string& trusted_key,
                                        UpdateKind kind = UpdateKind::firmware);
// For a hub, or a client that only plans; never to install.
Result<UpdateManifest> read_unverified_update_head(BytesView head, UpdateKind kind = UpdateKind::firmware);
UpdateKind kind_of_update(BytesView head);

// Private keys are PEM. A public key for setups is one line: the Base64 of its PEM.
Result<std::string> make_signing_key(RngSource& rng);
Result<std::string> public_key_line(const std::string& private_key);
Result<std::string> public_key_pem(std::string_view line);
Result<Bytes> sign_setup(std::string_view text, uint64_t revision, const std::vector<std::string>& sites,
                         const std::string& private_key, bool has_values = false,
                         const std::optional<Endorsement>& endorsement = {});
Status check_site_patterns(const std::vector<std::string>& sites);  // Errc::invalid
bool matches_site(std::string_view pattern, std::string_view site);

// Errc::invalid, with why: for another board, older than what runs, or unable to work with data of the format `data`.
Status fits(const UpdateManifest& update, const std::string& board, uint64_t running_built_s, FormatVersion data);

UpdateOffer offer_of(BytesView head);  // REQUIRES: kUpdateHeadBytes
Bytes head_of(const UpdateOffer& offer);
std::string id_of(const UpdateOffer& offer);  // 16 hexadecimal digits of the head's SHA-256

// Compares a whole file, which it is given piece by piece, with the offer's head and the checksums in it.
class UpdateChecker {
 public:
  explicit UpdateChecker(const UpdateOffer& offer);
  void add(BytesView piece);
  bool is_whole() const { return is_valid_ && part_ == parts_.size(); }

 private:
  std::vector<UpdatePart> parts_;  // the first is the head; `bytes` counts down
  size_t part_ = 0;
  std::optional<Sha256> hash_{std::in_place};
  bool is_valid_ = false;
};

}  // namespace ringlet
