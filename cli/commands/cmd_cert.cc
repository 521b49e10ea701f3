// ringlet cert: which certificate the node shows, until when, and what clients have to trust; making and reading it anew.
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

struct CertWork {
  AdminOptions admin;
  std::string action;
};

std::string text(const Json& json, const char* name) { return printable(json.at(name).get<std::string>()); }

void print_certificates(const Json& json) {
  const Json& node = json.at("node");
  std::printf("the node presents %s, valid until %s\n", text(json, "file").c_str(), text(node, "valid_until").c_str());
  std::string hosts;
  for (const Json& host : node.at("hosts")) hosts += (hosts.empty() ? "" : ", ") + printable(host.get<std::string>());
  std::printf("  names    %s\n  SHA-256  %s\n", hosts.c_str(), text(node, "sha256").c_str());
  if (const Json& authority = json.at("authority"); !authority.is_null())
    std::printf("clients must trust %s in the data directory (`ringlet cert authority` prints it)\n  SHA-256  %s\n",
                text(authority, "file").c_str(), text(authority, "sha256").c_str());
  if (const std::string trouble = text(json, "trouble"); !trouble.empty())
    std::printf("A NEWER CERTIFICATE WAS NOT LOADED: %s\n", trouble.c_str());
}

void print_authority(const Json& json) {
  const Json& authority = json.at("authority");
  if (authority.is_null())
    std::fputs("ringlet: the node uses your own certificate (--tls-cert), so get the CA certificate from its issuer\n",
               stderr);
  else
    std::fputs(authority.at("pem").get<std::string>().c_str(), stdout);
}

int run(const CertWork& work) {
  const bool asks = work.action.empty() || work.action == "authority";
  const auto answer =
      asks ? ask_admin(work.admin.address, "GET", "/api/v1/certificates")
           : ask_admin(work.admin.address, "POST", "/api/v1/certificates", Json{{"action", work.action}}.dump());
  return print_answer(answer, work.admin.json, work.action == "authority" ? print_authority : print_certificates);
}

}  // namespace

void add_cert(CommandLine& line) {
  Verb* command = line.add_verb("cert", "show, renew or reload the node's TLS certificate");
  auto work = std::make_shared<CertWork>();
  command
      ->add_option(
          "action", &work->action,
          "renew: issue a new certificate; reload: read the certificate files now instead of within 10 seconds; "
          "authority: print the CA certificate that clients must trust (default: show the certificate)")
      ->one_of({"renew", "reload", "authority"});
  add_admin_options(*command, work->admin);
  command->runs([work] { return run(*work); });
}

}  // namespace ringlet::cli
