// Looks every few seconds whether the certificates in use are still the right ones.
#include "net/transport/certificate_keeper.h"

#include <algorithm>

#include "net/transport/certificate_files.h"
#include "net/transport/own_hosts.h"

namespace ringlet {
namespace {

constexpr Duration kLookEvery = seconds(10);
constexpr const char* kNone = "there was none";

std::string news_of(const CertificateState& state) {
  return (state.brought ? "the certificate of " + state.file : "a certificate that this node made") +
         " is in use, until " + day_text(state.node.valid_until) + ", SHA-256 " + state.node.fingerprint;
}

}  // namespace

Task<Status> CertificateKeeper::start() {
  CO_TRY_STATUS(co_await look(false));
  watching_.spawn(watch());
  co_return Status{};
}

Task<void> CertificateKeeper::stop() {
  stopping_ = true;
  stopped_.notify_all();
  co_await watching_.join();
}

Task<void> CertificateKeeper::watch() {
  while (!stopping_) {
    co_await stopped_.wait_until(env_.clock.now() + kLookEvery);
    if (!stopping_) (void)co_await look(false);  // what went wrong is in the log by then
  }
}

Task<Status> CertificateKeeper::reload() { return look(false); }

Task<Status> CertificateKeeper::renew() {
  if (state_.brought) co_return fail(Errc::invalid, "the certificate is your own: replace " + state_.file);
  co_return co_await look(true);
}

Task<Status> CertificateKeeper::look(bool renew) {
  co_await turn_.acquire();
  Executor& home = *Executor::current();
  co_await server_.worker().hop();
  Result<Found> found = find(renew);
  const bool is_first = in_use_ == Texts{};
  Status others;
  if (found && found->context && !is_first && options_.on_renewal) others = options_.on_renewal();
  co_await home.hop();
  if (!others) env_.log.error("tls", "the certificate for peers stays as it was: " + others.error().detail);
  Status status;
  if (!found) {
    status = fail(found.error());
    if (state_.trouble != found.error().detail) env_.log.error("tls", found.error().detail);
    state_.trouble = found.error().detail;
  } else {
    if (found->context) {
      server_.use(std::move(found->context));
      in_use_ = std::move(found->texts);
      state_ = std::move(found->state);
      env_.log.info("tls", found->news + news_of(state_));
    }
    state_.trouble.clear();
  }
  turn_.release();
  co_return status;
}

// On the worker, while nobody changes what it reads: the turn is its caller's.
Result<CertificateKeeper::Found> CertificateKeeper::find(bool renew) const {
  Found found;
  TRY_STATUS(options_.certificate_file.empty() ? read_own(renew, found) : read_brought(found));
  if (!options_.client_authority_file.empty()) {
    TRY(found.texts.client_authority, read_small_file(env_.disk, options_.client_authority_file));
  }
  if (found.texts == in_use_) return Found{};
  TRY(found.state.node, read_certificate(found.texts.own.certificate));
  TlsContext::Server server{found.texts.own, found.texts.client_authority, TlsContext::PeerCertificate::ignored};
  if (!server.peer_authority.empty()) server.peers = TlsContext::PeerCertificate::welcome;
  auto context = TlsContext::make(server);
  if (!context) return fail(Errc::config, found.state.file + ": " + context.error().detail);
  found.context = *std::move(context);
  return found;
}

Status CertificateKeeper::read_brought(Found& found) const {
  found.state.brought = true;
  found.state.file = options_.certificate_file;
  TRY(found.texts.own.certificate, read_small_file(env_.disk, options_.certificate_file));
  found.texts.own.key = found.texts.own.certificate;
  if (!options_.key_file.empty()) {
    TRY(found.texts.own.key, read_small_file(env_.disk, options_.key_file));
  }
  return {};
}

Status CertificateKeeper::read_own(bool renew, Found& found) const {
  CertificateFiles files(env_.disk, env_.log);
  found.state.authority_file = kAuthorityFile;
  const CertificateNeeds wanted = needs();
  bool is_new = false;
  TRY(const KeyAndCertificate authority, files.authority_or_new(is_new));
  found.state.authority_text = authority.certificate;
  TRY(found.state.authority, read_certificate(authority.certificate));
  if (is_new)
    found.news = "an authority was made for this node, clients trust certs/ca.pem (SHA-256 " +
                 found.state.authority.fingerprint + "); ";
  auto node = files.read_node();
  std::string why = renew ? "it was asked for" : "";
  if (!node)
    why = node.error().code == Errc::not_found ? kNone : node.error().detail;
  else if (!signed_by(node->certificate, authority.certificate))
    why = "another authority signed the old one";
  else if (why.empty())
    why = why_renew(read_certificate(node->certificate).value_or(CertificateFacts{}), wanted);
  if (!why.empty()) {
    TRY(node, make_certificate(authority, {wanted.hosts, "", end_of_new_certificate(wanted)}));
    TRY_STATUS(files.write_node(*node));
    node = files.read_node();  // as the next look will find it
    if (!node) return fail(node.error());
    if (why != kNone) found.news = "the certificate was replaced, since " + why + "; ";
  }
  found.texts.own = *std::move(node);
  found.state.file = "certs/node.pem";
  return {};
}

CertificateNeeds CertificateKeeper::needs() const {
  CertificateNeeds needs{options_.hosts, to_seconds(env_.clock.wall()), options_.built, env_.clock.trusted()};
  const auto add = [&needs](const std::vector<std::string>& more) {
    for (const std::string& host : more)
      if (std::ranges::find(needs.hosts, host) == needs.hosts.end()) needs.hosts.push_back(host);
  };
  add(own_names());
  add({"localhost", "127.0.0.1", "::1"});
  if (options_.every_address) add(own_addresses());
  return needs;
}

}  // namespace ringlet
