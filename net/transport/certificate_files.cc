// Reads what is there and checks it before anybody relies on it.
#include "net/transport/certificate_files.h"

namespace ringlet {

constexpr const char* kAuthorityPair = "certs/ca.key";
constexpr const char* kSparePair = "certs/spare.key";
constexpr const char* kNodePair = "certs/node.pem";
constexpr uint64_t kFileBytesMax = 1u << 20;

Result<std::string> read_small_file(Disk& disk, const std::string& path) {
  TRY(const auto file, disk.open(path, OpenMode::read));
  TRY(const uint64_t size, file->size_now());
  if (size > kFileBytesMax) return fail(Errc::config, path + " is too large to be a certificate or a key");
  std::string text(size, '\0');
  TRY(const size_t got, file->read_now(0, text));
  text.resize(got);
  return text;
}

Result<KeyAndCertificate> CertificateFiles::read_pair(const std::string& path, const char* what_to_do) {
  TRY(const std::string text, read_small_file(disk_, path));
  KeyAndCertificate pair{text, text};  // a reader of keys passes over certificates, and the other way round
  if (const Status good = check_key(pair); !good)
    return fail(Errc::config, path + ": " + good.error().detail + ": " + what_to_do);
  return pair;
}

// A ca.key that somebody has removed asks for a new authority, so the name is never missing here. A full disk hinders only the mending.
Result<KeyAndCertificate> CertificateFiles::read_authority_or_spare() {
  auto authority = read_pair(
      kAuthorityPair,
      "restore it from a backup, or remove the file to create a new CA, whose certificate all clients will then need");
  if (!authority && authority.error().code == Errc::not_found) return authority;
  if (authority && read_small_file(disk_, kSparePair).value_or("") == authority->key) return authority;
  auto spare = read_pair(kSparePair, "");
  // A certificate with a wrong bit may still be read. Of two for the same key, the one that clients were given counts.
  const std::string trusted = read_small_file(disk_, kAuthorityFile).value_or("");
  const bool is_outvoted = authority && spare && !authority->key.ends_with(trusted) && spare->key.ends_with(trusted) &&
                           check_key({.certificate = trusted, .key = authority->key});
  if (authority && !is_outvoted) (void)replace(kSparePair, authority->key);
  if (!spare || (authority && !is_outvoted)) return authority;
  (void)disk_.link(kAuthorityPair, std::string(kAuthorityPair) + ".damaged");
  if (replace(kAuthorityPair, spare->key))
    log_.warning("tls", "certs/ca.key was corrupt and has been restored from certs/spare.key");
  return spare;
}

Result<KeyAndCertificate> CertificateFiles::read_authority() {
  TRY(KeyAndCertificate authority, read_authority_or_spare());
  authority.certificate = authority.certificate.substr(authority.certificate.find("-----BEGIN CERTIFICATE-----"));
  const auto known = read_small_file(disk_, kAuthorityFile);
  if (!known || *known != authority.certificate) TRY_STATUS(replace(kAuthorityFile, authority.certificate));
  return authority;
}

Result<KeyAndCertificate> CertificateFiles::authority_or_new(bool& is_new) {
  auto authority = read_authority();
  is_new = !authority && authority.error().code == Errc::not_found;
  if (!is_new) return authority;
  TRY(KeyAndCertificate made, make_authority("Ringlet authority"));
  TRY_STATUS(write_authority(made));
  return made;
}

Result<KeyAndCertificate> CertificateFiles::read_node() { return read_pair(kNodePair, "a new one will be created"); }

Status CertificateFiles::write_authority(const KeyAndCertificate& authority) {
  for (const char* path : {kSparePair, kAuthorityPair})
    TRY_STATUS(replace(path, authority.key + authority.certificate));
  return replace(kAuthorityFile, authority.certificate);
}

Status CertificateFiles::write_node(const KeyAndCertificate& node) {
  return replace(kNodePair, node.key + node.certificate);
}

Status CertificateFiles::replace(const std::string& path, const std::string& text) {
  const std::string beside = path + ".new";
  TRY_STATUS(disk_.make_directory("certs"));
  TRY_STATUS(disk_.sync_directory(""));  // or a power cut takes the folder away, and with it what clients trust
  if (const auto there = disk_.exists(beside); there && *there) TRY_STATUS(disk_.remove(beside));
  {
    TRY(const auto file, disk_.open(beside, OpenMode::create));
    TRY_STATUS(file->write_now(0, text));
    TRY_STATUS(file->sync_now());
  }
  TRY_STATUS(disk_.rename(beside, path));
  return disk_.sync_directory("certs");
}

}  // namespace ringlet
