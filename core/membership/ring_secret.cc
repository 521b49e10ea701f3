// A report's fields are returned only if its keyed hash matches.
#include "core/membership/ring_secret.h"

#include <initializer_list>
#include <set>

#include "core/base/fields.h"
#include "core/catalog/logins/password_hash.h"

namespace ringlet {
namespace {

constexpr uint8_t kReportMark = 0x4d, kSummaryKind = 2, kReadmissionKind = 3;
constexpr size_t kReportHashBytes = 32, kSecretFingerprintBytes = 16;
constexpr size_t kRingSecretBytesMin = 32, kDistinctBytesMin = 8;

Bytes keyed_hash(BytesView secret, std::initializer_list<BytesView> parts) {
  Bytes text;
  ByteWriter out(text);
  for (const BytesView part : parts) out.sized_bytes(part);
  return hmac_sha256(secret, text);
}

void report_request_fields(Fields& f, Bytes& nonce) {
  f.version(kReportMark);
  f.version(1);
  f.exactly(nonce, kReportNonceBytes);
}

void member_report_fields(Fields& f, MemberReport& report) {
  f.version(kReportMark);
  f.version(1);
  f(report.name, report.node);
  f.choice(report.state, MemberReport::State::formed);
  f(report.is_witness, report.format, report.list, report.key, report.authority);
}

void summary_request_fields(Fields& f, Bytes& nonce) {
  f.version(kReportMark);
  f.version(kSummaryKind);
  f.exactly(nonce, kReportNonceBytes);
}

void ring_summary_fields(Fields& f, RingSummary& summary) {
  f.version(kReportMark);
  f.version(kSummaryKind);
  f(summary.members, summary.age_seconds, summary.tables, summary.bytes);
}

}  // namespace

Status check_ring_secret(BytesView secret) {
  if (secret.size() >= kRingSecretBytesMin && std::set(secret.begin(), secret.end()).size() >= kDistinctBytesMin)
    return {};
  return fail(Errc::config, "--ring-secret-file: the secret must have at least " + std::to_string(kRingSecretBytesMin) +
                                " random characters: create one with `head -c 32 /dev/urandom | base64`");
}

Bytes secret_fingerprint(BytesView secret) {
  return keyed_hash(secret, {"ringlet fingerprint"}).substr(0, kSecretFingerprintBytes);
}

Bytes list_digest(const std::vector<std::string>& names) {
  Bytes digest;
  for (const std::string& name : names) digest = keyed_hash("ringlet members", {digest, name});
  return digest;
}

Bytes encode_report_request(const Bytes& nonce) { return encode_record(nonce, report_request_fields); }

std::optional<Bytes> decode_report_request(BytesView bytes) {
  auto nonce = decode_record<Bytes>(bytes, report_request_fields, "a request");
  return nonce ? std::optional(*std::move(nonce)) : std::nullopt;
}

Bytes encode_member_report(const MemberReport& report, BytesView secret, BytesView nonce) {
  const Bytes fields = encode_record(report, member_report_fields);
  return fields + keyed_hash(secret, {"ringlet report", nonce, fields});
}

Result<MemberReport> decode_member_report(BytesView bytes, BytesView secret, BytesView nonce) {
  if (bytes.size() <= kReportHashBytes || bytes.front() != kReportMark)
    return fail(Errc::invalid, "the node there runs without --members, or an earlier release");
  const BytesView fields = bytes.substr(0, bytes.size() - kReportHashBytes);
  TRY(MemberReport report, decode_record<MemberReport>(fields, member_report_fields, "its report"));
  if (!same_bytes(bytes.substr(fields.size()), keyed_hash(secret, {"ringlet report", nonce, fields})))
    return fail(Errc::unauthorized, "the node there has a different ring secret");
  return report;
}

Bytes encode_summary_request(const Bytes& nonce, BytesView secret) {
  return encode_record(nonce, summary_request_fields) + keyed_hash(secret, {"ringlet summary request", nonce});
}

std::optional<Bytes> decode_summary_request(BytesView bytes, BytesView secret) {
  if (bytes.size() <= kReportHashBytes) return std::nullopt;
  auto nonce =
      decode_record<Bytes>(bytes.substr(0, bytes.size() - kReportHashBytes), summary_request_fields, "a request");
  if (!nonce || !same_bytes(bytes, encode_summary_request(*nonce, secret))) return std::nullopt;
  return *std::move(nonce);
}

Bytes encode_ring_summary(const RingSummary& summary, BytesView secret, BytesView nonce) {
  const Bytes fields = encode_record(summary, ring_summary_fields);
  return fields + keyed_hash(secret, {"ringlet summary", nonce, fields});
}

std::optional<RingSummary> decode_ring_summary(BytesView bytes, BytesView secret, BytesView nonce) {
  if (bytes.size() <= kReportHashBytes) return std::nullopt;
  const BytesView fields = bytes.substr(0, bytes.size() - kReportHashBytes);
  auto summary = decode_record<RingSummary>(fields, ring_summary_fields, "its summary");
  if (!summary || !same_bytes(bytes.substr(fields.size()), keyed_hash(secret, {"ringlet summary", nonce, fields})))
    return std::nullopt;
  return *std::move(summary);
}

Bytes encode_readmission_request(const AskEntry& entry) {
  return Bytes{kReportMark, kReadmissionKind} + encode_question(entry);
}

std::optional<AskEntry> decode_readmission_request(BytesView bytes) {
  const Bytes head{kReportMark, kReadmissionKind};
  if (!bytes.starts_with(head)) return std::nullopt;
  auto question = decode_question(bytes.substr(head.size()));
  auto* const entry = question ? std::get_if<AskEntry>(&*question) : nullptr;
  return entry == nullptr ? std::nullopt : std::optional(std::move(*entry));
}

Bytes join_proof(BytesView secret, const std::string& member_key, AskEntry entry) {
  entry.secret.clear();
  return keyed_hash(secret, {"ringlet join", member_key, encode_question(entry)}).substr(0, kInvitationSecretBytes);
}

}  // namespace ringlet
