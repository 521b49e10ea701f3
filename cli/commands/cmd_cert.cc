// ringlet cert: which certificate the node shows, until when, and what clients have to trust; making and reading it anew.
#include <algorithm>
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/command.h"
#include "cli/commands/admin_options.h"
#include "cli/commands/answer.h"
#include "core/base/json.h"
#include "net/transport/certificate.h"

namespace ringlet::cli {
namespace {

struct CertWork {
  AdminOptions admin;
  bool strands_sites = false;
  std::string action = "status";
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
  if (!json.contains("next_sha256")) return;  // an older node
  if (const std::string next = text(json, "next_sha256"); !next.empty())
    std::printf(
        "the next CA is prepared: give clients certs/ca.pem again, then run `ringlet cert rotate-ca`\n  SHA-256  %s\n",
        next.c_str());
  for (const Json& address : json.at("pending_nodes"))
    std::printf("node %s has not stored the newest CA yet, and will when it reaches the ring\n",
                printable(address.get<std::string>()).c_str());
  for (const Json& site : json.value("pending_sites", Json::array()))
    std::printf(
        "site %s lacks the newest CA, and %s\n", printable(site.get<std::string>()).c_str(),
        text(json, "next_sha256").empty() ? "needs `ringlet site add --replace`" : "gets it with its next report");
  for (const Json& secret : json.at("exposed_secrets"))
    std::printf("exposed by a removed node, so change it: %s\n", printable(secret.get<std::string>()).c_str());
}

void print_rotation(const Json& json) {
  std::puts("the CA was replaced: clients must now trust the new one, and no longer the old one");
  print_certificates(json);
}

void print_authority(const Json& json) {
  const Json& authority = json.at("authority");
  if (authority.is_null())
    std::fputs("ringlet: the node uses your own certificate (--tls-cert), so get the CA certificate from its issuer\n",
               stderr);
  else
    std::fputs((authority.at("pem").get<std::string>() + authority.value("next_pem", "")).c_str(), stdout);
}

// Anybody on the path could have sent this response. The fingerprint is therefore computed here, and must cover all that is printed.
Status warn_of_unverified(const std::string& response, const char* field, bool is_optional) {
  const Json json = Json::parse(response, nullptr, false);
  const Json authority = json.is_object() ? json.value("authority", Json()) : Json();
  if (authority.is_null()) return {};
  const Json pem = authority.is_object() ? authority.value(field, Json()) : Json();
  const std::string text = pem.is_string() ? pem.get<std::string>() : "";
  if (is_optional && text.empty()) return {};
  const auto facts = read_certificate(text);
  const bool is_plain = std::ranges::all_of(text, [](char c) { return c == '\n' || (c >= ' ' && c <= '~'); });
  if (!facts || !is_plain || text.rfind("-----BEGIN") != 0)
    return fail(Errc::protocol, "the response is not a single certificate; copy certs/ca.pem from the node instead");
  std::fprintf(stderr,
               "warning: the node's identity was not verified. Trust this CA only if the node's console or `ringlet "
               "cert` shows the same SHA-256: %s\n",
               facts->fingerprint.c_str());
  return {};
}

// Other machines must use TLS, and have no CA yet to verify it with.
Result<std::string> fetch_authority(const AdminOptions& admin) {
  constexpr const char* kPath = "/api/v1/certificates/authority";
  if (admin.json)
    if (auto all = ask_admin(admin.address, "GET", "/api/v1/certificates")) return all;
  AdminAddress anonymous = admin.address;
  anonymous.user = anonymous.password = "";
  auto response = ask_admin(anonymous, "GET", kPath);
  if (response) return response;
  if (response.error().code == Errc::not_found) return ask_admin(admin.address, "GET", "/api/v1/certificates");
  if (anonymous.tls.on()) return response;
  anonymous.is_unverified = true;
  auto unverified = ask_admin(anonymous, "GET", kPath);
  if (!unverified) return response;
  TRY_STATUS(warn_of_unverified(*unverified, "pem", false));
  TRY_STATUS(warn_of_unverified(*unverified, "next_pem", true));
  return unverified;
}

// A repeated rotation would lock out the clients that were prepared for the first one.
bool is_rotation_wanted(const AdminOptions& admin) {
  if (admin.json || !has_operator()) return true;
  const Json json = Json::parse(ask_admin(admin.address, "GET", "/api/v1/certificates").value_or(""), nullptr, false);
  return !json.is_object() || json.value("next_sha256", Json()) != "" ||
         operator_confirms("No CA is prepared, so every TLS client is locked out until it gets the new one. Continue?");
}

int show(const CertWork& work) {
  return print_answer(ask_admin(work.admin.address, "GET", "/api/v1/certificates"), work.admin.json,
                      print_certificates);
}

Result<std::string> post(const CertWork& work) {
  return ask_admin(work.admin.address, "POST", "/api/v1/certificates",
                   Json{{"action", work.action}, {"strand_sites", work.strands_sites}}.dump());
}

int show_ca(const CertWork& work) {
  return print_answer(fetch_authority(work.admin), work.admin.json, print_authority);
}
int change(const CertWork& work) { return print_answer(post(work), work.admin.json, print_certificates); }

int rotate_ca(const CertWork& work) {
  if (is_rotation_wanted(work.admin)) return print_answer(post(work), work.admin.json, print_rotation);
  return fail_with(
      {Errc::cancelled, "the CA was not changed: `ringlet cert prepare-ca` lets clients trust the next one first", {}});
}

}  // namespace

void add_cert(CommandLine& line) {
  Verb* command = line.add_verb("cert", "show, renew or reload the node's TLS certificate, or change the ring's CA");
  auto work = std::make_shared<CertWork>();
  command->add_flag("--strand-sites", work->strands_sites,
                    "on a hub: do not wait until the online sites have the next CA");
  add_admin_options(*command, work->admin);
  command->add_actions(work,
                       {{"status", "", "show the certificate", show, "list"},
                        {"authority", "", "print the CA certificate that clients must trust, without a login", show_ca},
                        {"renew", "", "issue a new certificate", change},
                        {"reload", "", "read the certificate files now instead of within 10 seconds", change},
                        {"prepare-ca", "", "create the ring's next CA, so that clients can trust both", change},
                        {"rotate-ca", "[--strand-sites]", "replace the CA on every node", rotate_ca}});
  command->tolerate(kEveryArgument);
}

}  // namespace ringlet::cli
