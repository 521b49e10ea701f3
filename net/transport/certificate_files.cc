// Reads what is there and checks it before anybody relies on it.
#include "net/transport/certificate_files.h"

namespace ringlet {

constexpr const char* kAuthorityPair = "certs/ca.key";
constexpr const char* kSparePair = "certs/spare.key";
constexpr const char* kNodePair = "certs/node.pem";
constexpr const char* kNextPair = "certs/next.key";
constexpr const char *kPeerPair = "certs/peer.key", *kSparePeerPair = "certs/peer-spare.key";
constexpr uint64_t kFileBytesMax = 1u << 20;

// Moves the first certificate out of a PEM text. The result is empty if there is none.
static std::string take_certificate(std::string& text) {
  const size_t begin = text.find("-----BEGIN CERTIFICATE-----");
  if (begin == std::string::npos) return {};
  const size_t end = text.find('\n', text.find("-----END CERTIFICATE-----", begin));
  std::string certificate = text.substr(begin, end == std::string::npos ? end : end + 1 - begin);
  text.erase(begin, certificate.size());
  return certificate;
}

// Earlier releases repeated the certificate in the ca.key of a node that joined.
static KeyAndCertificate split_pair(std::string text) {
  std::string certificates;
  for (std::string one = take_certificate(text); !one.empty(); one = take_certificate(text))
    if (!certificates.contains(one)) certificates += one;
  return {std::move(certificates), std::move(text)};
}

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
  std::string bundle = read_small_file(disk_, kAuthorityFile).value_or("");
  const std::string trusted = take_certificate(bundle);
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
  authority = split_pair(authority.key);
  // A file that only repeats a certificate is left as it is, so that a node with a full disk starts.
  const std::string trusted = split_pair(authority.certificate + read_next().certificate).certificate;
  if (split_pair(read_small_file(disk_, kAuthorityFile).value_or("")) != KeyAndCertificate{trusted, ""})
    TRY_STATUS(replace(kAuthorityFile, trusted));
  return authority;
}

// A corrupt file counts as missing, because the node can fetch the key again.
KeyAndCertificate CertificateFiles::read_next() {
  return split_pair(read_pair(kNextPair, "").value_or(KeyAndCertificate{}).key);
}

Result<Authorities> CertificateFiles::read_authorities(bool is_signer, bool& is_new) {
  Authorities found;
  if (is_signer) {
    TRY(found.current, authority_or_new(is_new));
    found.next = read_next();
    return found;
  }
  std::string bundle = read_small_file(disk_, kAuthorityFile).value_or("");
  found.current.certificate = take_certificate(bundle);
  found.next.certificate = take_certificate(bundle);
  if (!read_certificate(found.current.certificate))
    return fail(Errc::config, "certs/ca.pem is missing or corrupt: copy it from another node of the ring");
  return found;
}

Status CertificateFiles::write_authorities(const Authorities& authorities) {
  const auto& [current, next] = authorities;
  for (const KeyAndCertificate* pair : {&current, &next})
    if (!pair->key.empty()) TRY_STATUS(check_key(*pair));
  const auto text = [](const KeyAndCertificate& pair) { return pair.key.empty() ? "" : pair.key + pair.certificate; };
  for (const char* path : {kSparePair, kAuthorityPair}) TRY_STATUS(update(path, text(current)));
  TRY_STATUS(update(kNextPair, text(next)));
  return update(kAuthorityFile, current.certificate + next.certificate);
}

Result<KeyAndCertificate> CertificateFiles::read_peer_key() {
  auto pair = read_pair(kPeerPair, "restore it from a backup");
  if (!pair) {
    auto spare = read_pair(kSparePeerPair, "");
    if (!spare) return pair;
    pair = std::move(spare);
  }
  KeyAndCertificate key = split_pair(pair->key);
  (void)write_peer_key(key);  // one copy is enough to start
  return key;
}

Status CertificateFiles::write_peer_key(const KeyAndCertificate& key) {
  for (const char* path : {kPeerPair, kSparePeerPair}) TRY_STATUS(update(path, key.key + key.certificate));
  return {};
}

// Writes only what differs, and removes the file for an empty text. An earlier call may have failed before it synced the directory.
Status CertificateFiles::update(const std::string& path, const std::string& text) {
  const auto present = read_small_file(disk_, path);
  if (text.empty()) {
    if (!present && present.error().code == Errc::not_found) return {};
    TRY_STATUS(disk_.remove(path));
  } else if (!present || *present != text) {
    return replace(path, text);
  }
  return disk_.sync_directory("certs");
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
