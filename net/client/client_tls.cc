// Reads the files that the flags name.
#include "net/client/client_tls.h"

#include <cstdlib>

#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

Result<std::string> read_file(const std::string& path, const char* flag) {
  auto text = read_whole_file(path);
  if (!text) return fail(text.error().code, std::string(flag) + ": " + text.error().detail);
  return text;
}

}  // namespace

Result<std::string> system_roots(std::span<const char* const> paths) {
  if (const char* named = std::getenv("SSL_CERT_FILE"); named != nullptr && *named != '\0') {
    auto roots = read_file(named, "SSL_CERT_FILE");
    if (roots && !roots->empty()) return roots;  // an empty bundle would switch verification off
    return fail(Errc::config, roots ? "SSL_CERT_FILE: " + std::string(named) + " is empty" : roots.error().detail);
  }
  for (const char* path : paths)
    if (auto roots = read_whole_file(path); roots && !roots->empty()) return roots;
  return fail(Errc::config,
              "this system has no CA certificates: install the package ca-certificates, or set SSL_CERT_FILE");
}

Result<std::shared_ptr<const TlsContext>> client_context(const ClientTls& tls) {
  TlsContext::Client client;
  auto authority = tls.ca_file.empty() ? system_roots() : read_file(tls.ca_file, "--tls-ca");
  if (!authority && tls.ca_file.empty())
    return fail(Errc::config,
                "--tls-ca is required: specify the node's certs/ca.pem, or a copy of it, such as ca.pem on a gateway's "
                "boot partition (" +
                    authority.error().detail + ")");
  if (!authority) return fail(authority.error());
  if (authority->empty()) return fail(Errc::config, "--tls-ca: " + tls.ca_file + " is empty");
  client.authority = *std::move(authority);
  if (!tls.cert_file.empty()) {
    TRY(client.own.certificate, read_file(tls.cert_file, "--tls-cert"));
    TRY(client.own.key, read_file(tls.key_file.empty() ? tls.cert_file : tls.key_file, "--tls-key"));
  }
  return TlsContext::make(client);
}

}  // namespace ringlet::cli
