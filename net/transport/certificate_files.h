// The certificates that the node makes itself, as files in certs/ of the data directory:
//
//   ca.key     the authority: its key and its certificate. All nodes of a ring that sign have the same one
//   spare.key  the same once more. It takes the place of a ca.key that is damaged, which is kept as ca.key.damaged
//   next.key   the CA that will replace it, while that change is prepared
//   ca.pem     the certificates of both: what clients trust. Written again when it is missing or changed. A node that does not sign has
//              none of the three files above
//   peer.key   the key by which the ring knows this node, with a self-signed certificate that shows corruption; peer-spare.key is a copy
//   node.pem   the node's key and its certificate
//
// A file is written beside its name, synced and renamed: it is there as a whole or not at all. Blocks: for a worker.
#pragma once

#include "core/env/disk.h"
#include "core/env/log.h"
#include "net/transport/certificate.h"

namespace ringlet {

inline constexpr const char* kAuthorityFile = "certs/ca.pem";

struct Authorities {
  KeyAndCertificate current, next;  // `next` may be empty, and so are the keys on a node that does not sign
};

class CertificateFiles {
 public:
  CertificateFiles(Disk& disk, Log& log) : disk_(disk), log_(log) {}
  // Errc::not_found: there is none yet. Errc::config: it cannot be used, and says what to do.
  Result<KeyAndCertificate> read_authority();
  Result<KeyAndCertificate> read_node();
  Result<KeyAndCertificate> authority_or_new(bool& is_new);  // made where there is none
  Status write_authority(const KeyAndCertificate& authority);
  Status write_node(const KeyAndCertificate& node);
  Result<Authorities> read_authorities(bool is_signer, bool& is_new);  // only a signer creates one if there is none
  // After a power cut the current CA is the old or the new one, and a new one that was in next.key is not lost.
  Status write_authorities(const Authorities& authorities);
  Result<KeyAndCertificate> read_peer_key();  // repairs one copy from the other
  Status write_peer_key(const KeyAndCertificate& key);

 private:
  Result<KeyAndCertificate> read_authority_or_spare();
  Result<KeyAndCertificate> read_pair(const std::string& path, const char* what_to_do);
  Status replace(const std::string& path, const std::string& text);
  Status update(const std::string& path, const std::string& text);
  KeyAndCertificate read_next();
  Disk& disk_;
  Log& log_;
};

// The whole file; Errc::config for one that is too large to be a certificate.
Result<std::string> read_small_file(Disk& disk, const std::string& path);

}  // namespace ringlet
