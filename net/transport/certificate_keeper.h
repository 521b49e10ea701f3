// CertificateKeeper: which certificates the node shows, at any time. It makes its own at the first start and renews them; where an
// operator brought others, it shows those, and takes them anew when their files change.
//
// Always holds
//   - a certificate that cannot be used never replaces one that can: the old one stays, and the log says why
//   - files are read and keys are made on the worker; the rest is on the executor that called start()
//   - running connections are left alone: only new ones get the new certificate
// At the start an unusable file that an operator named is an error; later it is a line in the log.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/env/env.h"
#include "core/env/task_group.h"
#include "net/transport/certificate_plan.h"
#include "net/transport/tls_server.h"

namespace ringlet {

struct CertificateOptions {
  // Brought by an operator, as absolute paths; empty: the node makes its own. The key may be in the certificate's file.
  std::string certificate_file, key_file;
  std::string client_authority_file;  // who signs clients' certificates; empty: clients are not asked for one
  std::vector<std::string> hosts;     // that clients know the node by, besides what the machine knows of itself
  bool every_address = false;         // clients may connect to any address of the machine
  Seconds built{};
  std::function<Status()> on_renewal = {};  // on the worker, with each new certificate but the first
  bool is_signer = true;                    // false: the node has no CA key, and its own certificate is self-signed
};

struct CertificateState {
  bool brought = false;              // by an operator
  std::string file, authority_file;  // authority_file: what clients have to trust; empty where the node does not know
  CertificateFacts node, authority;
  std::string authority_text;       // PEM
  std::string next_authority_text;  // PEM; empty unless a change of the CA is prepared
  std::string trouble;              // why a newer one is not in use; empty: all is well
};

class CertificateKeeper {
 public:
  CertificateKeeper(Env& env, TlsServer& server, CertificateOptions options)
      : env_(env), server_(server), options_(std::move(options)) {}
  Task<Status> start();
  Task<void> stop();
  Task<Status> reload();  // now, not at the next look
  Task<Status> renew();   // the node's own is made anew, whatever its age
  const CertificateState& state() const { return state_; }

 private:
  struct Texts {  // of everything that is in use: what differs from it is news
    KeyAndCertificate own;
    std::string client_authority;
    std::string authorities;
    bool operator==(const Texts&) const = default;
  };
  struct Found {  // by the worker
    Texts texts;
    CertificateState state;
    std::shared_ptr<const TlsContext> context;  // null: nothing is new
    std::string news;
  };
  Task<Status> look(bool renew);
  Result<Found> find(bool renew) const;
  Status read_brought(Found& found) const;
  Status read_own(bool renew, Found& found) const;
  CertificateNeeds needs() const;
  Task<void> watch();

  Env& env_;
  TlsServer& server_;
  const CertificateOptions options_;
  Texts in_use_;
  CertificateState state_;
  Semaphore turn_{1};  // one look at a time
  bool stopping_ = false;
  Event stopped_;
  TaskGroup watching_;
};

}  // namespace ringlet
