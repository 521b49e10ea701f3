// Two connections: over the first anybody may answer, so it brings nothing but a certificate, which the token's fingerprint judges.
#include "core/peer/admission_client.h"

namespace ringlet {

static Task<Result<AdmissionAnswer>> ask(GuestNet& net, std::string address, std::string authority,
                                         AdmissionQuestion question, Instant deadline) {
  CO_TRY(const Bytes answer,
         co_await net.ask_as_guest(std::move(address), std::move(authority), encode_question(question), deadline));
  CO_TRY(AdmissionAnswer decoded, decode_answer(answer));
  if (auto* refused = std::get_if<Error>(&decoded)) co_return fail(std::move(*refused));
  co_return decoded;
}

Task<Result<std::string>> ask_for_authority(GuestNet& net, std::string address, JoinToken token, Instant deadline) {
  AdmissionQuestion question = AskAuthority{};
  CO_TRY(const AdmissionAnswer who, co_await ask(net, address, {}, std::move(question), deadline));
  const auto* authority = std::get_if<AuthorityCertificate>(&who);
  if (authority == nullptr) co_return fail(Errc::corrupt, "the node sent an unexpected response");
  CO_TRY(const std::string fingerprint, net.fingerprint_of(authority->certificate));
  if (!fingerprint.starts_with(token.fingerprint))
    co_return fail(Errc::unauthorized,
                   "the node at " + address +
                       " does not belong to the ring that issued this token, or the ring's CA has changed since");
  co_return authority->certificate;
}

// Release 0.1.0 rejects the question.
static Task<Result<FormatVersion>> ask_for_format(GuestNet& net, std::string address, std::string authority,
                                                  Instant deadline) {
  CO_TRY(const Bytes bytes,
         co_await net.ask_as_guest(std::move(address), std::move(authority), encode_question(AskFormat{}), deadline));
  CO_TRY(const AdmissionAnswer answer, decode_answer(bytes));
  const auto* format = std::get_if<FormatVersion>(&answer);
  co_return format != nullptr ? *format : kFirstFormat;
}

Task<Result<Admission>> ask_for_admission(GuestNet& net, const Clock& clock, std::string address, JoinToken token,
                                          RingNode self, Instant deadline, FormatVersion supported, std::string key,
                                          std::string name) {
  CO_TRY(std::string authority, co_await ask_for_authority(net, address, token, deadline));
  CO_TRY(const FormatVersion format, co_await ask_for_format(net, address, authority, deadline));
  // If the ring's version is too new for this node, the ring rejects the request with that reason.
  AdmissionQuestion question = AskEntry{std::move(token.secret),     std::move(self), clock.wall(),
                                        std::min(format, supported), std::move(key),  std::move(name)};
  CO_TRY(AdmissionAnswer answer, co_await ask(net, address, std::move(authority), std::move(question), deadline));
  if (auto* admission = std::get_if<Admission>(&answer)) co_return std::move(*admission);
  co_return fail(Errc::corrupt, "the node sent an unexpected response");
}

Task<Result<Timestamp>> ask_for_time(GuestNet& net, std::string address, std::string authority, Instant deadline) {
  AdmissionQuestion question = AskTime{};
  CO_TRY(const AdmissionAnswer answer,
         co_await ask(net, std::move(address), std::move(authority), std::move(question), deadline));
  if (const auto* wall = std::get_if<Timestamp>(&answer)) co_return *wall;
  co_return fail(Errc::corrupt, "the node sent an unexpected response");
}

}  // namespace ringlet
