// Reads the files that the flags name.
#include "net/client/client_tls.h"

#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr const char* kSystemAuthorities = "/etc/ssl/certs/ca-certificates.crt";

Result<std::string> read_file(const std::string& path, const char* flag) {
  auto text = read_whole_file(path);
  if (!text) return fail(text.error().code, std::string(flag) + ": " + text.error().detail);
  return text;
}

}  // namespace

Result<std::shared_ptr<const TlsContext>> client_context(const ClientTls& tls) {
  TlsContext::Client client;
  auto authority = read_file(tls.ca_file.empty() ? kSystemAuthorities : tls.ca_file, "--tls-ca");
  if (!authority && tls.ca_file.empty())
    return fail(Errc::config, "--tls-ca is required: specify the node's certs/ca.pem, or a copy of it");
  if (!authority) return fail(authority.error());
  client.authority = *std::move(authority);
  if (!tls.cert_file.empty()) {
    TRY(client.own.certificate, read_file(tls.cert_file, "--tls-cert"));
    TRY(client.own.key, read_file(tls.key_file.empty() ? tls.cert_file : tls.key_file, "--tls-key"));
  }
  return TlsContext::make(client);
}

}  // namespace ringlet::cli
