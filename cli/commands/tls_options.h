// What every verb that speaks to a node takes for TLS: --tls, --tls-ca, --tls-cert, --tls-key.
#pragma once

#include "cli/words/command_line.h"
#include "net/client/client_tls.h"

namespace ringlet::cli {

void add_tls_options(Verb& command, ClientTls& tls);

}  // namespace ringlet::cli
