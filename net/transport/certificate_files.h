// The certificates that the node makes itself, as files in certs/ of the data directory:
//
//   ca.key     the authority: its key and its certificate. Whoever has this file can be any node. All nodes of a ring have the same one:
//              who joins gets it from the node that lets it in, and nobody else does
//   spare.key  the same once more. It takes the place of a ca.key that is damaged, which is kept as ca.key.damaged
//   ca.pem     the authority's certificate alone: what clients trust. Written again from ca.key when it is missing or changed
//   node.pem   the node's key and its certificate
//
// A file is written beside its name, synced and renamed: it is there as a whole or not at all. Blocks: for a worker.
#pragma once

#include "core/env/disk.h"
#include "core/env/log.h"
#include "net/transport/certificate.h"

namespace ringlet {

inline constexpr const char* kAuthorityFile = "certs/ca.pem";

class CertificateFiles {
 public:
  CertificateFiles(Disk& disk, Log& log) : disk_(disk), log_(log) {}
  // Errc::not_found: there is none yet. Errc::config: it cannot be used, and says what to do.
  Result<KeyAndCertificate> read_authority();
  Result<KeyAndCertificate> read_node();
  Result<KeyAndCertificate> authority_or_new(bool& is_new);  // made where there is none
  Status write_authority(const KeyAndCertificate& authority);
  Status write_node(const KeyAndCertificate& node);

 private:
  Result<KeyAndCertificate> read_authority_or_spare();
  Result<KeyAndCertificate> read_pair(const std::string& path, const char* what_to_do);
  Status replace(const std::string& path, const std::string& text);
  Disk& disk_;
  Log& log_;
};

// The whole file; Errc::config for one that is too large to be a certificate.
Result<std::string> read_small_file(Disk& disk, const std::string& path);

}  // namespace ringlet
