// What a client of ours is told about TLS: whether to speak it, whom to trust, and who it is itself.
#pragma once

#include <memory>
#include <string>

#include "net/transport/tls_context.h"

namespace ringlet::cli {

struct ClientTls {
  bool wanted = false;
  std::string ca_file;              // PEM; empty: the authorities that this system trusts
  std::string cert_file, key_file;  // PEM; empty: no certificate is shown. The key may be in the certificate's file

  bool on() const { return wanted || !ca_file.empty() || !cert_file.empty(); }
};

// Errors name the file and the flag.
Result<std::shared_ptr<const TlsContext>> client_context(const ClientTls& tls);

}  // namespace ringlet::cli
