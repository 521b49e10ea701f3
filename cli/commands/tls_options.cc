// Nothing is read here: a file that is missing is told of when the connection is made.
#include "cli/commands/tls_options.h"

namespace ringlet::cli {

void add_tls_options(Verb& command, ClientTls& tls) {
  command.add_flag("--tls", tls.wanted, "use TLS and verify the node's certificate");
  command
      .add_option("--tls-ca", &tls.ca_file,
                  "PEM file with the CA certificate to trust: a copy of the node's certs/ca.pem")
      ->type_name("FILE");
  auto* certificate =
      command.add_option("--tls-cert", &tls.cert_file, "PEM file with a client certificate")->type_name("FILE");
  command.add_option("--tls-key", &tls.key_file, "PEM file with the client certificate's key, if it is separate")
      ->type_name("FILE")
      ->needs(certificate);
}

}  // namespace ringlet::cli
