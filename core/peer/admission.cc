// Encodes and decodes. Whatever is left over or missing makes a message corrupt: a stranger has sent it.
#include "core/peer/admission.h"

#include "core/catalog/member_names.h"

namespace ringlet {
namespace {

constexpr uint8_t kVersion = 2, kAskFormat = 5, kAskEntryWithFormat = 6, kAskMissed = 7;
constexpr uint8_t kFormatAnswer = 4, kMissedAnswer = 5;
constexpr size_t kFingerprintDigits = 32;

// 0 if the bytes hold no valid version.
FormatVersion read_format(ByteReader& in) {
  const uint64_t number = in.unsigned_vint();
  return FormatVersion{number <= kFormatVersionMax ? static_cast<uint32_t>(number) : 0};
}

}  // namespace

std::string join_token_text(const std::string& fingerprint, BytesView secret) {
  return fingerprint.substr(0, kFingerprintDigits) + to_hex(secret);
}

Result<JoinToken> parse_join_token(const std::string& text) {
  JoinToken token;
  const size_t digits = kFingerprintDigits + 2 * kInvitationSecretBytes;
  Bytes all;
  if (text.size() != digits || !from_hex(text, all))
    return fail(Errc::config, "invalid token: run `ringlet invite` on a node of the ring to get one, which has " +
                                  std::to_string(digits) + " hexadecimal digits");
  token.secret = all.substr(kFingerprintDigits / 2);
  token.fingerprint = to_hex(BytesView(all).substr(0, kFingerprintDigits / 2));
  return token;
}

Bytes encode_question(const AdmissionQuestion& question) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  if (const auto* asked = std::get_if<AskMissed>(&question)) {
    out.u8(kAskMissed);
    for (const auto* part : {&asked->missed, &asked->address, &asked->name}) out.sized_bytes(*part);
    return bytes;
  }
  const auto* entry = std::get_if<AskEntry>(&question);
  const bool has_format = entry != nullptr && entry->format > kFirstFormat;
  out.u8(has_format ? kAskEntryWithFormat : static_cast<uint8_t>(question.index() + 1));
  if (entry != nullptr) {
    out.bytes(entry->secret);
    encode_node(entry->node, out);
    out.signed_vint(entry->wall.raw);
    if (has_format) out.unsigned_vint(entry->format.raw);
    const bool has_name = entry->format >= kMemberNamesFormat && !entry->name.empty();
    if (has_name || (has_format && !entry->key.empty())) out.sized_bytes(entry->key);
    if (has_name) out.sized_bytes(entry->name);
  }
  if (const auto* missed = std::get_if<TellMissed>(&question))
    for (const auto* part : {&missed->address, &missed->there}) out.sized_bytes(*part);
  return bytes;
}

Result<AdmissionQuestion> decode_question(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8(), kind = in.u8();
  if (version == kVersion && kind == 1 && in.done() && !in.bad()) return AskAuthority{};
  if (version == kVersion && kind == 4 && in.done() && !in.bad()) return AskTime{};
  if (version == kVersion && kind == kAskFormat && in.done() && !in.bad()) return AskFormat{};
  if (version == kVersion && (kind == 2 || kind == kAskEntryWithFormat)) {
    AskEntry entry;
    entry.secret = in.bytes(kInvitationSecretBytes);
    TRY(entry.node, decode_node(in));
    entry.wall = Timestamp{in.signed_vint()};
    if (kind == kAskEntryWithFormat) entry.format = read_format(in);
    if (kind == kAskEntryWithFormat && !in.done()) entry.key = in.sized_bytes();
    if (entry.format >= kMemberNamesFormat && !in.done()) entry.name = in.sized_bytes();
    if (!in.bad() && in.done() && entry.name.size() <= kHostNameBytesMax && (kind == 2 || entry.format > kFirstFormat))
      return entry;
  }
  if (version == kVersion && kind == kAskMissed) {
    AskMissed asked;
    for (auto* part : {&asked.missed, &asked.address, &asked.name}) *part = in.sized_bytes();
    if (!in.bad() && in.done()) return asked;
  }
  if (version == kVersion && kind == 3) {
    TellMissed missed;
    for (auto* part : {&missed.address, &missed.there}) *part = in.sized_bytes();
    if (!in.bad() && in.done()) return missed;
  }
  return fail(Errc::corrupt, "the request from an unauthenticated peer is malformed or has an unsupported version");
}

Bytes encode_answer(const AdmissionAnswer& answer) {
  Bytes bytes;
  ByteWriter out(bytes);
  out.u8(kVersion);
  out.u8(static_cast<uint8_t>(answer.index()));
  if (const auto* refused = std::get_if<Error>(&answer)) out.sized_bytes(refused->detail);
  if (const auto* authority = std::get_if<AuthorityCertificate>(&answer)) out.sized_bytes(authority->certificate);
  if (const auto* admission = std::get_if<Admission>(&answer)) {
    for (const auto* part : {&admission->certificate, &admission->key, &admission->cluster_name, &admission->ring})
      out.sized_bytes(*part);
    if (!admission->keys.empty()) out.sized_bytes(admission->keys);
  }
  if (const auto* wall = std::get_if<Timestamp>(&answer)) out.signed_vint(wall->raw);
  if (const auto* format = std::get_if<FormatVersion>(&answer)) out.unsigned_vint(format->raw);
  if (const auto* still = std::get_if<StillMissed>(&answer)) out.u8(still->is_missed ? 1 : 0);
  return bytes;
}

Result<AdmissionAnswer> decode_answer(BytesView bytes) {
  ByteReader in(bytes);
  const uint8_t version = in.u8(), kind = in.u8();
  AdmissionAnswer answer;
  if (kind == 0) answer = Error{Errc::unauthorized, std::string(in.sized_bytes()), {}};
  if (kind == 1) answer = AuthorityCertificate{std::string(in.sized_bytes())};
  if (kind == 2) {
    Admission admission;
    for (auto* part : {&admission.certificate, &admission.key, &admission.cluster_name, &admission.ring})
      *part = in.sized_bytes();
    if (!in.done()) admission.keys = in.sized_bytes();
    answer = std::move(admission);
  }
  if (kind == 3) answer = Timestamp{in.signed_vint()};
  const FormatVersion format = kind == kFormatAnswer ? read_format(in) : kFirstFormat;
  if (kind == kFormatAnswer) answer = format;
  if (kind == kMissedAnswer) answer = StillMissed{in.u8() != 0};
  if (version != kVersion || kind > kMissedAnswer || format < kFirstFormat || in.bad() || !in.done())
    return fail(Errc::corrupt, "the response is malformed or has an unsupported version");
  return answer;
}

}  // namespace ringlet
